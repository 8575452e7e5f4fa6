import { setImmediate } from 'node:timers/promises';
import { openPrimaryTransport } from '@ds/transport/internal/processes';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { nextQuotaMs } from '../../src/next-quota.ts';
import { type Answer, type Batch, openExchange, SERVICE } from '../../src/processes/messages.ts';
import { connectLimiter, serveLimiters, type WorkerLimiterOptions } from '../../src/processes.ts';
import { reserve } from '../../src/reservations.ts';
import { ALGORITHMS, checkHistory, checkLargeHistories } from '../conformance/histories.ts';
import { testLogins } from '../conformance/login-suite.ts';
import { type OutageRig, testBlocksInOutages, testOutages } from '../conformance/outage-suite.ts';
import { FakeCluster, promptly } from './fake-cluster.ts';

const DAY_MS = 86_400_000;
const POLICY = {
  name: 'api',
  limit: 3,
  per: 'day',
  timeoutMs: 60_000,
  whenUnavailable: 'local',
} as const;
const UNAVAILABLE = { code: 'RATELIMIT_UNAVAILABLE' };

/** Opens a limiter in a worker that has no connection yet. */
function connect(cluster: FakeCluster, options: Partial<WorkerLimiterOptions> = {}) {
  Reflect.deleteProperty(globalThis, Symbol.for('@ds/ratelimit/primary'));
  return cluster.inNewWorker(() => connectLimiter({ ...POLICY, ...options }));
}

async function start(options?: Partial<WorkerLimiterOptions>) {
  const cluster = new FakeCluster();
  const service = await cluster.inPrimary(serveLimiters);
  onTestFinished(() => service.close());
  const [one, other] = [await connect(cluster, options), await connect(cluster, options)];
  return { cluster, service, one, other };
}

it.each(ALGORITHMS)('%s follows the model as limits change', async (algorithm) => {
  const { cluster } = await start();
  const open = (policy: object) =>
    connect(cluster, { ...policy, name: 'plans', per: undefined as never });
  await checkHistory({ open }, algorithm, 1);
  await checkLargeHistories({ open }, algorithm, 1);
});

it('without a fallback, a call that the primary does not answer is rejected', async () => {
  const { cluster, one } = await start({ whenUnavailable: undefined as never, timeoutMs: 20 });
  cluster.stallPrimary();
  await expect(one.decide('ada')).rejects.toMatchObject(UNAVAILABLE);
});

/** A primary that answers a message only when the test says so. */
async function startSlow(options?: Partial<WorkerLimiterOptions>) {
  const cluster = new FakeCluster();
  const primary = await cluster.inPrimary(() => openPrimaryTransport('test', SERVICE));
  onTestFinished(() => primary.close());
  const held: (Batch & { answer(): void; refuse(): void })[] = [];
  const allowed: Answer = [true, 0, 0, 0, 0, 0, 0];
  openExchange(primary.transport, primary.clock).serve(async (_, batch) => {
    if (batch.calls.length === 0) return [];
    await new Promise<void>((answer, reject) =>
      held.push({ ...batch, answer, refuse: () => reject(new Error('refused')) }),
    );
    return batch.calls.map(() => allowed);
  });
  const limiter = await connect(cluster, { whenUnavailable: 'deny', ...options });
  const burst = (count: number) =>
    Array.from({ length: count }, () => limiter.decide('ada').catch(({ code }) => code));
  return { limiter, held, burst };
}

/** Lets all messages arrive. */
const delivered = () => promptly(new Promise(() => {})).catch(() => {});

it('workers share a limit if they have the same name and policy', async () => {
  const { cluster, one, other } = await start();
  const decisions = await promptly(Promise.all([one, one, other, other].map((l) => l.decide('a'))));
  expect(decisions.map(({ allowed }) => allowed)).toEqual([true, true, true, false]);
  expect(decisions.map(({ remaining }) => remaining)).toEqual([2, 1, 0, 0]);
  expect(decisions[0]!.retryAfterMs).toBe(0);
  expect(decisions[3]!.retryAfterMs).toBeCloseTo(DAY_MS / 3, -6);
  expect(nextQuotaMs(other, 'a', decisions[2]!)).toBeCloseTo(DAY_MS / 3, -6);
  expect((await promptly(one.decide('\ud800', 4))).retryAfterMs).toBe(Number.POSITIVE_INFINITY);
  expect(one.status()).toEqual({ problem: undefined, allowedAlone: 0 });
  for (const apart of [{ name: 'other' }, { algorithm: 'sliding-log' }] as const) {
    expect((await promptly((await connect(cluster, apart)).decide('a'))).allowed).toBe(true);
  }
});

it("each of a worker's calls takes effect for the others", async () => {
  const { one, other } = await start();
  const leftAfter = async (call: Promise<unknown>) => {
    await promptly(call);
    return (await promptly(other.peek('ada', 0))).remaining;
  };
  expect(await leftAfter(one.peek('ada'))).toBe(3);
  expect(await leftAfter(one.penalize('ada', 2))).toBe(1);
  expect(await leftAfter(one.refund('ada'))).toBe(2);
  expect(await leftAfter(one.block('ada', Number.MAX_VALUE))).toBe(0);
  expect(await leftAfter(one.reset('ada'))).toBe(3);
});

