/**
 * The balancing policy, as a pure function. In order of priority it evens out load, evens out size,
 * and merges cold neighbours.
 *
 * It cannot oscillate on constant input: a move lowers the sum of squares of the shards' weights, a
 * move by size never overloads its target, splits occur only while the shards are uneven, and merges
 * only while they are even. Against noise, each activity starts at one threshold and stops at another.
 */
import {
  argument,
  arrayOf,
  checkOptions,
  type Fields,
  flag,
  number,
  object,
  oneOf,
  validator,
} from '@ds/internal';
import { compare } from '../format/keys.ts';

/** The load or size of one key, or of all keys from this one up to the key of the next sample. */
export interface Sample {
  /** A key in the form of the bounds in `map()`. */
  readonly key: Uint8Array;
  /** Bytes or requests per second. */
  readonly weight: number;
}

/** The sampled request rates that {@link nextStep} balances. */
export interface Loads {
  /** Requests per second, in key order. */
  readonly samples: readonly Sample[];
  /** The period that the samples cover. */
  readonly observedMs: number;
}

/** A half-open interval of keys. */
interface Span {
  /** The first key; empty for the first range. */
  readonly start: Uint8Array;
  /** The first key after the interval; absent for the last range. */
  readonly end?: Uint8Array | undefined;
  /** The shard that holds it. */
  readonly shard: string;
}

/** The part of `map()` that the policy reads. */
export interface BalancedMap {
  /** The shards. `roomBytes` is the most that one can receive. */
  readonly shards: readonly {
    readonly id: string;
    readonly state: string;
    /** The bytes that the shard can receive. @default unlimited */
    readonly roomBytes?: number | undefined;
  }[];
  /** The ranges, in ascending order. */
  readonly ranges: readonly Span[];
}

/** What a step is for: even load, even size, or joining cold neighbours. */
export type Goal = 'load' | 'size' | 'merge';

/** One action of the balancer. Keys have the form of the bounds in `map()`. */
export type Step = {
  /** The goal that the step pursues. */
  readonly goal: Goal;
  /** Why it is taken, in words. */
  readonly reason: string;
} & (
  | {
      /** Whether a boundary is added or removed. */
      readonly type: 'split' | 'merge';
      /** The boundary. */
      readonly at: Uint8Array;
      /** The shard that holds it. */
      readonly shard: string;
    }
  | ({
      readonly type: 'move';
      /** The target of the move. */
      readonly to: string;
    } & Span)
);

/**
 * The balancer's thresholds. They compare each shard's load or size with its fair share. That is
 * the mean over the active shards, or the weight of the heaviest single key if that is more.
 */
export interface Policy {
  /** Balancing starts when a shard exceeds the fair share by this factor. @default 1.25 */
  readonly startRatio?: number | undefined;
  /** It stops when no shard exceeds it by this factor. At most `startRatio`. @default 1.1 */
  readonly stopRatio?: number | undefined;
  /** A shard with less load is never overloaded. @default 50 */
  readonly minRequestsPerSecond?: number | undefined;
  /** A shard with less data is never too large. @default 64 MiB */
  readonly minBytes?: number | undefined;
  /**
   * Whether to merge cold neighbours. `false` keeps the boundaries of `splitAt` and `split()`.
   *
   * @default true
   */
  readonly merge?: boolean | undefined;
}

/** Options of {@link nextStep}. */
export interface StepOptions extends Policy {
  /**
   * The goals of the steps that this run of the balancer has already taken. Work on these goals
   * continues down to `stopRatio`, while another goal starts only at `startRatio`.
   */
  readonly started?: readonly Goal[] | undefined;
}

export const POLICY: Fields<Policy> = {
  startRatio: /* @__PURE__ */ number(1.01),
  stopRatio: /* @__PURE__ */ number(1.01),
  minRequestsPerSecond: /* @__PURE__ */ number(0),
  minBytes: /* @__PURE__ */ number(0),
  merge: flag,
};

