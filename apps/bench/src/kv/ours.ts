/** The `Kv` port through `connectKv`. Raft's clients use the leader; leaderless ones, all nodes. */
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connectKv } from '@ds/kv';
import { openClientTransport } from '@ds/transport-ws';
import { freePorts, Servers } from '../kv-store/servers.ts';
import { VALUE } from '../kv-store/store.ts';
import { KEY_BYTES, LEADERLESS, RAFT, report, type Subject } from './load.ts';
import type { NodeSettings } from './node.ts';

const NODE = fileURLToPath(new URL('node.js', import.meta.url));
const IDS = ['n1', 'n2', 'n3'];

await report(
  {
    name: '@ds/kv',
    version: 'workspace',
    configuration: '3 processes on LSM trees, connectKv over WebSockets, fsync on',
  },
  { [RAFT]: () => start('raft'), [LEADERLESS]: () => start('leaderless') },
);

async function start(topology: NodeSettings['topology']): Promise<Subject> {
  const servers = new Servers('kv');
  const ports = await freePorts(6);
  const secret = randomUUID();
  const peerPorts = Object.fromEntries(IDS.map((id, i) => [id, ports[3 + i]!]));
  const { folder } = servers;
  servers.start(
    IDS.map((self, i) => {
      const settings: NodeSettings = { topology, self, folder, secret, peerPorts, port: ports[i]! };
      return [process.execPath, NODE, JSON.stringify(settings)];
    }),
  );
  const files = IDS.map((id) => join(folder, `${id}.ready`));
  while (!files.every((file) => existsSync(file))) {
    servers.check();
    await setTimeout(20);
  }
  const leader = IDS.indexOf(readFileSync(files[0]!, 'utf8'));
  return {
    servers,
    async connect(i) {
      const place = topology === 'raft' ? leader : i % IDS.length;
      const nodes = { [IDS[place]!]: `ws://127.0.0.1:${ports[place]}` };
      const transport = openClientTransport({ self: `bench/${i}`, nodes, token: secret });
      await new Promise((resolve) => transport.onPeer(resolve));
      const kv = await connectKv({ transport, servers: Object.keys(nodes) });
      return {
        put: (key) => kv.put(KEY_BYTES[key]!, VALUE),
        close: () => kv.close().then(() => transport.close()),
      };
    },
  };
}
