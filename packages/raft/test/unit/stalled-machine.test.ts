import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openCoordinationMachine } from '../../src/coordination.ts';
import { openKvStateMachine, type StateMachine } from '../../src/index.ts';
import { Machines } from './machines.ts';

const ALL = ['a', 'b', 'c'];

/** The pieces of a snapshot on a disk that hangs. */
async function* neverEnding(): AsyncGenerator<Uint8Array> {
  yield await new Promise<never>(() => {});
}

it('a leader whose machine hangs hands over, though its log is on another disk', async () => {
  const machines = new Machines();
  const hanging = new Set<string>();
  const open = async (id: string) => {
    const machine: StateMachine = await openKvStateMachine({
      store: new MemoryStore(),
      apply: (_, command) => command,
    });
    const apply = machine.apply.bind(machine);
    machine.apply = (entries) => (hanging.has(id) ? new Promise(() => {}) : apply(entries));
    return machines.open(id, ALL, { machine });
  };
  const nodes = await Promise.all(ALL.map(open));
  const leader = await machines.leader(...nodes);
  await machines.done(leader.propose(Uint8Array.of(1)));
  hanging.add(leader.self);
  void leader.propose(Uint8Array.of(2)).catch(() => {});
  const others = nodes.filter((node) => node !== leader);
  const successor = await machines.leader(...others);
  await machines.done(successor.propose(Uint8Array.of(3)));
  expect(leader.status().role).toBe('follower');
});

it('a leader whose machine is still being restored hands over, and gives no snapshots', async () => {
  const machines = new Machines();
  let restoring = false;
  let takenMeanwhile = 0;
  const open = async (id: string, electionPriority: number) => {
    const machine = await openCoordinationMachine({ store: new MemoryStore() });
    const restore = machine.restore.bind(machine);
    const snapshot = machine.snapshot.bind(machine);
    machine.restore = (position) => {
      restoring = true;
      return restore(position, neverEnding());
    };
    machine.snapshot = () => {
      if (id === 'c' && restoring) takenMeanwhile += 1;
      return snapshot();
    };
    const compaction = { snapshotEveryEntries: 50, compactionTailEntries: 2 };
    return machines.open(id, ALL, { machine, electionPriority, ...compaction });
  };
  const [a, b, c] = await Promise.all([open('a', 1), open('b', 0), open('c', 0.5)]);
  await machines.leader(a);
  for (const id of ['a', 'b']) machines.network.cut(id, 'c');
  for (let i = 0; i < 70; i += 1) await machines.done(a.propose(Uint8Array.of(i)));
  for (const id of ['a', 'b']) machines.network.heal(id, 'c');
  await machines.until(() => restoring && c.status().durableIndex === a.status().lastIndex);
  await machines.shut(a);
  await machines.leader(c);
  await machines.leader(b);
  await machines.done(b.propose(Uint8Array.of(1)));
  expect(takenMeanwhile).toBe(0);
});
