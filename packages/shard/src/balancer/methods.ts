/** `balance` and `startBalancer`: gather loads and sizes, and carry out the steps of the policy. */
import { sleep } from '@ds/clock';
import {
  signal as abortSignal,
  callable,
  checkOptions,
  eitherSignal,
  type Fields,
  flag,
  integer,
  invokeSafely,
  number,
} from '@ds/internal';
import { scan } from '@ds/kv';
import { roomOf } from '../backpressure.ts';
import { loadFailed, stepTaken } from '../diagnostics.ts';
import { decodeEnvelope } from '../format/envelope.ts';
import { compare } from '../format/keys.ts';
import { rangesOf, type ShardEntry } from '../format/map.ts';
import { type MoveOptions, moverOf } from '../moves/mover.ts';
import type { Router } from '../routing/router.ts';
import {
  applyStep,
  type BalancedMap,
  byRange,
  nextStep,
  POLICY,
  type Policy,
  type Sample,
  type Step,
  sum,
  withDefaults,
} from './policy.ts';
import { LoadSampler } from './sampler.ts';
import { SizeHistogram } from './sizes.ts';
import { nextShed, type Shed, type Space, type Spaces } from './space.ts';

interface RunOptions extends Policy {
  /** Whether to even out sizes. Measuring them reads every record. @default true */
  readonly bySize?: boolean | undefined;
  /** How long measured sizes are reused. @default one hour */
  readonly sizeMaxAgeMs?: number | undefined;
  /** The most steps of one run. @default 256 */
  readonly maxSteps?: number | undefined;
  /** Permits moves to shards whose failover can lose writes. @default false */
  readonly acceptDataLoss?: boolean | undefined;
}

