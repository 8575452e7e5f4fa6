/** Three member processes with their defaults, and one `connectCluster` client per contender. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { connectCluster } from '@ds/cluster';
import { freePorts } from '@ds/demo';
import { ownVersion } from '../contender.ts';
import { Servers } from '../kv-store/servers.ts';
import { CONTENDERS, LOCK, runLockRound } from './load.ts';

const MEMBER = fileURLToPath(new URL('member.js', import.meta.url));

const addresses = (await freePorts(3)).map(
  (port, i) => [`m${i}`, `ws://127.0.0.1:${port}`] as const,
);
const [key, token] = [randomUUID(), randomUUID()];
const shared = {
  name: 'bench',
  bootstrap: true,
  members: Object.fromEntries(addresses),
  key,
  token,
};
const servers = new Servers('cluster');
try {
  servers.start(
    addresses.map(([self]) => {
      const options = { ...shared, self, directory: join(servers.folder, self) };
      return [process.execPath, MEMBER, JSON.stringify(options)];
    }),
  );
  const clients = await Promise.all(
    Array.from({ length: CONTENDERS }, async (_, i) => {
      const members = Object.fromEntries([addresses[i % addresses.length]!]);
      const client = await connectCluster({ members, token });
      // Waits for a leader, and opens the client's lease.
      await client.lock(`start/${i}`, () => {});
      return client;
    }),
  );
  await runLockRound(
    {
      name: '@ds/cluster',
      version: ownVersion('@ds/cluster'),
      configuration: '3 processes, connectCluster without TLS, fsync on',
    },
    clients.map((client) => (onHeld) => client.lock(LOCK, onHeld)),
  );
  await Promise.all(clients.map((client) => client.close()));
} finally {
  await servers.stop();
}
