/** A Raft member that appends its own commands without pause, for raft-member.slow.test.ts. */
import { openRaftMember } from '@ds/raft';
import { openRing } from '@ds/raft/ring';
import { nodeFileSystem } from '@ds/storage/node';
import { openWebSocketTransport } from '@ds/transport-ws';

export type Line = [id: string, outcome: string];
type State = { lines: Line[] };

export interface Settings {
  readonly self: string;
  readonly peers: Readonly<Record<string, string>>;
  readonly directory: string;
  /** Without it, the member has only `apply`, as a program of an earlier release may. */
  readonly hasExecute?: boolean;
  /** Whether the group follows a ring, whose own log holds commands. */
  readonly hasRing?: boolean;
  readonly bootstrap?: boolean;
}

const { self, peers, directory, hasExecute, hasRing, ...init }: Settings = JSON.parse(
  process.argv[2]!,
);
const transport = await openWebSocketTransport({
  ...{ self, peers, key: Buffer.alloc(32, 1) },
  listen: { port: Number(new URL(peers[self]!).port) },
});
const common = {
  ...{ members: Object.keys(peers), transport, fileSystem: nodeFileSystem(), ...init },
  ...{ snapshotEveryEntries: 200, compactionTailEntries: 20, segmentBytes: 2 ** 16 },
  onProblem: (problem: string) => void process.send!({ problem }),
};
const apply = (state: State, id: string) => state.lines.push([id, 'apply']) - 1;
const execute = (state: State, id: string) =>
  state.lines.push([id, `execute ${Math.random()}`]) - 1;

const ring = hasRing ? await openRing({ ...common, directory: `${directory}-ring` }) : undefined;
const member = await openRaftMember({
  ...common,
  ...(ring && { ring }),
  apply,
  // The types are those of this release, which needs `execute`.
  ...((hasExecute && { execute }) as { execute: typeof execute }),
  directory,
  initial: { lines: [] } as State,
});
await ring?.ready();

let isWorking = true;
process.once('message', () => (isWorking = false));
for (let count = 0; isWorking; count += 1) {
  const id = `${process.pid}/${count}`;
  process.send!({ id, at: await member.propose(id) });
  await new Promise((resolve) => setTimeout(resolve, 5));
}
process.once('message', async () => process.send!({ state: await member.query() }));
process.send!({ isIdle: true });
