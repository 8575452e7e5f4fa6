import { expect, it } from 'vitest';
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
