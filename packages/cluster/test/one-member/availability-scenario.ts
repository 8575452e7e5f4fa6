/**
 * Availability while one member's disk is full or hangs, or its clock is wrong. It checks:
 *  1. The other members keep serving the store, locks and keys.
 *  2. Stores and objects leave the member enough space to apply the cluster's log.
 *  3. `status` at another member names it, and the remedy that it advises cures it.
 *  4. Once `status` is clean, the member itself serves again, and no key has expired early.
 *  5. A wrong clock does no lasting harm without a majority either; see clock-outages.ts.
 */
import type { StoreStatus } from '../../src/index.ts';
import { checkFounderAhead, checkPowerFailure } from './clock-outages.ts';
import { CASES, NOTICED_MS, OneMemberSite } from './site.ts';

/** An election, and an attempt that has timed out. */
const BOUND_MS = 10_000;

export interface OneMemberRun {
  readonly events: number;
  /** 1 if the member could not apply the cluster's log. */
  readonly stuckMembers: number;
}

/** The number of cases is odd, so twice as many seeds in a row reach each in both roles. */
export async function runOneMemberAvailability(seed: number): Promise<OneMemberRun> {
  const [fault, remedy] = CASES[seed % CASES.length]!;
  if (fault === 'ahead') {
    await using alone = new OneMemberSite(seed, fault, seed % 2 === 0, { isAlone: true });
    await checkFounderAhead(alone, async () => alone.other);
  }
  await using site = new OneMemberSite(seed, fault, seed % 2 === 0);
  const { network, victim } = site;
  await site.start();
  const store = await network.run(site.other.store('s'));
  await site.inject();

  const serve = async (what: string, call: () => Promise<unknown>): Promise<void> => {
    // A call may fail while the member hands over.
    const waitMs = await network.time(() => call().catch(call));
    site.check(waitMs <= BOUND_MS, 'the other members serve', `${what} took ${waitMs} ms`);
  };
  await serve('a put', () => store.put('session', 'open', { ttlMs: 3_600_000 }));
  await serve('a get', () => store.get('session'));
  await serve('a lock', () => site.other.lock('report', () => {}));
  await serve('a key', () => site.other.put('key', 1));
  // An upload that finds the disk full is what keeps its alert open.
  const isStuck = await site.isStuckAfter(fault === 'objects' ? 1_000 : NOTICED_MS);
  const mayStick = fault === 'keys' || fault === 'files' || fault === 'hang';
  site.check(mayStick || !isStuck, "data leaves space for the cluster's log", `lag ${site.lag}`);
  const { isHealthy } = network.at(victim).status();
  site.check(!isStuck || !isHealthy, 'a member that is stuck is not healthy', `lag ${site.lag}`);

  await site.follow(remedy);
  const member = network.at(victim);
  await network.run(member.put('afterwards', new Uint8Array(50_000)));
  site.check(
    (await network.run(member.get('afterwards'))) !== undefined,
    'it serves again',
    'keys',
  );
  const session = await network.run(member.store('s').then((own) => own.get('session')));
  site.check(session !== undefined, 'no key expires early', 'the session is gone');
  const [{ replicas }] = (await network.run(member.stores.status())).stores as [StoreStatus];
  const serving = replicas.filter(({ isServing }) => isServing).length;
  site.check(serving === 3, 'the store has its replicas again', `${serving} serve`);
  if (remedy === 'synchronize') await checkPowerFailure(site, () => site.other);
  return { events: network.world.counts().events, stuckMembers: Number(isStuck) };
}
