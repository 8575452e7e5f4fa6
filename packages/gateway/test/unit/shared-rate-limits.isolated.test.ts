/** A plan's limit while the gateway that owns a caller's bucket is unreachable. */
import { systemClock } from '@ds/clock';
import { HashRing } from '@ds/hashring';
import type { AsyncLimiter } from '@ds/ratelimit';
import { MemoryNetwork } from '@ds/transport/memory';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Limits } from '../../src/peers/shared-rate-limits.ts';
import type { Plan, Settings } from '../../src/settings/settings.ts';

const DAILY: Plan = { limit: 20, per: 'day' };
const names = (count: number): string[] => Array.from({ length: count }, (_, nth) => `g${nth}`);

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  return () => void vi.useRealTimers();
});

/** Lets time pass without running the limiters' periodic timers for all of it. */
function skip(durationMs: number): void {
  const monotonic = vi.spyOn(systemClock, 'monotonic');
  monotonic.mockImplementation(() => performance.now() + durationMs);
  onTestFinished(() => monotonic.mockRestore());
}

function settingsOf(count: number, plan: Plan): Settings {
  const gateways = Object.fromEntries(names(count).map((name) => [name, { listen: ':0' }]));
  return { gateways, routes: {}, plans: { plan } };
}

/** A gateway that reaches no other. */
function isolated(name: string, isActivePassive = false): Limits {
  const transport = new MemoryNetwork().join(name);
  const limits = new Limits(transport, { isActivePassive });
  onTestFinished(() => limits.close().then(() => transport.close()));
  return limits;
}

function othersThanOwner(count: number): string[] {
  const owner = new HashRing({ epoch: 1, nodes: names(count) }).ownerOf('ada');
  return names(count).filter((name) => name !== owner?.node);
}

async function allowedBy(limiters: readonly AsyncLimiter[]): Promise<number> {
  const calls = limiters.flatMap((limiter) => names(30).map(() => limiter.decide('ada')));
  await vi.advanceTimersByTimeAsync(5_000);
  return (await Promise.all(calls)).filter(({ allowed }) => allowed).length;
}

function limiterOf(limits: Limits, count: number, plan = DAILY): AsyncLimiter {
  const limiter = limits.configure(settingsOf(count, plan)).get('plan')!;
  void limits.join();
  return limiter;
}

it.each([
  { count: 2, plan: DAILY, burst: 20, perDay: 20 },
  { count: 11, plan: DAILY, burst: 20, perDay: 20 },
  { count: 4, plan: DAILY, burst: 18, perDay: 18 },
  { count: 3, plan: { ...DAILY, burst: 4 }, burst: 4, perDay: 4 },
  // Each gateway's bucket holds at least one token, and takes four days to refill it.
  { count: 5, plan: { ...DAILY, limit: 1 }, burst: 4, perDay: 0 },
])(
  'gateways that cannot reach the owner allow one limit together: $count with $plan',
  async ({ count, plan, burst, perDay }) => {
    const limiters = othersThanOwner(count).map((name) => limiterOf(isolated(name), count, plan));
    expect(await allowedBy(limiters)).toBe(burst);
    skip(86_400_000);
    expect(await allowedBy(limiters)).toBe(perDay);
  },
);

it('the active gateway of an election allows the whole limit', async () => {
  const limiter = limiterOf(isolated(othersThanOwner(5)[0]!, true), 5);
  expect(await allowedBy([limiter])).toBe(20);
});

it('the share follows the number of gateways in the settings', async () => {
  const limits = isolated('joining');
  expect(await allowedBy([limiterOf(limits, 3)])).toBe(10);
  expect(await allowedBy([limiterOf(limits, 5)])).toBe(5);
});

/** Gateways on one network, after 'ada' has used 15 of her 20 requests. The first is her owner. */
async function connected(count: number) {
  const network = new MemoryNetwork();
  const others = othersThanOwner(count);
  const ids = [names(count).find((name) => !others.includes(name))!, ...others];
  const limiters = ids.map((id) => {
    const transport = network.join(id);
    const limits = new Limits(transport, { isActivePassive: false });
    onTestFinished(() => limits.close().then(() => transport.close()));
    return limiterOf(limits, count);
  });
  await vi.advanceTimersByTimeAsync(3_000);
  const decision = limiters[0]!.decide('ada', 15);
  await vi.advanceTimersByTimeAsync(3_000);
  expect((await decision).allowed).toBe(true);
  const across = (side: number, action: 'cut' | 'heal'): void => {
    for (const a of ids.slice(0, side)) for (const b of ids.slice(side)) network[action](a, b);
  };
  return { across, limiters };
}

it.each([2, 3, 5])('of %i gateways, the others continue the count of a lost one', async (count) => {
  const { across, limiters } = await connected(count);
  across(1, 'cut');
  expect(await allowedBy(limiters.slice(1))).toBe(5);

  across(1, 'heal');
  await vi.advanceTimersByTimeAsync(3_000);
  expect(await allowedBy(limiters)).toBe(0);
});

it('a minority of the gateways takes no bucket over, and allows only its share', async () => {
  const { across, limiters } = await connected(5);
  across(3, 'cut');
  expect(await allowedBy(limiters.slice(3))).toBe(10);
});
