/** The property of scenario.ts, and a planted bug for each kind of resource. */
import { simulation } from '@ds/sim/vitest';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the bugs are planted in this class
import { ClientGuard } from '../../../raft-store/src/replica/client-guard.ts';
import type { Resource } from '../../src/member/access/grants.ts';
import { Rights } from '../../src/member/access/rights.ts';
import { SealedIds } from '../../src/member/access/sealed-ids.ts';
import { Site } from './scenario.ts';

vi.setConfig({ testTimeout: 300_000, hookTimeout: 120_000 });
let site: Site;
beforeAll(async () => {
  site = await Site.open();
});
afterAll(() => site[Symbol.asyncDispose]());

simulation(
  'no client reads, changes or blocks anything outside its grants',
  {
    seeds: 6,
    evidence(runs: readonly string[][]) {
      for (const outcome of ['allowed', 'refused']) {
        const made = runs.flat().filter((attempt) => attempt.startsWith(outcome));
        expect(made.length).toBeGreaterThan(runs.length * 8);
      }
    },
  },
  (seed) => site.run(seed),
);

/** Takes the grant to read `kind` for one to write it. */
function confusesAccess(kind: Resource): void {
  const { has } = Rights.prototype;
  vi.spyOn(Rights.prototype, 'has').mockImplementation(function (this: Rights, access, ...rest) {
    return has.call(this, rest[0] === kind ? 'read' : access, ...rest);
  });
}

function skipsTargets(isSkipped: (first: string) => boolean): void {
  const { checkTarget } = ClientGuard.prototype;
  const spy = vi.spyOn(ClientGuard.prototype, 'checkTarget');
  spy.mockImplementation(function (this: ClientGuard, rights, access, target) {
    if (isSkipped(typeof target === 'string' ? target : target.lower)) return;
    checkTarget.call(this, rights, access, target);
  });
}

function exposesIds(isExposed: (scope: string) => boolean): void {
  for (const method of ['seal', 'unseal'] as const) {
    const sound = SealedIds.prototype[method];
    vi.spyOn(SealedIds.prototype, method).mockImplementation(function (this: SealedIds, scope, id) {
      return isExposed(scope) ? id : sound.call(this, scope, id);
    });
  }
}

const PLANTS: [bug: string, focus: RegExp, plant: () => unknown][] = [
  ...(['queue', 'topic', 'saga', 'cache', 'limiter', 'lock', 'key'] as const).map(
    (kind): (typeof PLANTS)[number] => [
      `a reader may write a ${kind}`,
      new RegExp(`^${kind}:`),
      () => confusesAccess(kind),
    ],
  ),
  ['a reader may write a whole store', /^plain store/, () => confusesAccess('store')],
  ['key prefixes are ignored', /^store: (get|read)/, () => skipsTargets((key) => key[0] === 'd')],
  ['index entries are not checked', /^index: scan/, () => skipsTargets((key) => key[0] !== 'd')],
  [
    'the feed shows every key',
    /^feed/,
    () => vi.spyOn(ClientGuard.prototype, 'visibleChanges').mockImplementation((_, page) => page),
  ],
  [
    'any queue may join a transaction',
    /^outbox/,
    () => vi.spyOn(ClientGuard.prototype, 'checkAppend').mockReturnValue(),
  ],
  [
    'anyone may resolve a transaction',
    /^transaction/,
    () => vi.spyOn(ClientGuard.prototype, 'checkOwner').mockReturnValue(),
  ],
  [
    'sessions of the cluster are shared',
    /^session.*cluster/,
    () => exposesIds((s) => s === 'session'),
  ],
  ['sessions of a shard are shared', /^session.*shard/, () => exposesIds((s) => s.includes('/'))],
  // Last, because it ends the bystander's lock.
  ['leases are shared', /^lease/, () => exposesIds((scope) => scope === 'lease')],
];

it.each(PLANTS)('the property catches that %s', async (_, focus, plant) => {
  plant();
  onTestFinished(() => void vi.restoreAllMocks());
  const hunt = async (): Promise<void> => {
    for (let seed = 1; seed <= 10; seed += 1) await site.run(seed, focus);
  };
  await expect(hunt()).rejects.toThrow('violation at step');
});