/** Options of {@link BalancerMethods.balance}. */
export interface BalanceOptions extends RunOptions {
  /**
   * Returns the steps without taking them. A store with a fixed map cannot move data, so it allows
   * only a dry run, whose result still names the hot keys.
   *
   * @default false
   */
  readonly dryRun?: boolean | undefined;
  /** Aborts the run. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of {@link BalancerMethods.startBalancer}. */
export interface BalancerOptions extends RunOptions {
  /** The pause before each run. @default 60000 */
  readonly intervalMs?: number | undefined;
  /** Receives the result of each run. */
  readonly onBalance?: ((result: BalanceResult) => unknown) | undefined;
  /**
   * Receives the error of a failed run. The next run finishes an interrupted move.
   *
   * @default logs a warning
   */
  readonly onError?: ((error: unknown) => unknown) | undefined;
}

/** A key whose load no split can divide. */
export interface HotKey {
  /** The key; with `partitionKey` by range, the partition key. */
  readonly key: Uint8Array;
  /** The shard that serves it. */
  readonly shard: string;
  /** Its estimated load, over all routers. */
  readonly requestsPerSecond: number;
  /** Its part of all requests, from 0 to 1. */
  readonly share: number;
}

/** The result of {@link BalancerMethods.balance}. */
export interface BalanceResult {
  /** The steps taken, or planned in a dry run. */
  readonly steps: Step[];
  /**
   * Up to ten keys that get so many requests that no split can spread their load, hottest first.
   * Each has at least a quarter of the mean shard load, and at least a quarter of
   * `minRequestsPerSecond`.
   */
  readonly hotKeys: HotKey[];
  /** The estimated load and size of each shard after the steps. */
  readonly shards: { id: string; requestsPerSecond: number; bytes: number }[];
  /** The period that the loads cover: whole minutes, at most five. */
  readonly observedMs: number;
}

/** A running background balancer. */
export interface Balancer {
  /** Aborts the current run, and resolves when it has ended. */
  stop(): Promise<void>;
}

/**
 * The methods of a sharded store that [balance](../../docs/balancing.md) it. Each step taken is
 * published on the diagnostics channel `ds:shard:balance` as `{ name, step }`, and a failure to
 * store a load report on `ds:shard:load-error` as `{ name, error }`.
 */
export interface BalancerMethods {
  /**
   * Splits, moves and merges ranges until load and size are even, and no shard is low on space.
   *
   * @example
   * ```ts
   * const { steps } = await shop.balance({ dryRun: true });
   * for (const step of steps) console.log(step.reason);
   * ```
   */
  balance(options?: BalanceOptions): Promise<BalanceResult>;
  /**
   * Calls `balance` periodically, until it is stopped or the store closes. Run one per store:
   * several cannot damage data, but may move more than necessary.
   */
  startBalancer(options?: BalancerOptions): Balancer;
}

const RUN: Fields<RunOptions> = {
  ...POLICY,
  bySize: flag,
  acceptDataLoss: flag,
  sizeMaxAgeMs: /* @__PURE__ */ number(0),
  maxSteps: /* @__PURE__ */ integer(1),
};
const HOT_SHARE = 0.25;
const MAX_HOT_KEYS = 10;

export function balancerMethods(router: Router): BalancerMethods {
  const { clock, layout } = router;
  const mover = moverOf(router);
  const { name, storeId } = router.map;
  const sampler = new LoadSampler({
    store: () => router.mapKv,
    storeId,
    clock,
    signal: router.signal,
    random: router.options.random,
    onError: (error) => loadFailed.publish({ name, error }),
  });
  router.onRequest = (placed) => sampler.record(placed);
  let measured: { readonly atMs: number; readonly samples: Sample[] } | undefined;

  const inOrder = (samples: readonly Sample[]): Sample[] =>
    samples.toSorted((a, b) => compare(a.key, b.key));
  /** Attributes each sample to its partition, which no step may divide. */
  const byPartition = (samples: readonly Sample[]): Sample[] =>
    inOrder(samples.map(({ key, weight }) => ({ key: layout.boundary(key), weight })));

  /** A copy of a boundary, as `map()` shows it. */
  const bound = (placed: Uint8Array): Uint8Array =>
    (layout.by === 'range' || placed[0] === 0 ? layout.userKey(placed) : placed).slice();

  /**
   * Measures the free space of each active shard that answers. A shard is marked as no target for
   * moves if it has a fault, or if its failover can lose writes and the caller has not accepted
   * that.
   */
  async function measureSpace(acceptDataLoss: boolean | undefined): Promise<Map<string, Space>> {
    const spaces = new Map<string, Space>();
    const measure = async ({ id, state }: ShardEntry): Promise<void> => {
      const shard = await router.shard(id);
      const health = await router.monitor.measure(shard);
      const isLossy = shard.kv.guarantees.lossyFailover || health.lossyFailover;
      const isTarget = !shard.state.fault && (acceptDataLoss || !isLossy);
      if (state === 'active') spaces.set(id, { health, isTarget: Boolean(isTarget) });
    };
    await Promise.allSettled(router.map.shards.map(measure));
    return spaces;
  }

  async function currentMap(signal: AbortSignal, spaces?: Spaces): Promise<BalancedMap> {
    const map = await router.refresh(signal);
    const shards = map.shards.map((entry) => {
      const space = spaces?.get(entry.id);
      return { ...entry, roomBytes: space?.isTarget ? roomOf(space.health) : 0 };
    });
    return { shards, ranges: rangesOf(map) };
  }

  /** Makes a move by load or size, and gives it up if another shard runs low on space. */
  async function move(
    step: Step & { type: 'move' },
    options: MoveOptions,
    stuck: ReadonlySet<string>,
  ): Promise<void> {
    const interrupt = new AbortController();
    const check = async (): Promise<void> => {
      const shed = nextShed(
        await measureSpace(options.acceptDataLoss),
        router.options.pieceBytes,
        stuck,
      );
      if (shed && shed.from !== step.shard) interrupt.abort();
    };
    const signal = eitherSignal(options.signal, interrupt.signal);
    await mover
      .move(step, step.to, { ...options, signal, onProgress: () => void check() })
      .catch((error) => {
        if (!interrupt.signal.aborted || error !== interrupt.signal.reason) throw error;
      });
  }

  /** Moves data off a shard that is low on space. */
  async function relieve({ from, to, bytes, reason }: Shed, options: MoveOptions): Promise<Step[]> {
    const moves = await mover.shed(from, to, bytes, options);
    return moves.map(({ start, end }) => ({
      type: 'move',
      goal: 'size',
      shard: from,
      to,
      reason,
      start: bound(start),
      end: end && bound(end),
    }));
  }

  /** Reads the shards without fences: a concurrent move only makes the estimate less exact. */
  async function measureSizes(maxAgeMs: number, signal: AbortSignal): Promise<Sample[]> {
    if (measured && clock.monotonic() - measured.atMs < maxAgeMs) return measured.samples;
    const histogram = new SizeHistogram();
    for (const { start, end, shard } of (await currentMap(signal)).ranges) {
      const { kv } = await router.shard(shard);
      for await (const { key, value } of scan(kv, { gte: start, lt: end }, { signal })) {
        // Without the envelope, so that a record weighs the same before and after a move.
        histogram.add({ key, weight: key.length + (decodeEnvelope(value).value?.length ?? 0) });
      }
    }
    measured = { atMs: clock.monotonic(), samples: byPartition(histogram.samples) };
    return measured.samples;
  }

  function hotKeysOf(map: BalancedMap, samples: readonly Sample[], least: number): HotKey[] {
    const total = sum(samples);
    const threshold = HOT_SHARE * Math.max(total / map.shards.length, least);
    return byRange('loads', map.ranges, samples)
      .flatMap((keys, i) =>
        keys
          .filter(({ weight }) => weight >= threshold)
          .map(({ key, weight }) => ({
            key: layout.userKey(key),
            shard: map.ranges[i]!.shard,
            requestsPerSecond: weight,
            share: weight / total,
          })),
      )
      .sort((a, b) => b.share - a.share)
      .slice(0, MAX_HOT_KEYS);
  }

  async function balance(options?: BalanceOptions): Promise<BalanceResult> {
    const {
      dryRun,
      bySize = true,
      sizeMaxAgeMs = 3_600_000,
      maxSteps = 256,
      acceptDataLoss,
      signal: given,
      ...rest
    } = checkOptions<BalanceOptions>('balance', options, {
      ...RUN,
      dryRun: flag,
      signal: abortSignal,
    });
    const policy = withDefaults(rest);
    const signal = eitherSignal(given, router.signal);
    signal.throwIfAborted();
    if (!dryRun) await mover.idle({ signal });
    const steps: Step[] = [];
    const moveOptions = { signal, acceptDataLoss };
    let spaces: Spaces = await measureSpace(acceptDataLoss);
    /** Shards that are low on space, but have nothing small enough to give away. */
    const stuck = new Set<string>();
    /**
     * Moves data off the shards that are low on space. Resolves to false if a move did not increase
     * its source's free space. The remaining work is then left to the balancer's next run.
     */
    const makeSpace = async (): Promise<boolean> => {
      while (!dryRun && steps.length < maxSteps) {
        const shed = nextShed(spaces, router.options.pieceBytes, stuck);
        if (!shed) break;
        const taken = await relieve(shed, moveOptions);
        for (const step of taken) stepTaken.publish({ name, step });
        steps.push(...taken);
        const freeBytes = (): number => spaces.get(shed.from)?.health.freeBytes ?? 0;
        const before = freeBytes();
        spaces = await measureSpace(acceptDataLoss);
        if (taken.length === 0) stuck.add(shed.from);
        // Writers have taken the space, or the engine reclaims it later.
        else if (freeBytes() <= before) return false;
      }
      return true;
    };
    let hasSpace = await makeSpace();
    const sizes = bySize ? await measureSizes(sizeMaxAgeMs, signal) : [];
    const { samples, observedMs } = await sampler.loads(signal);
    const loads = { samples: byPartition(samples), observedMs };
    let map = await currentMap(signal, spaces);
    while (hasSpace && steps.length < maxSteps) {
      const started = steps.map(({ goal }) => goal);
      const step = nextStep(map, sizes, loads, { ...policy, started });
      if (!step) break;
      steps.push(
        step.type === 'move'
          ? { ...step, start: bound(step.start), end: step.end && bound(step.end) }
          : { ...step, at: bound(step.at) },
      );
      if (dryRun) {
        map = applyStep(map, step);
        // Lets requests through between steps, which take a few milliseconds each.
        await sleep(clock, 0, signal);
        continue;
      }
      if (step.type === 'move') await move(step, moveOptions, stuck);
      else await mover[step.type](step.at, { signal });
      stepTaken.publish({ name, step: steps.at(-1) });
      spaces = await measureSpace(acceptDataLoss);
      hasSpace = await makeSpace();
      map = await currentMap(signal, spaces);
    }
    const [load, size] = [
      byRange('loads', map.ranges, loads.samples),
      byRange('sizes', map.ranges, sizes),
    ];
    const shards = map.shards.map(({ id }) => {
      const own = (groups: Sample[][]): number =>
        sum(groups.filter((_, i) => map.ranges[i]!.shard === id).flat());
      return { id, requestsPerSecond: own(load), bytes: own(size) };
    });
    // By hash, the boundary of a partition is its slot, which names no key.
    const named = layout.by === 'hash' ? inOrder(samples) : loads.samples;
    return {
      steps,
      hotKeys: hotKeysOf(map, named, policy.minRequestsPerSecond),
      shards,
      observedMs,
    };
  }

  function startBalancer(options?: BalancerOptions): Balancer {
    const {
      intervalMs = 60_000,
      onBalance = () => {},
      onError = (error) => console.warn(`@ds/shard: balancing ${name} failed:`, error),
      ...run
    } = checkOptions<BalancerOptions>('startBalancer', options, {
      ...RUN,
      intervalMs: number(1),
      onBalance: callable,
      onError: callable,
    });
    withDefaults(run);
    router.signal.throwIfAborted();
    const stopping = new AbortController();
    const signal = eitherSignal(stopping.signal, router.signal);
    let pause = new AbortController();
    const wake = (): void => pause.abort();
    router.backpressure.balancers.add(wake);
    const ended = (async () => {
      while (!signal.aborted) {
        try {
          pause = new AbortController();
          // Throttled writers end the pause early.
          await sleep(clock, intervalMs, eitherSignal(signal, pause.signal)).catch(() =>
            signal.throwIfAborted(),
          );
          invokeSafely('@ds/shard: onBalance', onBalance, await balance({ ...run, signal }));
        } catch (error) {
          if (!signal.aborted) invokeSafely('@ds/shard: onError', onError, error);
        }
      }
      router.backpressure.balancers.delete(wake);
    })();
    return {
      stop() {
        stopping.abort();
        return ended;
      },
    };
  }

  return { balance, startBalancer };
}