/** Load is averaged over this period, and ranges are merged only after all of it. */
export const WINDOW_MS = 300_000;
/** The shortest observation that justifies a move by load. */
const MIN_OBSERVED_MS = 120_000;
/**
 * Two adjacent ranges are cold, and may be merged, if their load is below this share of the mean
 * shard load, or below one request per second.
 */
const COLD_SHARE = 0.02;

const SHARDS = /* @__PURE__ */ arrayOf(
  /* @__PURE__ */ validator('{ id, state }', (value) => {
    const { id, state, roomBytes = 0 } = (value ?? {}) as BalancedMap['shards'][number];
    const isRoom = typeof roomBytes === 'number' && !Number.isNaN(roomBytes);
    return isRoom && typeof id === 'string' && (state === 'active' || state === 'draining');
  }),
);
const RANGES = /* @__PURE__ */ arrayOf(
  /* @__PURE__ */ validator('{ start, shard }', (value) => {
    const { start, shard } = (value ?? {}) as Span;
    return start instanceof Uint8Array && typeof shard === 'string';
  }),
);

interface Measured extends Span {
  readonly load: readonly Sample[];
  readonly size: readonly Sample[];
}

/**
 * The balancing policy as a pure function, for simulations and custom loops. Returns the next step,
 * or `undefined` if there is nothing to do.
 *
 * @param sizes bytes, in key order
 */
export function nextStep(
  map: BalancedMap,
  sizes: readonly Sample[],
  loads: Loads,
  options?: StepOptions,
): Step | undefined {
  argument('nextStep: map.shards', map?.shards, SHARDS);
  argument('nextStep: map.ranges', map.ranges, RANGES);
  argument('nextStep: loads.observedMs', loads?.observedMs, number(0));
  const { started = [], ...policy } = checkOptions<StepOptions>('nextStep', options, {
    ...POLICY,
    started: arrayOf(oneOf<Goal>('load', 'size', 'merge')),
  });
  const { startRatio, stopRatio, minRequestsPerSecond, minBytes, merge } = withDefaults(policy);
  const ids = map.shards.filter(({ state }) => state === 'active').map(({ id }) => id);
  const load = byRange('loads.samples', map.ranges, loads.samples);
  const size = byRange('sizes', map.ranges, sizes);
  const ranges = map.ranges.map((range, i) => ({ ...range, load: load[i]!, size: size[i]! }));
  if (ids.length === 0) return undefined;
  const [byLoad, bySize] = [weigh('load', ids, ranges), weigh('size', ids, ranges)];
  const exceeds = ({ goal, top, shards, fair }: Weights, ratio: number): boolean =>
    shards.get(top)! > Math.max(goal === 'load' ? minRequestsPerSecond : minBytes, fair * ratio);
  // Merges end a run. Otherwise a range could be split and merged in turns.
  const needsStep = (weights: Weights): boolean =>
    exceeds(
      weights,
      started.includes(weights.goal) && !started.includes('merge') ? stopRatio : startRatio,
    );

  const rooms = new Map(
    map.shards.map(({ id, roomBytes = Number.POSITIVE_INFINITY }) => [id, roomBytes]),
  );
  const loadLimit = Math.max(minRequestsPerSecond, byLoad.fair * stopRatio);
  const staysCool = (range: Measured, to: string): boolean =>
    range.load.length === 0 || byLoad.shards.get(to)! + sum(range.load) <= loadLimit;
  return (
    (loads.observedMs >= MIN_OBSERVED_MS && needsStep(byLoad)
      ? relieve(byLoad, ranges, rooms, stopRatio, () => true)
      : undefined) ??
    (needsStep(bySize) ? relieve(bySize, ranges, rooms, stopRatio, staysCool) : undefined) ??
    (merge &&
    loads.observedMs >= WINDOW_MS &&
    !exceeds(bySize, startRatio) &&
    !exceeds(byLoad, startRatio)
      ? mergeCold(ranges, Math.max(1, byLoad.mean * COLD_SHARE) * (started.length > 0 ? 2 : 1))
      : undefined)
  );
}

