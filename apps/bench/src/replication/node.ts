/** One replica's process. It keeps its progress and memory use in `<self>.status`. */
import { randomBytes } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { serveKv } from '@ds/kv';
import { openClientListener } from '@ds/transport-ws';
import { HOST, openReplica } from './replica.ts';

export interface NodeSettings {
  readonly self: string;
  readonly folder: string;
  /** The cluster key, and the clients' token. */
  readonly secret: string;
  readonly peerPorts: Readonly<Record<string, number>>;
  /** The port for clients. Only the leader has one. */
  readonly port: number | undefined;
  /** The incompressible data that the leader writes before it serves. */
  readonly megabytes: number;
}

export interface NodeStatus {
  readonly role: string;
  readonly committed: number;
  readonly rssBytes: number;
}

const VALUE_BYTES = 1000;
const BATCH = 500;

const settings = JSON.parse(process.argv[2]!) as NodeSettings;
const { self, folder, secret, port, megabytes } = settings;
const { kv } = await openReplica(settings);
if (port !== undefined) {
  let next = 0;
  const load = async (): Promise<void> => {
    while (next * VALUE_BYTES < megabytes * 1e6) {
      // These keys sort after the clients' keys, so a copy must also replay the clients' writes.
      const data = randomBytes(BATCH * VALUE_BYTES);
      const writes = Array.from({ length: BATCH }, (_, i) => ({
        type: 'put' as const,
        key: `row-${String(next++).padStart(9, '0')}`,
        value: data.subarray(i * VALUE_BYTES, (i + 1) * VALUE_BYTES),
      }));
      await kv.batch(writes);
    }
  };
  await Promise.all([load(), load(), load(), load()]);
  const listener = await openClientListener({
    self,
    listen: { host: HOST, port },
    authenticate: (token) => (token === secret ? { id: 'bench' } : undefined),
    maxPerIdentity: 1_000,
  });
  serveKv(kv, { transport: listener });
}
for (;;) {
  const { role, committed } = kv.status();
  const status: NodeStatus = { role, committed, rssBytes: process.memoryUsage.rss() };
  writeFileSync(join(folder, `${self}.next`), JSON.stringify(status));
  renameSync(join(folder, `${self}.next`), join(folder, `${self}.status`));
  await setTimeout(250);
}
