/** Old members return after `forceNewCluster`. */
import { expect, it } from 'vitest';
import { forceNewCluster, type RaftNode } from '../../src/index.ts';
import { ALL, RestorableCluster } from './restorable-cluster.ts';

it('an old majority that returns after forceNewCluster stops and reports why', async () => {
  const group = new RestorableCluster(1);
  const all = await group.open(...ALL);
  await group.write(1, all);
  await group.shut(all);
  await group.forceNewCluster('a');
  const [alone] = await group.open('a');
  await group.write(2, [alone!]);
  const lost = await group.open('b', 'c');
  const isOver = () => lost.every((node) => node.status().state === 'failed');
  await group.hosts.until(isOver);
  for (const node of lost)
    expect(node.status().problem).toContain("superseded: 'a' formed a new cluster");
  await group.write(3, [alone!]);
});

it('an old majority with newer entries keeps running, and both sides report the split brain', async () => {
  const group = new RestorableCluster(1);
  const all = await group.open(...ALL);
  await group.write(1, all);
  await group.shut(all);
  await group.forceNewCluster('a');
  const lost = await group.open('b', 'c');
  await group.write(2, lost);
  const [alone] = await group.open('a');
  await group.write(3, [alone!]);
  const tells = (node: RaftNode, words: string) => node.status().problem?.includes(words) === true;
  await group.hosts.until(() => tells(alone!, 'the cluster that this one replaced'));
  await group.hosts.until(() =>
    lost.some((node) => tells(node, 'Each has entries that the other lacks')),
  );
  await group.write(4, lost);
});

it('forceNewCluster reports the entries known to be lost', async () => {
  const group = new RestorableCluster(1);
  const all = await group.open(...ALL);
  await group.write(1, all);
  const leader = await group.hosts.leader(...all);
  const behind = all.find((node) => node !== leader)!;
  await group.shut(all);
  expect(await group.forceNewCluster(behind.self)).toMatchObject({ lostEntries: 0 });
  const { log } = group.kept(leader.self);
  const { hardState, lastIndex } = log.recovered();
  const holdings = [{ disk: 1, index: lastIndex + 2, term: hardState.term }];
  log.write({ hardState: { ...hardState, holdings }, entries: [] });
  expect(await group.forceNewCluster(leader.self)).toMatchObject({ lostEntries: 2 });
});

it('forceNewCluster does not report an entry as kept that the others have replaced', async () => {
  const group = new RestorableCluster(1);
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

it('a session id of the old cluster matches no session in the new one', async () => {
  const group = new RestorableCluster(1);
  const { hosts } = group;
  const all = await group.open(...ALL);
  await group.write(1, all);
  const backup = group.backUp('a');
  const before = await hosts.leader(...all);
  const lost: number[] = [];
  for (let i = 0; i < 8; i += 1) lost.push(await hosts.done(before.registerSession()));
  await group.shut(all);
  group.putBack('a', backup);
  await group.forceNewCluster('a');
  const [alone] = await group.open('a');
  await group.write(2, [alone!]);
  const write = (session: number) => {
    const tag = { session, sequence: 1, acknowledged: 0 };
    return hosts.done(alone!.propose(Uint8Array.of(3), { tag }));
  };
  await write(await hosts.done(alone!.registerSession()));
  for (const session of lost) {
    await expect(write(session)).rejects.toMatchObject({ code: 'RAFT_SESSION_EXPIRED' });
  }
});
