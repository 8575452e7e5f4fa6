/** Which loads of a key may fill its owner's cache. */
import { assert, expect, it } from 'vitest';
import { Directory, type Stored } from '../../src/cluster/directory.ts';
import { OwnershipTracker } from '../../src/cluster/ownership-tracker.ts';

const LEASE_MS = 1_000;
const TIMEOUT_MS = 100;

function startOwner() {
  const ownership = new OwnershipTracker({ self: 'owner', viewLagMs: 0, maxGapMs: LEASE_MS });
  const values = new Map<string, Stored>();
  const directory = new Directory({
    self: 'owner',
    ownership,
    home: Object.assign(values, { forget: () => values.clear() }),
    leaseMs: LEASE_MS,
    maxClockDrift: 0,
    viewLagMs: 0,
    maxTrackedKeys: 9,
    firstId: 1,
  });

  function moveKeyTo(node: string): void {
    const epoch = (ownership.latest?.epoch ?? 0) + 1;
    const view = { epoch, nodes: [node], ownerOf: () => ({ node }) };
    ownership.observe(view, { monotonicMs: 0, wallMs: 0 });
  }
  moveKeyTo('owner');

  let id = 0;
  function ask(from: string, nowMs: number, loadTimeoutMs = TIMEOUT_MS): void {
    id += 1;
    directory.ask(nowMs, { from, life: 1, id, asker: id, key: 'key', version: 0, loadTimeoutMs });
  }

  /** Asks for the key, and returns the token of the load that the owner must grant. */
  function startLoad(...question: Parameters<typeof ask>): number {
    ask(...question);
    const [effect] = directory.take();
    assert(effect?.type === 'answer' && effect.response.type === 'load');
    return effect.response.token;
  }

  /** Delivers the result of a load, and returns whether the owner has cached it. */
  function fill(token: number): boolean {
    const isAccepted = directory.fill(0, 'key', token, { value: token, keepMs: null, tags: [] });
    expect(values.get('key')?.value === token).toBe(isAccepted);
    return isAccepted;
  }
  return { directory, moveKeyTo, ask, startLoad, fill };
}

it.each([0, 1, 2])(
  'of three overlapping loads, none replaces the result of a later one (%i)',
  (first) => {
    const { directory, startLoad, fill } = startOwner();
    const tokens = ['a', 'b', 'c'].map((node, nth) => startLoad(node, nth * TIMEOUT_MS));
    const [late, failed] = tokens.filter((_, nth) => nth !== first);

    expect(fill(tokens[first]!)).toBe(true);
    directory.fail(3 * TIMEOUT_MS, 'key', failed!);
    expect(fill(late!)).toBe(first === 0);
  },
);

it('an overdue load is not cached if the key had another owner meanwhile', () => {
  const { moveKeyTo, startLoad, fill } = startOwner();
  const overdue = startLoad('a', 0);
  moveKeyTo('other');
  moveKeyTo('owner');
  startLoad('b', TIMEOUT_MS);
  expect(fill(overdue)).toBe(false);
});

it('the failure of an overdue load revokes its own grant only', () => {
  const { directory, startLoad, fill } = startOwner();
  const [failed, slow] = ['a', 'b', 'c'].map((node, nth) => startLoad(node, nth * TIMEOUT_MS));
  directory.fail(2 * TIMEOUT_MS, 'key', failed!);
  expect([fill(failed!), fill(slow!)]).toEqual([false, true]);
});

it.each([
  [64, true],
  [65, false],
])('after %i later loads of its own node, an overdue load is cached: %s', (later, isCached) => {
  const { startLoad, fill } = startOwner();
  const slow = startLoad('a', 0);
  for (let nth = 1; nth <= later; nth += 1) startLoad('a', nth * TIMEOUT_MS);
  expect(fill(slow)).toBe(isCached);
});

it('a load that its node replaced fills the cache until the later one recalls its result', () => {
  const { directory, startLoad, fill } = startOwner();
  const abandoned = startLoad('a', 0);
  const latest = startLoad('a', TIMEOUT_MS - 1);
  expect([fill(abandoned), fill(latest)]).toEqual([true, true]);
  expect(directory.take()).toMatchObject([{ type: 'recall', scope: { text: 'key' } }]);
});

it('a load that got its grant back does not replace the result of a later one', () => {
  const { directory, startLoad, fill } = startOwner();
  const [early, late, failed] = [0, 1, 2].map((nowMs) => startLoad('a', nowMs));
  directory.fail(3, 'key', failed!);
  expect([fill(late!), fill(early!)]).toEqual([true, false]);
});

it('no node waits for a replaced load whose successor has failed', () => {
  const { directory, startLoad, fill } = startOwner();
  startLoad('a', 0);
  directory.fail(2, 'key', startLoad('a', 1));
  expect(fill(startLoad('b', 3))).toBe(true);
});

it('a waiting node gets the load as soon as the running one is overdue', () => {
  const { directory, ask, startLoad } = startOwner();
  startLoad('a', 0);
  ask('b', 1);
  directory.tick(TIMEOUT_MS - 1);
  expect(directory.take()).toEqual([]);
  directory.tick(TIMEOUT_MS);
  expect(directory.take()).toMatchObject([{ response: { type: 'load' } }]);
});

it.each([
  ['another node expires', 'a', false],
  ['the owner lasts', 'owner', true],
])('without renewal, the grant of %s', (_, node, isCached) => {
  const { directory, startLoad, fill } = startOwner();
  const token = startLoad(node, 0, 10 * LEASE_MS);
  directory.tick(LEASE_MS);
  expect(fill(token)).toBe(isCached);
});