export function withDefaults(policy: Policy): { [Name in keyof Policy]-?: Policy[Name] & {} } {
  const { startRatio = 1.25, stopRatio = Math.min(1.1, startRatio), merge = true } = policy;
  const { minRequestsPerSecond = 50, minBytes = 64 * 2 ** 20 } = policy;
  if (stopRatio > startRatio) {
    throw new RangeError(`stopRatio must be at most startRatio (${startRatio}), got ${stopRatio}`);
  }
  return { startRatio, stopRatio, minRequestsPerSecond, minBytes, merge };
}

/** The map after a step, for a dry run. */
export function applyStep({ shards, ranges }: BalancedMap, step: Step): BalancedMap {
  const key = step.type === 'move' ? step.start : step.at;
  const i = ranges.findLastIndex(({ start }) => compare(start, key) <= 0);
  const [next, range] = [[...ranges], ranges[i]!];
  if (step.type === 'move') {
    // The mover coalesces the range with its neighbours on the target.
    const [first, last] = [i - 1, i + 1].map((j) => (ranges[j]?.shard === step.to ? j : i)) as [
      number,
      number,
    ];
    next.splice(first, last - first + 1, {
      start: ranges[first]!.start,
      end: ranges[last]!.end,
      shard: step.to,
    });
  } else if (step.type === 'split')
    next.splice(i, 1, { ...range, end: key }, { ...range, start: key });
  else next.splice(i - 1, 2, { ...range, start: ranges[i - 1]!.start });
  return { shards, ranges: next };
}

export function sum(samples: readonly Sample[]): number {
  return samples.reduce((total, { weight }) => total + weight, 0);
}

/** Groups samples by range, and adds up those of one key. */
export function byRange(
  name: string,
  ranges: readonly Span[],
  samples: readonly Sample[],
): Sample[][] {
  argument(`nextStep: ${name}`, samples, arrayOf(object('a sample')));
  const groups = ranges.map((): Sample[] => []);
  let i = 0;
  for (const [place, { key, weight }] of samples.entries()) {
    if (!(key instanceof Uint8Array && Number.isFinite(weight) && weight > 0)) {
      throw new TypeError(
        `nextStep: ${name}[${place}] must have a Uint8Array key and a positive weight`,
      );
    }
    const order = place === 0 ? 1 : compare(key, samples[place - 1]!.key);
    if (order < 0) throw new RangeError(`nextStep: ${name}[${place}] is out of order; sort by key`);
    while (i + 1 < ranges.length && compare(ranges[i + 1]!.start, key) <= 0) i += 1;
    groups[i]?.push({ key, weight: weight + (order === 0 ? groups[i]!.pop()!.weight : 0) });
  }
  return groups;
}

interface Weights {
  readonly goal: 'load' | 'size';
  readonly shards: ReadonlyMap<string, number>;
  /** The heaviest shard. */
  readonly top: string;
  readonly mean: number;
  /** A lower bound for the heaviest shard: the mean, or the heaviest indivisible key. */
  readonly fair: number;
}

function weigh(
  goal: Weights['goal'],
  ids: readonly string[],
  ranges: readonly Measured[],
): Weights {
  const shards = new Map(ids.map((id) => [id, 0]));
  let [total, heaviest] = [0, 0];
  for (const { shard, [goal]: samples } of ranges) {
    if (!shards.has(shard)) continue;
    shards.set(shard, shards.get(shard)! + sum(samples));
    total += sum(samples);
    for (const { weight } of samples) heaviest = Math.max(heaviest, weight);
  }
  const top = ids.reduce((a, b) => (shards.get(b)! > shards.get(a)! ? b : a));
  return {
    goal,
    shards,
    top,
    mean: total / ids.length,
    fair: Math.max(total / ids.length, heaviest),
  };
}

