/** Three fresh members for each kind of state, and one `connectRaftGroup` client. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@ds/demo';
import { connectRaftGroup } from '@ds/raft';
import { openWebSocketTransport } from '@ds/transport-ws';
import { isSelected, ownVersion } from '../contender.ts';
import { type Figures, report } from '../kv/load.ts';
import { Servers } from '../kv-store/servers.ts';
import { measure, STATES, type State } from './load.ts';

const MEMBER = fileURLToPath(new URL('member.js', import.meta.url));

const results: [State, Figures][] = [];
for (const state of STATES) {
  if (isSelected(`${state}:`)) results.push([state, await measureFresh(state)]);
}
const configuration = '3 processes, execute, connectRaftGroup without TLS, fsync on';
report({ name: '@ds/raft', version: ownVersion('@ds/raft'), configuration }, results);

async function measureFresh(state: State): Promise<Figures> {
  const ports = await freePorts(3);
  const peers = Object.fromEntries(ports.map((port, i) => [`m${i}`, `ws://127.0.0.1:${port}`]));
  const members = Object.keys(peers);
  const secret = randomUUID();

  const servers = new Servers('raft');
  servers.start(
    members.map((self) => {
      const settings = { self, peers, secret, state, directory: join(servers.folder, self) };
      return [process.execPath, MEMBER, JSON.stringify(settings)];
    }),
  );

  const transport = await openWebSocketTransport({
    self: 'client',
    peers,
    key: Buffer.from(secret),
  });
  const group = connectRaftGroup({ members, transport });
  try {
    return await measure(servers, {
      put: (key, value) => group.propose([key, value]),
      get: (key) => group.query(key),
    });
  } finally {
    group.close();
    await transport.close();
    await servers.stop();
  }
}
