/** A private PostgreSQL server for one of the broker's drills. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startPostgres } from '../saga/postgres.ts';

/** @param use receives the directory of the server's socket */
export async function withServer<Result>(use: (host: string) => Promise<Result>): Promise<Result> {
  const host = mkdtempSync(join(process.env.BENCH_TMP ?? tmpdir(), 'ds-broker-'));
  const server = await startPostgres(host);
  try {
    return await use(host);
  } finally {
    await server.stop();
    rmSync(host, { recursive: true, force: true });
  }
}
