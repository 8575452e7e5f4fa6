/** `ds-raft backup`, and `ds-raft restore` for one member, from which the two others copy the state. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@ds/demo';
import { connectRaftGroup } from '@ds/raft';
import { ownVersion } from '../contender.ts';
import { report, whenReady } from '../kv/load.ts';
import { Servers } from '../kv-store/servers.ts';
import connect from './connect.ts';
import type { Answer, Member } from './member.ts';
import { type Group, measureSizes, run } from './workload.ts';

const COMMAND = fileURLToPath(new URL('bin.js', import.meta.resolve('@ds/raft/package.json')));
const MEMBER = fileURLToPath(new URL('member.js', import.meta.url));
const CONNECT = fileURLToPath(new URL('connect.js', import.meta.url));

const results = await measureSizes({
  name: 'ours',
  async create(file, batches) {
    const group = await start(['a']);
    try {
      for (const rows of batches) await group.propose(rows);
      await group.backUp(file);
    } finally {
      await group.close();
    }
  },
  restore: (file) => start(['a', 'b', 'c'], file),
});
const configuration = '3 processes, execute on an LSM store, fsync on';
report({ name: '@ds/raft', version: ownVersion('@ds/raft'), configuration }, results);

async function start(members: string[], backup?: string): Promise<Group & Pick<Member, 'propose'>> {
  const ports = await freePorts(2 * members.length);
  const queryPorts = ports.slice(members.length);
  const peers = Object.fromEntries(members.map((id, i) => [id, `ws://127.0.0.1:${ports[i]}`]));
  process.env.DS_BENCH_GROUP = JSON.stringify({ peers, secret: randomUUID() });

  const servers = new Servers('raft');
  if (backup !== undefined) {
    const flags = ['--self', 'a', '--members', members.join()];
    await run(process.execPath, [COMMAND, 'restore', backup, join(servers.folder, 'a'), ...flags]);
  }
  // Two empty members that may bootstrap would found a rival of the restored group.
  const mode = backup === undefined ? 'bootstrap' : 'join';
  servers.start(
    members.map((id, i) => [
      process.execPath,
      MEMBER,
      id,
      join(servers.folder, id),
      mode,
      String(queryPorts[i]),
    ]),
  );

  const { transport } = await connect();
  const client = connectRaftGroup<Member>({ members, transport, onProblem() {} });
  return {
    servers,
    propose: client.propose,
    put: (row) => client.propose([row]),
    term: async () =>
      Math.max(...(await Promise.all(members.map((id, i) => termOf(servers, id, queryPorts[i]!))))),
    backUp: (file) => run(process.execPath, [COMMAND, 'backup', file, '--connect', CONNECT]),
    async close() {
      client.close();
      await transport.close();
      await servers.stop();
    },
  };
}

/** A member that is still copying the state passes its queries to the leader. */
async function termOf(servers: Servers, id: string, port: number): Promise<number> {
  for (; ; await setTimeout(100)) {
    const response = await whenReady(servers, () => fetch(`http://127.0.0.1:${port}`));
    const { self, term } = (await response.json()) as Answer;
    if (self === id) return term;
  }
}
