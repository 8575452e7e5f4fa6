/** Starts shard processes, connects to them, and loads keys. */
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { freePorts } from '@ds/demo';
import { connectKv, type Kv } from '@ds/kv';
import { openClientTransport } from '@ds/transport-ws';
import { Servers } from '../kv-store/servers.ts';

const BATCH = 500;

export const keyName = (i: number): string => `key-${String(i).padStart(8, '0')}`;

/** @param programs the folder of node.js */
export async function withShards<T>(
  programs: string,
  count: number,
  use: (shards: Kv[], servers: Servers) => Promise<T>,
): Promise<T> {
  const servers = new Servers('shard');
  const [ports, token] = [await freePorts(count), randomUUID()];
  const node = join(programs, 'node.js');
  servers.start(
    ports.map((port, i) => [process.execPath, node, `s${i}`, servers.folder, `${port}`, token]),
  );
  const opened: { close(): unknown }[] = [];
  try {
    const shards: Kv[] = [];
    for (const [i, port] of ports.entries()) {
      while (!existsSync(join(servers.folder, `s${i}.ready`))) {
        servers.check();
        await setTimeout(20);
      }
      const nodes = { [`s${i}`]: `ws://127.0.0.1:${port}` };
      const transport = openClientTransport({ self: `bench/${i}`, nodes, token });
      opened.push(transport);
      await new Promise((resolve) => transport.onPeer(resolve));
      shards.push(await connectKv({ transport, servers: [`s${i}`] }));
      opened.push(shards[i]!);
    }
    return await use(shards, servers);
  } finally {
    for (const each of opened.reverse()) await each.close();
    await servers.stop();
  }
}

export async function fill(kv: Kv, keys: number, value: Uint8Array): Promise<void> {
  for (let first = 0; first < keys; first += BATCH) {
    const length = Math.min(BATCH, keys - first);
    await kv.batch(
      Array.from({ length }, (_, i) => ({ type: 'put', key: keyName(first + i), value })),
    );
  }
}
