/** A private PostgreSQL server for one of the broker's drills. */

import { inFolder } from '../folder.ts';
import { startPostgres } from '../saga/postgres.ts';

/** @param use receives the directory of the server's socket */
export function withServer<Result>(use: (host: string) => Promise<Result>): Promise<Result> {
  return inFolder(async (host) => {
    const server = await startPostgres(host);
    try {
      return await use(host);
    } finally {
      await server.stop();
    }
  });
}
