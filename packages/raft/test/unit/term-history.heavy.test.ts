/** A snapshot never overwrites entries that its sender lacks. */
import { expect, it } from 'vitest';
import { isTermHistory } from '../../src/core/term-history.ts';
import { ALL, RestorableCluster } from './restorable-cluster.ts';

const COMPACTING = { snapshotEveryEntries: 20, compactionTailEntries: 2 };
const DISPUTED = 2;

/** 'a' is down while 'b' and 'c' write and compact for some terms. They restart before it returns. */
async function returnLate(seed: number, terms: number, isRestored: boolean) {
  const group = new RestorableCluster(seed, COMPACTING);
  let nodes = await group.open(...ALL);
  await group.write(1, nodes);
  await group.shut(nodes);
  const backups = ['b', 'c'].map((id) => [id, group.backUp(id)] as const);
  nodes = await group.open(...ALL);
  await group.write(DISPUTED, nodes);
  await group.shut(nodes);
  if (isRestored) for (const [id, backup] of backups) group.putBack(id, backup);
  for (let term = 0; term < terms; term += 1) {
    nodes = await group.open('b', 'c');
    for (let i = 0; i < Math.max(1, 50 / terms); i += 1) await group.write(100 + i, nodes);
    await group.shut(nodes);
  }
  const others = await group.open('b', 'c');
  await group.write(3, others);
  const endOfA = group.kept('a').log.recovered().lastIndex;
  for (const id of ['b', 'c']) {
    expect(group.kept(id).log.recovered().base.index).toBeGreaterThan(endOfA);
  }
  return { group, others, late: (await group.open('a'))[0]! };
}

const historyOf = (group: RestorableCluster, id: string) =>
  (group.kept(id).log.recovered().hardState.holdings ?? []).filter(isTermHistory);

const CASES = [1, 2, 3, 4].flatMap((seed) => [1, 4].map((terms) => ({ seed, terms })));
CASES.push({ seed: 5, terms: 45 });

it.each(CASES)(
  'a member keeps the writes that restored members lack (seed $seed, $terms terms)',
  async ({ seed, terms }) => {
    const { group, others, late } = await returnLate(seed, terms, true);
    // In some seeds 'a' has the higher term and is elected, and the others refuse it.
    const diverged = () =>
      [late, ...others].find((node) => node.status().problem?.includes('have diverged'));
    await group.hosts.until(() => diverged() !== undefined);
    expect(diverged()!.status().problems).toMatchObject([{ kind: 'lost-writes' }]);
    await expect(diverged()!.readIndex()).rejects.toMatchObject({ code: 'RAFT_CORRUPT' });
    const laterMs = group.hosts.clock.monotonic() + 3000;
    await group.hosts.until(() => group.hosts.clock.monotonic() > laterMs);
    const values = (id: string) =>
      Array.from(group.kept(id).store.range(), (one) => `${one.value}`);
    expect(values('a')).toContain(`${DISPUTED}`);
    for (const id of ['b', 'c']) expect(values(id)).toContain('3');
  },
);

it.each(CASES)(
  'a member that only lags installs the snapshot, and the history is then dropped (seed $seed, $terms terms)',
  async ({ seed, terms }) => {
    const { group, others, late } = await returnLate(seed, terms, false);
    expect(historyOf(group, 'b').length).toBeLessThanOrEqual(32);
    for (let i = 0; i < 100; i += 1) await group.write(i, [...others, late]);
    expect(late.status().problems).toEqual([]);
    for (const id of ALL) expect(historyOf(group, id).length).toBeLessThanOrEqual(2);
  },
);