it('an invalid call is rejected alone, and sends no other to the fallback', async () => {
  const { one } = await start();
  const key = 7 as never;
  const invalid = [one.decide(key), one.refund(key), one.penalize(key), one.reset(key)];
  invalid.push(one.block(key, 1), one.block('ada', -1));
  const outcomes = await promptly(Promise.allSettled([one.decide('ada'), ...invalid]));
  expect(outcomes.filter(({ status }) => status === 'fulfilled')).toEqual([outcomes[0]]);
  expect(one.status().allowedAlone).toBe(0);
});

it("a worker's reservation puts off a block until it is released", async () => {
  const { one, other } = await start({ blockMs: 30 * DAY_MS });
  const isBlocked = async () => (await promptly(other.decide('ada'))).retryAfterMs > DAY_MS;
  const { release } = await promptly(Promise.resolve(reserve(one, 'ada', 3)));
  expect(await promptly(Promise.resolve(reserve(one, 'ada', 1)))).not.toHaveProperty('release');
  expect(await isBlocked()).toBe(false);
  await promptly(Promise.resolve(release!()));
  expect(await isBlocked()).toBe(true);
});

it('without a primary, a worker enforces the limit alone, and its updates fail', async () => {
  const { service, one } = await start();
  await service.close();
  await delivered();
  const isAllowed = async (cost: number) => (await promptly(one.decide('ada', cost))).allowed;
  expect([await isAllowed(3), await isAllowed(1)]).toEqual([true, false]);
  await expect(promptly(one.refund('ada'))).rejects.toMatchObject(UNAVAILABLE);
  await expect(promptly(one.block('bob', 1))).rejects.toMatchObject(UNAVAILABLE);
  expect(await isAllowed(1)).toBe(true);
  expect(one.status()).toEqual({ problem: expect.any(String), allowedAlone: 4 });
});

it('the primary keeps at most 1,000 limiters, and evicts none', async () => {
  const { one } = await start();
  await promptly(one.decide('ada', 3));
  const open = (name: string) => connectLimiter({ ...POLICY, name });
  await Promise.all(Array.from({ length: 999 }, (_, nth) => open(`${nth}`)));
  await expect(open('last')).rejects.toThrow('more than 1000');
  expect((await promptly(one.decide('ada'))).allowed).toBe(false);
});

it('a burst has 8 messages of 256 calls in flight, and a refusal fails only its own', async () => {
  const { held, burst } = await startSlow();
  const calls = burst(8 * 256 + 1);
  await delivered();
  expect(held.map(({ calls }) => calls.length)).toEqual(Array(8).fill(256));
  held.shift()!.refuse();
  await delivered();
  for (const { answer } of held) answer();
  const outcomes = await promptly(Promise.all(calls));
  expect(outcomes.filter(({ allowed }) => !allowed)).toEqual(Array(256).fill(UNAVAILABLE.code));
});

it('the calls that wait behind a message time out with it', async () => {
  const { held, burst } = await startSlow({ timeoutMs: 20 });
  expect(new Set(await Promise.all(burst(8 * 256 + 1)))).toEqual(new Set([UNAVAILABLE.code]));
  await delivered();
  expect(held.filter(({ calls }) => calls.length === 1)).toEqual([]);
});

it('a full send queue is no outage, and admits nothing beyond the limit', async () => {
  await start();
  // They share the connection of the last worker, whose queue holds 4 of these 6 MB.
  const limiters = await Promise.all([1, 2, 3].map(() => connectLimiter(POLICY)));
  const key = 'k'.repeat(1_000);
  const calls = limiters.flatMap((each) => Array.from({ length: 8 * 256 }, () => each.decide(key)));
  expect((await Promise.all(calls)).filter(({ allowed }) => allowed)).toHaveLength(POLICY.limit);
});

it('a worker keeps the blocks that it knows of when the primary is gone', async () => {
  const { service, one, other } = await start();
  await one.block('ada', DAY_MS);
  await other.decide('ada');
  await service.close();
  await delivered();
  const decisions = await Promise.all([one.decide('ada'), other.decide('ada'), one.decide('bob')]);
  expect(decisions.map(({ allowed }) => allowed)).toEqual([false, false, true]);
});

describe('with a primary that stalls', () => {
  async function open(policy: Omit<WorkerLimiterOptions, 'name'>): Promise<OutageRig> {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const { cluster, one } = await start({ ...policy, timeoutMs: 2_000 });
    return {
      limiter: one,
      stall: () => cluster.stallPrimary(),
      resume: () => cluster.resumePrimary(),
      pass: (ms) => vi.advanceTimersByTime(ms),
      async run(call) {
        let isSettled = false;
        void Promise.allSettled([call]).then(() => (isSettled = true));
        for (; !isSettled; await setImmediate()) vi.advanceTimersByTime(50);
        return call;
      },
    };
  }

  testLogins(open);
  testOutages(open);
  testBlocksInOutages(open);
});
