import { ManualClock } from '@ds/clock/memory';
import { openKv, scan } from '@ds/kv';
import { seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import {
  applyStep,
  type BalancedMap,
  byRange,
  nextStep,
  type Sample,
  type Step,
  type StepOptions,
  sum,
  WINDOW_MS,
} from '../../src/balancer/policy.ts';
import { LoadSampler } from '../../src/balancer/sampler.ts';
import { SizeHistogram } from '../../src/balancer/sizes.ts';

const key = (i: number): Uint8Array => Uint8Array.of(i >> 8, i & 0xff);
const samplesOf = (weights: readonly number[]): Sample[] =>
  weights.map((weight, i) => ({ key: key(i), weight })).filter(({ weight }) => weight > 0);
const flat = (length: number, weight: number): number[] => Array(length).fill(weight);
const seeded = (seed: number) => () => {
  seed = (Math.imul(seed, 1_664_525) + 1_013_904_223) >>> 0;
  return seed / 2 ** 32;
};

function mapOf(ids: string, ...ranges: [start: number, shard: string][]): BalancedMap {
  return {
    shards: [...ids].map((id) => ({ id, state: 'active' })),
    ranges: ranges.map(([start, shard], i) => ({
      start: key(start),
      end: ranges[i + 1] && key(ranges[i + 1]![0]),
      shard,
    })),
  };
}

function settle(map: BalancedMap, sizes: Sample[], samples: Sample[], options?: StepOptions) {
  const steps: Step[] = [];
  for (;;) {
    const started = steps.map(({ goal }) => goal);
    const step = nextStep(map, sizes, { samples, observedMs: WINDOW_MS }, { ...options, started });
    if (!step) return { map, steps };
    if (steps.push(step) > 500) throw new Error(`the balancer does not settle: ${step.reason}`);
    map = applyStep(map, step);
  }
}

function busiest({ shards, ranges }: BalancedMap, samples: Sample[]): number {
  const groups = byRange('samples', ranges, samples);
  return Math.max(
    ...shards.map(({ id }) => sum(groups.filter((_, i) => ranges[i]!.shard === id).flat())),
  );
}

describe('nextStep', () => {
  const halves = mapOf('ab', [0, 'a'], [100, 'b']);
  const skewed = (ratio: number) => samplesOf([...flat(100, ratio), ...flat(100, 2 - ratio)]);

  it('splits at the median of the load, not of the keys', () => {
    const { steps } = settle(
      mapOf('ab', [0, 'a']),
      [],
      samplesOf([...flat(10, 90), ...flat(90, 10)]),
    );
    expect(steps).toMatchObject([
      { type: 'split', at: key(10) },
      { type: 'move', shard: 'a', to: 'b' },
    ]);
    expect(steps[1]!.reason).toBe(
      'shard a has 1800 requests/s, 2.00 times the fair share; move a range of 900 requests/s to shard b, which has 0.0 requests/s',
    );
  });

  it('starts above startRatio and continues to stopRatio', () => {
    expect(settle(halves, [], skewed(1.2)).steps).toEqual([]);
    expect(busiest(settle(halves, [], skewed(1.3)).map, skewed(1.3))).toBeLessThanOrEqual(110);
  });

  it('ignores light load, brief load and a single hot key', () => {
    expect(settle(halves, [], samplesOf(flat(40, 1))).steps).toEqual([]);
    expect(nextStep(halves, [], { samples: skewed(1.9), observedMs: 60_000 })).toBeUndefined();
    expect(settle(halves, [], samplesOf([1_000])).steps).toEqual([]);
  });

  it('never moves to a draining shard', () => {
    const map = { ...halves, shards: [halves.shards[0]!, { id: 'b', state: 'draining' }] };
    expect(settle(map, [], skewed(1.9)).steps).toEqual([]);
  });

  it('merges only cold neighbours of one shard, unless told not to', () => {
    const map = mapOf('ab', [0, 'a'], [1, 'a'], [2, 'a'], [3, 'b']);
    const load = samplesOf([100, 0, 0, 100]);
    expect(settle(map, [], load).steps).toMatchObject([{ type: 'merge', at: key(2) }]);
    expect(settle(map, [], load, { merge: false }).steps).toEqual([]);
  });

  it('settles on random loads and sizes, and is then idle', () => {
    for (let seed = 1; seed <= 60; seed += 1) {
      const random = seeded(seed * 7_919);
      const ids = 'abcdefg'.slice(0, 2 + (seed % 6));
      const load = samplesOf(
        flat(120, 0).map(() => (random() < 0.4 ? 0 : 20 / (random() + 0.005))),
      );
      const sizes = samplesOf(flat(120, 0).map(() => 2 ** (22 + 5 * random())));
      const { map } = settle(mapOf(ids, [0, 'a'], [30, 'b'], [40, 'a']), sizes, load);
      const fair = Math.max(sum(load) / ids.length, ...load.map(({ weight }) => weight));
      expect(busiest(map, load) / fair, `seed ${seed}`).toBeLessThan(1.3);
      expect(settle(map, sizes, load).steps, `seed ${seed}`).toEqual([]);
    }
  });

  it('rejects invalid input', () => {
    const step = (samples: Sample[], options?: StepOptions) => () =>
      nextStep(halves, [], { samples, observedMs: 0 }, options);
    expect(step(skewed(1).reverse())).toThrow(/out of order/);
    expect(step([{ key: key(0), weight: Number.NaN }])).toThrow(TypeError);
    expect(step([], { stopRatio: 2 })).toThrow(/at most startRatio/);
  });
});

it('the size histogram is bounded and keeps the total', () => {
  const histogram = new SizeHistogram();
  for (let i = 0; i < 20_000; i += 1) histogram.add({ key: key(i), weight: 100 });
  expect(histogram.samples.length).toBeLessThanOrEqual(4_096);
  expect(sum(histogram.samples)).toBe(2_000_000);
});

it('samplers add up their rates in bounded reports, which expire', async () => {
  const [clock, store] = [new ManualClock(), await openKv({ store: new MemoryStore() })];
  const { signal } = new AbortController();
  const errors: unknown[] = [];
  const [a, b, reader] = [1, 2, 3].map(
    (seed) =>
      new LoadSampler({
        store: () => store,
        storeId: 's',
        clock,
        signal,
        random: seeded(seed),
        onError: (e) => errors.push(e),
      }),
  ) as [LoadSampler, LoadSampler, LoadSampler];
  const [first, second] = [key(0), key(1)];
  for (let minute = 0; minute < 14; minute += 1) {
    for (let i = 0; i < 30_000; i += 1) a.record(first);
    for (let i = 0; i < 600; i += 1) b.record(second);
    clock.advance(60_000);
    await b.loads(signal);
  }
  await a.loads(signal);
  const { samples, observedMs } = await reader.loads(signal);
  const rate = (i: number) => sum(samples.filter((sample) => sample.key[1] === i));
  expect(observedMs).toBe(WINDOW_MS);
  expect(rate(0) / 500).toBeCloseTo(1, 1);
  expect(rate(1) / 10).toBeCloseTo(1, 0);
  expect(samples.length).toBeLessThan(5 * (2_048 + 100));
  let reports = 0;
  for await (const _ of scan(store)) reports += 1;
  expect(reports).toBe(20);
  expect(errors).toEqual([]);
});

it('a sampler whose clock is a day ahead deletes no reports, and its own expire', async () => {
  const store = await openKv({ store: new MemoryStore() });
  const clock = new ManualClock({ wallMs: 1.8e12 });
  let stepMs = 0;
  const samplerOn = (now: () => number) =>
    new LoadSampler({
      store: () => store,
      storeId: 's',
      random: seededRandom(stepMs++, 'sampler'),
      clock: {
        now,
        monotonic: () => clock.monotonic(),
        setTimer: (ms, fire) => clock.setTimer(ms, fire),
      },
      signal: new AbortController().signal,
      onError: (error) => expect.fail(String(error)),
    });
  const [right, wrong] = [samplerOn(() => clock.now()), samplerOn(() => clock.now() + stepMs)];
  const { signal } = new AbortController();
  const run = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute += 1) {
      for (const each of [right, wrong])
        for (let i = 0; i < 64; i += 1) each.record(Uint8Array.of(1));
      await clock.advance(60_000);
      for (const each of [right, wrong]) await each.loads(signal);
    }
  };
  stepMs = 86_400_000;
  await run(4);
  expect((await right.loads(signal)).observedMs).toBe(240_000);
  expect((await wrong.loads(signal)).observedMs).toBeLessThanOrEqual(240_000);
  expect((await store.range()).entries.length).toBeGreaterThanOrEqual(7);
  stepMs = 0;
  await run(14);
  expect((await store.range()).entries.length).toBeLessThanOrEqual(22);
});
