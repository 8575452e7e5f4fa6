/** Checks the calls in the ledger against the bounds of the manual. Each check throws a violation. */
import type { Throttle } from '@ds/saga';
import { plans } from '../../../tutorial/rules.ts';
import { FLOOD } from './customers.ts';
import { tenantOf } from './later-rules.ts';
import { MAIL, PROVIDER } from './later-sagas.ts';
import { type Absence, type Call, type Ledger, violation } from './ledger.ts';

const HOUR_MS = 3_600_000;
/** How often a limiter's owner copies its counts, plus the time for the message. */
const COPY_MS = 1_020;
/** For how long a process may spend the tokens that it has leased. */
const TOKEN_LEASE_MS = 2_000;
/** A dead worker's sagas wait for its lease of 15 s, and then for the others to notice and take them. */
const TAKEOVER_MS = 20_000;
/** One period's calls before the throttle has room, and one for the turns between the workers. */
const MAX_OVERTAKING = 2 * PROVIDER.limit;

/** A throttle's limit holds in every period, through crashes and deploys. */
export function checkThrottles({ providerCalls, mails }: Ledger): void {
  checkThrottle(PROVIDER, providerCalls);
  for (const calls of Map.groupBy(mails, ({ id }) => tenantOf(id)).values()) {
    checkThrottle(MAIL, calls);
  }
}

function checkThrottle({ name, limit, windowMs }: Throttle, calls: readonly Call[]): void {
  const excess = calls.find(
    ({ atMs }, n) => n >= limit && atMs - calls[n - limit]!.atMs < windowMs,
  );
  if (excess) throw violation('limit', `${excess.id} exceeds ${name} at ${excess.atMs} ms`);
}

/**
 * From its first request on, a key gets at most its burst and its refill, and what outages have added.
 * @returns the number of keys that got exactly their burst
 */
export function checkRateLimits({ allowedRequests, absences }: Ledger): number {
  let exhausted = 0;
  for (const [key, calls] of Map.groupBy(allowedRequests, ({ id }) => id)) {
    const burst = key === FLOOD ? plans.pro : plans.free;
    if (calls.length === burst) exhausted += 1;
    if (calls.length <= burst) continue;

    const fromMs = calls[0]!.atMs;
    for (const [n, { atMs }] of calls.entries()) {
      const earlier = absences.filter((each) => each.toMs > fromMs && each.fromMs < atMs);
      const forgotten = earlier.map((each) => forgottenIn(each, absences, calls, burst));
      const refill = (burst * (atMs - fromMs)) / HOUR_MS;
      const bound = forgotten.reduce((sum, count) => sum + count, burst + refill);
      if (n + 1 <= bound) continue;
      throw violation('limit', `${key} got ${n + 1} requests from ${fromMs} to ${atMs} ms`);
    }
  }
  return exhausted;
}

/** The most calls of a key that the limiter may forget because of one absence. */
function forgottenIn(absence: Absence, all: Absence[], calls: Call[], burst: number): number {
  // The counts are only in the memory of two nodes, and both may be away.
  const overlaps = (other: Absence): boolean =>
    other !== absence && other.fromMs <= absence.fromMs && absence.fromMs < other.toMs;
  if (absence.cause === 'restore' || all.some(overlaps)) return burst;
  if (absence.cause === 'plan') return 0;

  const isUncopied = ({ atMs }: Call): boolean =>
    atMs >= absence.fromMs - COPY_MS && atMs <= absence.fromMs + TOKEN_LEASE_MS;
  return Math.min(burst, calls.filter(isUncopied).length);
}

/**
 * Tenants take turns at the provider's throttle. So while a small tenant's checkout waits for its first
 * call, the flood gets no more calls than the other small tenants, apart from `MAX_OVERTAKING`.
 *
 * A checkout may also wait for a dead worker's lease, or for code that was rolled back. The flood is not
 * the cause then, so its calls do not count.
 */
export function checkTurns(ledger: Ledger): { turnsBesideFlood: number; maxOvertaking: number } {
  const { providerCalls, absences, rollbacksMs } = ledger;
  // The workers in a backup have not closed, so a restore is like a crash of all.
  const crashes = absences.filter(({ cause }) => cause !== 'plan');
  const awaitsTakeover = (atMs: number): boolean =>
    crashes.some(({ fromMs, toMs }) => atMs >= fromMs && atMs < toMs + TAKEOVER_MS);

  const result = { turnsBesideFlood: 0, maxOvertaking: 0 };
  for (const [id, startedMs] of ledger.acknowledged.sagas) {
    if (tenantOf(id) === FLOOD) continue;
    const calledMs = providerCalls.find((call) => call.id === id)?.atMs ?? startedMs;
    const isWaiting = (atMs: number): boolean => atMs > startedMs && atMs < calledMs;
    if (rollbacksMs.some(isWaiting)) continue;

    const before = providerCalls.filter(({ atMs }) => isWaiting(atMs) && !awaitsTakeover(atMs));
    const ofFlood = before.filter((call) => tenantOf(call.id) === FLOOD).length;
    const overtaking = ofFlood - (before.length - ofFlood);
    if (overtaking > MAX_OVERTAKING) {
      const when = `from ${startedMs} to ${calledMs} ms`;
      throw violation('fairness', `${id} waited for ${ofFlood} calls of the flood, ${when}`);
    }
    if (ofFlood > 0) result.turnsBesideFlood += 1;
    result.maxOvertaking = Math.max(result.maxOvertaking, overtaking);
  }
  return result;
}
