/** A Raft member that appends its own commands without pause, for raft-member.slow.test.ts. */
import { openRaftMember } from '@ds/raft';
import { nodeFileSystem } from '@ds/storage/node';
import { openWebSocketTransport } from '@ds/transport-ws';

export type Line = [id: string, outcome: string];
type State = { lines: Line[] };

const { self, peers, directory, forms } = JSON.parse(process.argv[2]!);
const transport = await openWebSocketTransport({
  ...{ self, peers, key: Buffer.alloc(32, 1) },
  listen: { port: Number(new URL(peers[self]).port) },
});
const rules = {
  apply: (state: State, id: string) => state.lines.push([id, 'apply']) - 1,
  execute: (state: State, id: string) => state.lines.push([id, `execute ${Math.random()}`]) - 1,
};
const member = await openRaftMember({
  ...{
    members: Object.keys(peers),
    bootstrap: true,
    transport,
    directory,
    initial: { lines: [] } as State,
  },
  fileSystem: nodeFileSystem(),
  ...{ snapshotEveryEntries: 200, compactionTailEntries: 20, segmentBytes: 2 ** 16 },
  apply: rules.apply,
  ...(forms.includes('execute') && { execute: rules.execute }),
  onProblem: (problem) => process.send!({ problem }),
}).catch((error) => new Promise<never>(() => process.send!({ refusal: error.code })));

let isWorking = true;
process.once('message', () => (isWorking = false));
for (let count = 0; isWorking; count += 1) {
  const id = `${process.pid}/${count}`;
  process.send!({ id, at: await member.propose(id) });
  await new Promise((resolve) => setTimeout(resolve, 5));
}
process.once('message', async () => process.send!({ state: await member.query() }));
process.send!({ isIdle: true });
