import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openCoordinationMachine } from '../../src/coordination.ts';
import { openKvStateMachine, type StateMachine } from '../../src/index.ts';
import { Hosts } from './hosts.ts';

const ALL = ['a', 'b', 'c'];

/** Snapshot chunks from a hung disk. */
async function* neverEnding(): AsyncGenerator<Uint8Array> {
  yield await new Promise<never>(() => {});
}

it('a leader whose state machine hangs transfers leadership, even with a healthy log disk', async () => {
  const hosts = new Hosts();
  const hanging = new Set<string>();
  const open = async (id: string) => {
    const machine: StateMachine = await openKvStateMachine({
      store: new MemoryStore(),
      apply: (_, command) => command,
    });
    const apply = machine.apply.bind(machine);
    machine.apply = (entries) => (hanging.has(id) ? new Promise(() => {}) : apply(entries));
    return hosts.open(id, ALL, { machine });
  };
  const nodes = await Promise.all(ALL.map(open));
  const leader = await hosts.leader(...nodes);
  await hosts.done(leader.propose(Uint8Array.of(1)));
  hanging.add(leader.self);
  void leader.propose(Uint8Array.of(2)).catch(() => {});
  const others = nodes.filter((node) => node !== leader);
  const successor = await hosts.leader(...others);
  await hosts.done(successor.propose(Uint8Array.of(3)));
  expect(leader.status().role).toBe('follower');
});

it('a leader that is still restoring transfers leadership and sends no snapshots', async () => {
  const hosts = new Hosts();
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
    return hosts.open(id, ALL, { machine, electionPriority, ...compaction });
  };
  const [a, b, c] = await Promise.all([open('a', 1), open('b', 0), open('c', 0.5)]);
  await hosts.leader(a);
  for (const id of ['a', 'b']) hosts.network.cut(id, 'c');
  for (let i = 0; i < 70; i += 1) await hosts.done(a.propose(Uint8Array.of(i)));
  for (const id of ['a', 'b']) hosts.network.heal(id, 'c');
  await hosts.until(() => restoring && c.status().durableIndex === a.status().lastIndex);
  await hosts.shut(a);
  await hosts.leader(c);
  await hosts.leader(b);
  await hosts.done(b.propose(Uint8Array.of(1)));
  expect(takenMeanwhile).toBe(0);
});
