/**
 * Generated histories of changing limits, refunds, penalties and blocks, compared with a model. Every
 * back end runs them.
 *
 * The period is at least a day, and time passes in half periods. The real time that passes on a server
 * as well is then too short to change a result.
 */
import assert from 'node:assert/strict';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import type { CallOptions, Decision } from '../../src/index.ts';

export const ALGORITHMS = [
  'token-bucket',
  'sliding-window',
  'fixed-window',
  'sliding-log',
] as const;
export type AlgorithmName = (typeof ALGORITHMS)[number];

const DAY_MS = 86_400_000;
const LIMITS = [3, 3, 5, 8, 12];

/** The size of a history's numbers. */
interface Scale {
  readonly periodMs: number;
  /** Multiplies every cost, and the limit of every call. */
  readonly calls: number;
  /** Multiplies the limits with which the limiters are opened, and so decides their ticks. */
  readonly own: number;
}

const SMALL: Scale = { periodMs: DAY_MS, calls: 1, own: 1 };

/** Takes the highest limit, over two periods, close to the bound. Each factor rounds differently. */
function largeFactor(periodMs: number, seed: number): number {
  const largest = Math.floor(2 ** 62 / (2 * periodMs) / Math.max(...LIMITS));
  return largest - drawInteger(seededRandom(seed, 'factor'), 0, 1_000);
}

type Maybe<T> = T | Promise<T>;
interface Subject {
  decide(key: string, cost?: number | CallOptions): Maybe<Decision>;
  refund(key: string, cost?: number | CallOptions): Maybe<void>;
  penalize(key: string, cost?: number | CallOptions): Maybe<void>;
  peek?(key: string, cost?: number | CallOptions): Maybe<Decision>;
  block?(key: string, durationMs: number): Maybe<void>;
  reset?(key: string): Maybe<void>;
}

export interface BackEnd {
  /** Opens a limiter of one name, as another process would. */
  open(options: { limit: number; windowMs: number; algorithm: AlgorithmName }): Maybe<Subject>;
  /** False if every limiter has counts of its own. */
  readonly isShared?: boolean;
  /** Lets time pass for the counts. Without it, no time passes. */
  advance?(ms: number): Maybe<unknown>;
  /** Whether only `advance` lets time pass, so that even a large bucket gains no token by itself. */
  readonly hasManualTime?: boolean;
  /** Completes a call, and whatever it has set off. */
  run?<T>(call: Maybe<T>): Promise<T>;
}

/** The usage of one key under one period, in requests. Times are in periods. */
class Usage {
  readonly #algorithm: AlgorithmName;
  #at = 0;
  #pace = 0;
  #start = 0;
  #count = 0;
  #before = 0;
  /** The time of each request. */
  #log: number[] = [];

  constructor(algorithm: AlgorithmName) {
    this.#algorithm = algorithm;
  }