/** Moves a range from the heaviest shard to the lightest that has room, or splits one so that a part will fit. */
function relieve(
  { goal, shards, top, fair }: Weights,
  ranges: readonly Measured[],
  rooms: ReadonlyMap<string, number>,
  stopRatio: number,
  isAllowed: (range: Measured, to: string) => boolean,
): Step | undefined {
  const targets = [...shards].filter(([id, weight]) => rooms.get(id)! > 0 && weight < fair);
  if (targets.length === 0) return undefined;
  const [to, low] = targets.reduce((a, b) => (b[1] < a[1] ? b : a));
  const allows = (range: Measured, id: string): boolean =>
    sum(range.size) <= rooms.get(id)! && isAllowed(range, id);
  const high = shards.get(top)!;
  const wanted = Math.min(high - fair, fair - low);
  const most = wanted + (fair * (stopRatio - 1)) / 2;
  const own = ranges
    .filter((range) => range.shard === top && range[goal].length > 0)
    .map((range) => ({ range, weight: sum(range[goal]) }))
    .sort((a, b) => b.weight - a.weight);
  const show = goal === 'load' ? showLoad : showSize;
  const problem = `shard ${top} has ${show(high)}, ${(high / fair).toFixed(2)} times the fair share`;

  const fitting = own.find(({ range, weight }) => weight <= most && allows(range, to));
  // A split costs no copy, so it is preferred to a move that achieves little.
  const divisible =
    fitting && fitting.weight >= wanted / 3
      ? undefined
      : own.find(
          ({ range, weight }) =>
            range[goal].length > 1 && weight > Math.max(fitting?.weight ?? 0, wanted / 8),
        );
  if (divisible) {
    const { range, weight } = divisible;
    const reason = `${problem}; split its range of ${show(weight)} at the median, so that a part can move`;
    return { type: 'split', at: median(range[goal]), shard: top, goal, reason };
  }
  // A heavy key overshoots, but may still lower the maximum.
  const chosen =
    fitting ??
    own.findLast(({ range, weight }) => (low + weight) * stopRatio < high && allows(range, to));
  if (!chosen) return undefined;
  const { start, end } = chosen.range;
  const reason = `${problem}; move a range of ${show(chosen.weight)} to shard ${to}, which has ${show(low)}`;
  return { type: 'move', start, end, shard: top, to, goal, reason };
}

/** The key, never the first, that divides the weight most evenly. */
function median(samples: readonly Sample[]): Uint8Array {
  const half = sum(samples) / 2;
  let [i, before] = [1, samples[0]!.weight];
  while (i + 1 < samples.length && before + samples[i]!.weight / 2 < half) {
    before += samples[i++]!.weight;
  }
  return samples[i]!.key;
}

/** Only neighbours on one shard are merged, so a merge copies nothing and shifts no load. */
function mergeCold(ranges: readonly Measured[], coldBelow: number): Step | undefined {
  for (const [i, { start, shard, load }] of ranges.entries()) {
    const left = ranges[i - 1];
    if (left?.shard !== shard) continue;
    const both = sum(left.load) + sum(load);
    if (both >= coldBelow) continue;
    const reason = `two adjacent ranges of shard ${shard} had only ${showLoad(both)} over ${WINDOW_MS / 60_000} minutes`;
    return { type: 'merge', at: start, shard, goal: 'merge', reason };
  }
  return undefined;
}

const showLoad = (rate: number): string => `${rate.toFixed(rate < 10 ? 1 : 0)} requests/s`;
const showSize = (bytes: number): string =>
  bytes < 2 ** 20 ? `${Math.round(bytes)} bytes` : `${(bytes / 2 ** 20).toFixed(1)} MiB`;
