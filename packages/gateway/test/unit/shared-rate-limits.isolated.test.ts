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

it.each([2, 3])('among %i gateways, repeated partitions do not renew a limit', async (count) => {
  const network = new MemoryNetwork();
  const others = othersThanOwner(count);
  const owner = names(count).find((name) => !others.includes(name))!;
  const limiters = [owner, ...others].map((name) => {
    const transport = network.join(name);
    const limits = new Limits(transport, { isActivePassive: false });
    onTestFinished(() => limits.close().then(() => transport.close()));
    return limiterOf(limits, count);
  });
  await vi.advanceTimersByTimeAsync(3_000);

  const allowedByOwner = [];
  for (let round = 0; round < 3; round += 1) {
    for (const name of others) network.cut(owner, name);
    const elsewhere = limiters[1]!.decide('ada');
    allowedByOwner.push(await allowedBy(limiters.slice(0, 1)));
    expect((await elsewhere).allowed).toBe(true);
    for (const name of others) network.heal(owner, name);
    await vi.advanceTimersByTimeAsync(5_000);
  }
  expect(allowedByOwner).toEqual([20, 0, 0]);
});
