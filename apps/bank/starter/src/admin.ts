/**
 * Serves the status page, the metrics, and the calls of `ds-cluster`, `ds-broker` and `ds-saga`. It
 * runs on the member's thread, so it answers even while the application is busy.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { MemberHandle } from '@ds/cluster';
import { createAdminHandler } from '@ds/cluster/admin';

const TOKEN_FILE = 'data/admin-token';

/** `ADMIN_TOKEN`, or else a secret that the first start writes to a private file. */
export function adminToken(): string {
  if (process.env.ADMIN_TOKEN) return process.env.ADMIN_TOKEN;
  mkdirSync('data', { recursive: true });
  if (!existsSync(TOKEN_FILE)) {
    writeFileSync(TOKEN_FILE, randomBytes(32).toString('hex'), { mode: 0o600 });
  }
  return readFileSync(TOKEN_FILE, 'utf8').trim();
}

/** The member's thread calls this. It listens on loopback only, and returns the function that stops it. */
export async function start(cluster: MemberHandle): Promise<() => void> {
  const { PORT, ADMIN_PORT = PORT === '0' ? '0' : '8100' } = process.env;
  const handler = createAdminHandler(cluster, { token: adminToken() });
  const server = createServer(handler);
  await once(server.listen(Number(ADMIN_PORT), '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  console.log(`${cluster.self} has its status page at ${url}`);
  return () => {
    handler.close();
    server.close().closeAllConnections();
  };
}
