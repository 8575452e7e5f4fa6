import { sleep } from '@ds/clock';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openKvStateMachine, type StateMachine } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { Hosts } from './hosts.ts';

const ALL = ['a', 'b', 'c'];

it('a follower that needs a snapshot catches up, however much is written meanwhile', async () => {
  const hosts = new Hosts();
  const compaction = { snapshotEveryEntries: 20, compactionTailEntries: 2 };
  const slow = { snapshotChunkBytes: 500, snapshotWindowChunks: 1 };
  const open = (id: string) => hosts.open(id, ALL, { ...compaction, ...slow });
  const nodes = await Promise.all(ALL.map(open));
  const leader = await hosts.leader(...nodes);
  const [late, other] = nodes.filter((node) => node !== leader);
  const write = (key: number) => hosts.done(leader.propose(new Uint8Array(500).fill(key)));
  for (const { self } of [leader, other!]) hosts.network.cut(late!.self, self);
  for (let key = 0; key < 50; key += 1) await write(key);
  for (const { self } of [leader, other!]) hosts.network.heal(late!.self, self);
  for (let i = 0; i < 300; i += 1) await write(i % 50);
  await hosts.until(() => late!.status().appliedIndex === leader.status().appliedIndex);
  // One snapshot started while it was offline, and one from which the log suffices.
  expect(late!.status().snapshotsInstalled).toBeLessThanOrEqual(2);
});

it('closing interrupts the installation of a snapshot, and the next start completes it', async () => {
  const hosts = new Hosts();
  const disk = { store: new MemoryStore(), log: new MemoryRaftLog() };
  const openMachine = () => openKvStateMachine({ store: disk.store, apply: (_, bytes) => bytes });
  const machine: StateMachine = await openMachine();
  const restore = machine.restore.bind(machine);
  let chunksRead = 0;
  // Paced, so that the whole installation outlasts the timeout of `close`.
  async function* paced(chunks: Parameters<typeof restore>[1]): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      chunksRead += 1;
      yield chunk;
      await sleep(hosts.clock, 3_000);
    }
  }
  machine.restore = (position, chunks) => restore(position, paced(chunks));
  const settings = {
    snapshotEveryEntries: 10,
    compactionTailEntries: 0,
    snapshotChunkBytes: 2 ** 16,
  };
  const [a, b, c] = await Promise.all([
    hosts.open('a', ALL, settings),
    hosts.open('b', ALL, settings),
    hosts.open('c', ALL, { ...disk, machine, electionPriority: 0 }),
  ]);
  const leader = await hosts.leader(a, b);
  for (const id of ['a', 'b']) hosts.network.cut(id, 'c');
  const values = Array.from({ length: 40 }, (_, key) => new Uint8Array(2 ** 16).fill(key));
  for (const value of values) await hosts.done(leader.propose(value));
  for (const id of ['a', 'b']) hosts.network.heal(id, 'c');
  await hosts.until(() => chunksRead === 3);

  await hosts.shut(c);
  expect(chunksRead).toBe(3);
  expect(c.status()).toMatchObject({ state: 'closed', failure: undefined });

  // Without its peers, the member can only use the snapshot that it has staged.
  for (const node of [a, b]) await hosts.shut(node);
  const { index } = disk.log.stagedSnapshot()!;
  const reopened = await openMachine();
  await hosts.open('c', ALL, { ...disk, machine: reopened });
  expect(reopened.appliedIndex).toBe(index);
  const restored = [...reopened.range()].map(({ value }) => [value[0], value.length]);
  expect(restored.length).toBeGreaterThan(chunksRead);
  expect(restored).toEqual(restored.map((_, key) => [key, 2 ** 16]));
});