  usedAt(now: number): number {
    const [elapsed, age] = [now - this.#at, now - this.#start];
    this.#at = now;
    switch (this.#algorithm) {
      case 'token-bucket':
        return (this.#count = Math.max(0, this.#count - elapsed * this.#pace));
      case 'sliding-log':
        return (this.#log = this.#log.filter((time) => now - time < 1)).length;
      case 'fixed-window':
        if (age >= 1 || this.#count === 0) [this.#start, this.#count] = [now, 0];
        return this.#count;
      case 'sliding-window':
        if (age >= 1) [this.#before, this.#count] = [age < 2 ? this.#count : 0, 0];
        if (age >= 1) this.#start += 1;
        if (this.#count + this.#before === 0) this.#start = now;
        return this.#count + this.#before * (this.#start + 1 - now);
    }
  }

  /** A negative cost is a refund. */
  add(cost: number, limit: number, isAllowedCall: boolean): void {
    if (this.#count === 0 || (isAllowedCall && cost > 0)) this.#pace = limit;
    this.#before = Math.max(0, this.#before + Math.min(0, this.#count + cost));
    this.#count = Math.max(0, this.#count + cost);
    this.#log = [...this.#log, ...Array(Math.max(0, cost)).fill(this.#at)];
    this.#log.length = Math.max(0, this.#log.length + Math.min(0, cost));
  }
}

/** Like {@link checkHistory}, with limits of up to 1.78 billion a month. A sliding log has none. */
export async function checkLargeHistories(
  backEnd: BackEnd,
  algorithm: AlgorithmName,
  seed: number,
  steps = 60,
): Promise<void> {
  if (algorithm === 'sliding-log') return;
  for (const [days, opensLarge] of [
    [15, false],
    [7, true],
  ] as const) {
    const periodMs = days * DAY_MS;
    const calls = largeFactor(periodMs, seed);
    const scale = { periodMs, calls, own: opensLarge ? calls : 1 };
    await checkHistory(backEnd, algorithm, seed, steps, scale);
  }
}

/** @throws at the first result that differs from the model's */
export async function checkHistory(
  backEnd: BackEnd,
  algorithm: AlgorithmName,
  seed: number,
  steps = 120,
  scale: Scale = SMALL,
): Promise<void> {
  const { isShared = true, run = async (call) => call } = backEnd;
  const random = seededRandom(seed, 'history');

  // Two deploys with different limits share their counts. A third limiter shares only their blocks.
  const policies = isShared
    ? [
        [5, 1],
        [8, 1],
        [4, 2],
      ]
    : [[5, 1]];
  const limiters: {
    limiter: Awaited<ReturnType<typeof backEnd.open>>;
    own: number;
    periods: number;
  }[] = [];
  for (const [own, periods] of policies as [number, number][]) {
    const policy = { limit: own * scale.own, windowMs: periods * scale.periodMs, algorithm };
    limiters.push({ limiter: await run(backEnd.open(policy)), own, periods });
  }

  const usages = new Map<string, Usage>();
  const blockedUntil = new Map<string, number>();
  const outcomes = new Set<boolean>();
  let now = 0;
  for (let step = 0; step < steps; step += 1) {
    if (backEnd.advance && random() < 0.1) {
      now += 0.5;
      await backEnd.advance(scale.periodMs / 2);
    }
    const { limiter, own, periods } = drawOne(random, limiters);
    const key = `${drawOne(random, ['ada', 'bob'])} ${seed} ${scale.periodMs}`;
    const cost = drawInteger(random, 1, 3);
    const limit = random() < 0.3 ? own : drawOne(random, LIMITS);
    const isOwn = limit * scale.calls === own * scale.own;
    const scaled = { limit: limit * scale.calls, cost: cost * scale.calls };
    const call = isOwn ? scaled.cost : scaled;
    const operation = drawOne(random, [
      ...Array(7).fill('decide'),
      'refund',
      'refund',
      'penalize',
      'block',
      'reset',
    ]);
    const where = `${algorithm}, seed ${seed}, step ${step}: ${operation} of ${scaled.cost} under ${scaled.limit}`;

    const usage = usages.get(`${periods} ${key}`) ?? new Usage(algorithm);
    usages.set(`${periods} ${key}`, usage);
    const room = limit - usage.usedAt(now / periods);
    const isBlocked = (blockedUntil.get(key) ?? 0) > now;
    const allowed = !isBlocked && cost <= room;
    if (limiter.peek) {
      const seen = await run(limiter.peek(key, call));
      const remaining = isBlocked ? 0 : Math.max(0, Math.floor(room * scale.calls));
      const unit = backEnd.hasManualTime ? 1 : scale.calls;
      assert.deepEqual(
        [seen.allowed, Math.floor(seen.remaining / unit)],
        [allowed, Math.floor(remaining / unit)],
        `before ${where}`,
      );
    }

    if (operation === 'decide') {
      assert.equal((await run(limiter.decide(key, call))).allowed, allowed, where);
      if (allowed) usage.add(cost, limit, true);
      outcomes.add(allowed);
    } else if (operation === 'refund' || operation === 'penalize') {
      // Rounding may leave a full bucket a millionth of a token short. A real clock's next tick repays
      // that. If time stands still, a penalty would refill at the former pace.
      const isFull = algorithm === 'token-bucket' && room === limit;
      if (isFull && scale !== SMALL && backEnd.hasManualTime) await run(limiter.refund(key));
      await run(limiter[operation as 'refund'](key, call));
      usage.add(operation === 'refund' ? -cost : cost, limit, false);
    } else if (operation === 'block' && limiter.block) {
      const duration = cost / 2 - 0.25;
      await run(limiter.block(key, duration * scale.periodMs));
      blockedUntil.set(key, now + duration);
    } else if (operation === 'reset' && limiter.reset) {
      await run(limiter.reset(key));
      usages.delete(`${periods} ${key}`);
      blockedUntil.delete(key);
    }
  }
  assert.equal(outcomes.size, 2, 'the history must have allowed and denied calls');

  // Alternating limits never admit more than the larger.
  let admitted = 0;
  for (let nth = 0; nth < 24; nth += 1) {
    const { limiter } = limiters[nth % 3 === 0 && isShared ? 1 : 0]!;
    const call = { limit: (nth % 2 === 0 ? 4 : 9) * scale.calls, cost: scale.calls };
    const decision = await run(limiter.decide(`cy ${seed}`, call));
    if (decision.allowed) admitted += 1;
  }
  assert.equal(admitted, 9, `${algorithm}: limits of 4 and 9 by turns`);
}
