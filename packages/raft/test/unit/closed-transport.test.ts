import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { openKvStateMachine, openRaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';

const COMMAND = Uint8Array.of(1);

/** The leader a, and the empty node b. */
async function openPair() {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const open = async (self: string, members: string[]) => {
    const transport = network.join(self);
    const machine = await openKvStateMachine({ store: new MemoryStore(), apply: () => COMMAND });
    const parts = { transport, clock, machine, log: new MemoryRaftLog(), onProblem() {} };
    return {
      transport,
      node: await openRaftNode({ ...parts, self, members, bootstrap: true, clusterId: 'test' }),
    };
  };
  const runUntil = async (isDone: () => boolean): Promise<void> => {
    for (let ms = 0; ms < 10_000 && !isDone(); ms += 1) {
      clock.advance(1);
      for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
    }
    expect(isDone()).toBe(true);
  };
  const [a, b] = [await open('a', ['a']), await open('b', [])];
  await runUntil(() => a.node.status().appliedIndex > 0);
  return { a, b, runUntil };
}

it('a proposal whose send finds the transport closed is rejected', async () => {
  const { a, runUntil } = await openPair();
  let isAdded = false;
  void a.node.changeMembers([{ type: 'voter', id: 'b' }]).then(() => (isAdded = true));
  await runUntil(() => isAdded);

  void a.transport.close();
  let outcome: unknown;
  a.node.propose(COMMAND).catch((error: unknown) => (outcome = error));
  await runUntil(() => outcome !== undefined);
  expect(outcome).toMatchObject({ code: 'RAFT_UNCERTAIN' });
  expect(a.node.status().state).toBe('failed');
});
