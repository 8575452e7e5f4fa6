/** One member went on alone, and the others come back. */
import { expect, it } from 'vitest';
import { forceNewCluster, type RaftNode } from '../../src/index.ts';
import { ALL, Restorable } from './restorable.ts';

it('a majority that comes back after one went on alone stops, and says why', async () => {
  const group = new Restorable(1);
  const all = await group.open(...ALL);
  await group.write(1, all);
  await group.shut(all);
  await group.forceNewCluster('a');
  const [alone] = await group.open('a');
  await group.write(2, [alone!]);
  const lost = await group.open('b', 'c');
  const isOver = () => lost.every((node) => node.status().state === 'failed');
  await group.machines.until(isOver);
  for (const node of lost) expect(node.status().problem).toContain("'a' went on without it");
  await group.write(3, [alone!]);
});

it('a majority with data of its own goes on beside the one that went on alone: both say so', async () => {
  const group = new Restorable(1);
  const all = await group.open(...ALL);
  await group.write(1, all);
  await group.shut(all);
  await group.forceNewCluster('a');
  const lost = await group.open('b', 'c');
  await group.write(2, lost);
  const [alone] = await group.open('a');
  await group.write(3, [alone!]);
  const tells = (node: RaftNode, words: string) => node.status().problem?.includes(words) === true;
  await group.machines.until(() => tells(alone!, 'the group that this one goes on for'));
  await group.machines.until(() =>
    lost.some((node) => tells(node, 'each has data that the other')),
  );
  await group.write(4, lost);
});

it('whoever goes on alone is told what is known to be lost', async () => {
  const group = new Restorable(1);
  const all = await group.open(...ALL);
  await group.write(1, all);
  const leader = await group.machines.leader(...all);
  const behind = all.find((node) => node !== leader)!;
  await group.shut(all);
  expect(await group.forceNewCluster(behind.self)).toMatchObject({ lostEntries: 0 });
  const { log } = group.kept(leader.self);
  const { hardState, lastIndex } = log.recovered();
  const holdings = [{ disk: 1, index: lastIndex + 2, term: hardState.term }];
  log.write({ hardState: { ...hardState, holdings }, entries: [] });
  expect(await group.forceNewCluster(leader.self)).toMatchObject({ lostEntries: 2 });
});

it('whoever goes on alone is not told that an entry is kept which the others have replaced', async () => {
  const group = new Restorable(1);
  const all = await group.open(...ALL);
  await group.write(1, all);
  await group.shut(all);
  const { log } = group.kept('a');
  const { hardState, lastIndex } = log.recovered();
  const holdings = [{ disk: 1, index: lastIndex, term: hardState.term + 1 }];
  log.write({ hardState: { ...hardState, holdings }, entries: [] });
  const told = await forceNewCluster({ log, self: 'a' });
  expect(told.keptIndex).toBeLessThan(lastIndex);
  expect(told.lostEntries).toBe(1);
});

it("a session of the lost majority is nobody else's in the group that goes on", async () => {
  const group = new Restorable(1);
  const { machines } = group;
  const all = await group.open(...ALL);
  await group.write(1, all);
  const backup = group.backUp('a');
  const before = await machines.leader(...all);
  const lost: number[] = [];
  for (let i = 0; i < 8; i += 1) lost.push(await machines.done(before.registerSession()));
  await group.shut(all);
  group.putBack('a', backup);
  await group.forceNewCluster('a');
  const [alone] = await group.open('a');
  await group.write(2, [alone!]);
  const write = (session: number) => {
    const tag = { session, sequence: 1, acknowledged: 0 };
    return machines.done(alone!.propose(Uint8Array.of(3), { tag }));
  };
  await write(await machines.done(alone!.registerSession()));
  for (const session of lost) {
    await expect(write(session)).rejects.toMatchObject({ code: 'RAFT_SESSION_EXPIRED' });
  }
});
