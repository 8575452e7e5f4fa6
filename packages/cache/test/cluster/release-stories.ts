/**
 * Scripted moves of a key from `a` to `b`, each with the fault that one condition of a release guards
 * against. `b` deletes the key as early as it can. Each story returns the violation, if any.
 */
import type { ClusterView } from '../../src/cluster.ts';
import { LEASE_MS, SETTLED_MS, SmallCluster, VIEW_LAG_MS } from './small-cluster.ts';

/** Ends just after a renewal. The next one ends a lease that its owner has given up, and so hides a fault. */
const PAUSE_MS = 1.25 * LEASE_MS + 10;

export const ownedBy = (
  node: string,
  epoch: number,
  nodes: string[] = ['a', 'b', 'c'],
): ClusterView => ({
  epoch,
  nodes,
  ownerOf: () => ({ node }),
});

export async function settledCluster(nodes?: string[]): Promise<SmallCluster> {
  const cluster = new SmallCluster({}, ownedBy('a', 1, nodes));
  await cluster.world.runFor(PAUSE_MS);
  return cluster;
}

function fetchOn(cluster: SmallCluster, node: string): Promise<number> {
  return cluster.cache<number>(node).fetch('key', () => 1);
}

/** Looks at `holder` from the end of the deletion until every message has arrived. */
async function deleteAndCheck(cluster: SmallCluster, holder: string): Promise<string | undefined> {
  await cluster.done(cluster.cache('b').delete('key'));
  for (let waitedMs = 0; waitedMs < SETTLED_MS; waitedMs += 10) {
    if (cluster.cache(holder).get('key') !== undefined) return `${holder} serves a deleted value`;
    await cluster.world.runFor(10);
  }
  return undefined;
}

export async function reachableSharer(): Promise<string | undefined> {
  const cluster = await settledCluster();
  await cluster.done(fetchOn(cluster, 'c'));
  cluster.view = ownedBy('b', 2);
  return deleteAndCheck(cluster, 'c');
}

export async function unreachableSharer(): Promise<string | undefined> {
  const cluster = await settledCluster();
  await cluster.done(fetchOn(cluster, 'c'));
  cluster.world.block('a', 'c');
  cluster.view = ownedBy('b', 2);
  return deleteAndCheck(cluster, 'c');
}

export async function laggingOwner(): Promise<string | undefined> {
  const cluster = await settledCluster();
  await cluster.done(fetchOn(cluster, 'a'));
  cluster.views.set('a', cluster.view);
  cluster.world.after(0.9 * VIEW_LAG_MS, () => cluster.views.clear());
  cluster.view = ownedBy('b', 2);
  return deleteAndCheck(cluster, 'a');
}

/** The key passes through `c`, and the view that names `c` no longer has `a`, which is cut off. */
export async function ownerOfAnEarlierView(): Promise<string | undefined> {
  const cluster = await settledCluster();
  await cluster.done(fetchOn(cluster, 'a'));
  cluster.world.pause('a');
  cluster.view = ownedBy('c', 2, ['b', 'c']);
  await cluster.done(Promise.all([fetchOn(cluster, 'b'), fetchOn(cluster, 'c')]));
  cluster.view = ownedBy('b', 3, ['b', 'c']);

  await cluster.done(cluster.cache('b').delete('key'));
  const isStale = cluster.cache('a').get('key') !== undefined;
  return isStale ? 'a serves a deleted value' : undefined;
}

/** `b` grants a lease under the new view, and restarts while its view still lags. */
export async function restartedOwner(): Promise<string | undefined> {
  const cluster = await settledCluster(['a']);
  const before = cluster.view;
  cluster.view = ownedBy('b', 2, ['a', 'b']);
  await cluster.world.runFor(PAUSE_MS);
  await cluster.done(fetchOn(cluster, 'c'));

  cluster.views.set('b', before);
  cluster.world.restart('b');
  await cluster.world.runFor(VIEW_LAG_MS / 2);
  cluster.views.clear();
  return deleteAndCheck(cluster, 'c');
}

/** Holds back what `a` sends to `c` in the next `forMs`, so that later messages overtake it. */
async function delayAnswers(cluster: SmallCluster, forMs: number): Promise<void> {
  const link = cluster.world.link('a', 'c');
  link.configure({ reorder: 1, delay: { kind: 'constant', ms: 200 } });
  await cluster.world.runFor(forMs);
  link.configure({ delay: { kind: 'constant', ms: 1 } });
}

export async function lateRenewal(): Promise<string | undefined> {
  const cluster = await settledCluster();
  await cluster.done(fetchOn(cluster, 'c'));
  await delayAnswers(cluster, 260);
  cluster.view = ownedBy('b', 2);
  return deleteAndCheck(cluster, 'c');
}

/** `c` has no view any more, so only the revocation concerns its fetch. */
export async function lateValue(): Promise<string | undefined> {
  const cluster = await settledCluster(['a', 'b']);
  await cluster.done(fetchOn(cluster, 'a'));
  void fetchOn(cluster, 'c');
  await delayAnswers(cluster, 20);
  cluster.views.set('c', undefined);
  cluster.view = ownedBy('b', 2, ['a', 'b']);
  return deleteAndCheck(cluster, 'c');
}

/** A fetch of another key gives `c` a new lease from `a`, before `a` revokes the earlier one. */
export async function replacedLease(): Promise<string | undefined> {
  const cluster = await settledCluster(['a', 'b']);
  await cluster.done(fetchOn(cluster, 'c'));
  cluster.views.set('b', undefined);
  const ownerOf = (key: string) => ({ node: key === 'key' ? 'b' : 'a' });
  cluster.view = { epoch: 2, nodes: ['a', 'b'], ownerOf };

  // `a` begins to revoke when it sees the view, which it does at this deletion.
  const delaying = delayAnswers(cluster, 5);
  void cluster.cache('a').delete('none');
  await delaying;
  await cluster.done(cluster.cache('c').fetch('other', () => 1));
  cluster.views.clear();
  return deleteAndCheck(cluster, 'c');
}
