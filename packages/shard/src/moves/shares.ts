/**
 * Chooses the spans that a new shard receives and a drained shard gives away. Other shards
 * take part only if they answer, so a dead shard blocks no change that can do without it.
 */
import type { Kv, KvHealth } from '@ds/kv';
import { headroomOf, roomOf } from '../backpressure.ts';
import { hasCode, Refusal } from '../errors.ts';
import { decodeEnvelope } from '../format/envelope.ts';
import { compare, contains, EMPTY, intersect, type Span } from '../format/keys.ts';
import { type Move, rangesOf } from '../format/map.ts';
import { hasLossyFailover, lossyTarget } from '../shards.ts';
import { type Attempt, isTimeout } from './attempt.ts';

/**
 * With fewer records per slot than this, the current data says little about how a hashed store will
 * grow. Its shards are then balanced by their number of slots, and not by bytes.
 */
const MIN_RECORDS_PER_SLOT = 2;

/**
 * The estimated disk space that one byte of moved data takes on the target, including envelopes and
 * the storage engine's own overhead.
 */
const MOVE_OVERHEAD = 1.2;
const UNUSABLE = [
  'KV_UNAVAILABLE',
  'KV_UNSUPPORTED',
  'KV_CLOSED',
  'KV_FAILED',
  'SHARD_FOREIGN',
  'SHARD_UNKNOWN',
];

/** A record, weighed in bytes, or a slot, which weighs 1. */
type Unit = readonly [start: Uint8Array, weight: number];
type Units = (shard: string, span: Span) => AsyncIterable<Unit[]> | Iterable<Unit[]>;

/** Takes from the largest shards until `id` has the mean size, rounding down. */
export async function planFill(attempt: Attempt, id: string): Promise<Move[]> {
  const { healths } = await survey(attempt, id, () => {});
  const { sizes, units } = await weigh(attempt, [...healths.keys()]);
  const mean = sum(sizes.values()) / sizes.size;
  const size = sizes.get(id)!;
  // A repeated call leaves a shard alone that has about its share.
  if (size >= 0.9 * mean) return [];
  sizes.delete(id);
  const top = -level(
    [...sizes.values()].map((each) => -each),
    Math.min(mean - size, Math.max(0, roomOf(healths.get(id)!))),
  );
  const moves: Move[] = [];
  let quota = 0;
  for (const [donor, each] of sizes) {
    if (each <= top) continue;
    quota += each - top;
    const { end, weight } = await cutAfter(attempt, units, donor, undefined, quota);
    moves.push(...spansOf(attempt, donor, undefined, end).map((span) => ({ ...span, to: id })));
    quota -= weight;
  }
  return moves;
}

/**
 * Plans the moves that empty shard `id`. Its data goes to the smallest active shards, as far as
 * their free space allows.
 */
export async function planDrain(
  attempt: Attempt,
  id: string,
  acceptDataLoss: boolean | undefined,
): Promise<Move[]> {
  if (spansOf(attempt, id).length === 0) return [];
  const { healths, failure } = await survey(attempt, id, async (other, kv, signal) => {
    if (acceptDataLoss || !(await hasLossyFailover(kv, signal))) return;
    throw lossyTarget(`shard '${other}'`);
  });
  if (healths.size === 1) throw failure;
  const { sizes, units } = await weigh(attempt, [...healths.keys()]);
  const size = sizes.get(id)!;
  sizes.delete(id);
  const within = (limitOf: (health: KvHealth) => number) => [
    ...shareOut(sizes, size, (to) => Math.max(0, limitOf(healths.get(to)!)) / MOVE_OVERHEAD),
  ];
  // No shard should end up low on space, unless that is the only way.
  let takers = within(roomOf);
  if (takers.length === 0) takers = within(headroomOf);
  if (takers.length === 0) {
    throw new Refusal({
      kind: 'disk-full',
      message: `shard '${id}' has ${size} bytes, more than the other shards have room for`,
      remedy: 'add a shard, or delete data',
    });
  }
  const moves: Move[] = [];
  let start: Uint8Array | undefined;
  let quota = 0;
  for (const [i, [to, share]] of takers.entries()) {
    quota += share;
    const cut =
      i + 1 < takers.length ? await cutAfter(attempt, units, id, start, quota) : undefined;
    moves.push(...spansOf(attempt, id, start, cut?.end).map((span) => ({ ...span, to })));
    if (!cut?.end) break;
    start = cut.end;
    quota -= cut.weight;
  }
  return moves;
}

/** The first `bytes` of a shard, rounded down to a partition. */
export async function planShed(
  attempt: Attempt,
  from: string,
  to: string,
  bytes: number,
): Promise<Move[]> {
  const { end, weight } = await cutAfter(attempt, recordsOf(attempt), from, undefined, bytes);
  return weight === 0 ? [] : spansOf(attempt, from, undefined, end).map((s) => ({ ...s, to }));
}

/**
 * Divides `amount` among shards so that their `sizes` become as even as possible, and no shard gets
 * more than its limit. Returns each shard's share, or an empty map if the amount does not fit.
 */
function shareOut(
  sizes: ReadonlyMap<string, number>,
  amount: number,
  limitOf: (id: string) => number,
): Map<string, number> {
  const open = [...sizes].sort((a, b) => a[1] - b[1]);
  const filled: [string, number][] = [];
  for (let left = amount; open.length > 0;) {
    const floor = level(
      open.map(([, size]) => size),
      left,
    );
    const at = open.findIndex(([id, size]) => floor - size > limitOf(id));
    if (at < 0) {
      const takers = open.filter(([, size], i) => i === 0 || size < floor);
      return new Map([...filled, ...takers.map(([id, size]) => [id, floor - size] as const)]);
    }
    const [id] = open.splice(at, 1)[0]!;
    left -= limitOf(id);
    if (limitOf(id) > 0) filled.push([id, limitOf(id)]);
  }
  return new Map();
}

/** The health of `id`, and of each other active shard that answers and passes `check`. */
async function survey(
  attempt: Attempt,
  id: string,
  check: (other: string, kv: Kv, signal: AbortSignal) => Promise<void> | void,
): Promise<{ healths: Map<string, KvHealth>; failure: unknown }> {
  const { router } = attempt;
  const ids = attempt.map.shards
    .filter((s) => s.state === 'active' || s.id === id)
    .map((s) => s.id);
  const inspect = (each: string) =>
    attempt.call(async (signal) => {
      const shard = await router.shard(each);
      await router.monitor.audit(shard, signal);
      if (each !== id) await check(each, shard.kv, signal);
      return router.monitor.measure(shard);
    });
  const healths = new Map<string, KvHealth>();
  let failure: unknown;
  for (const [i, result] of (await Promise.allSettled(ids.map(inspect))).entries()) {
    if (result.status === 'fulfilled') {
      healths.set(ids[i]!, result.value);
      continue;
    }
    failure = result.reason;
    if (ids[i] === id || !(isTimeout(failure) || hasCode(failure, ...UNUSABLE))) throw failure;
  }
  return { healths, failure };
}

/** The level that `amount` reaches when it is added to the smallest of `sizes` first. */
export function level(sizes: readonly number[], amount: number): number {
  const sorted = sizes.toSorted((a, b) => a - b);
  let total = amount;
  for (const [i, size] of sorted.entries()) {
    total += size;
    if (total / (i + 1) <= (sorted[i + 1] ?? Number.POSITIVE_INFINITY)) return total / (i + 1);
  }
  return 0;
}

/** The sizes of some shards. Cost: one scan of each. */
async function weigh(
  attempt: Attempt,
  ids: readonly string[],
): Promise<{ sizes: Map<string, number>; units: Units }> {
  const { layout } = attempt.router;
  const measure = async (units: Units) => {
    const sizes = new Map<string, number>();
    let count = 0;
    for (const id of ids) {
      let size = 0;
      for (const span of spansOf(attempt, id)) {
        for await (const page of units(id, span)) {
          count += page.length;
          for (const [, weight] of page) size += weight;
        }
      }
      sizes.set(id, size);
    }
    return { sizes, units, count };
  };
  const byBytes = await measure(recordsOf(attempt));
  if (layout.by === 'range' || byBytes.count >= MIN_RECORDS_PER_SLOT * layout.slots) return byBytes;
  const slots = Array.from(
    { length: layout.slots },
    (_, i): Unit => [layout.slotSpan(i, i).start, 1],
  );
  return measure((_, span) => [slots.filter(([start]) => contains(span, start))]);
}

function recordsOf(attempt: Attempt): Units {
  return async function* (shard, span) {
    for await (const page of attempt.pages(shard, span)) {
      // Without the envelope, so that a record weighs the same before and after a move.
      yield page.map(({ key, value }): Unit => [key, key.length + valueBytes(value)]);
    }
  };
}

/**
 * Finds how much of a shard's data, from `start` on, fits into `quota`. Returns the last partition
 * boundary within the quota, and the weight up to it. `end` is absent if everything fits.
 */
async function cutAfter(
  attempt: Attempt,
  units: Units,
  shard: string,
  start: Uint8Array | undefined,
  quota: number,
): Promise<{ end?: Uint8Array; weight: number }> {
  let total = 0;
  for (const span of spansOf(attempt, shard, start)) {
    let cut = { end: span.start, weight: total };
    for await (const page of units(shard, span)) {
      for (const [key, weight] of page) {
        const end = attempt.router.layout.boundary(key);
        if (compare(end, cut.end) > 0) cut = { end, weight: total };
        total += weight;
        if (total > quota + 1e-6) return cut;
      }
    }
  }
  return { weight: total };
}

/** A shard's ranges, clipped to the keys from `start` up to `end`. */
function spansOf(
  attempt: Attempt,
  shard: string,
  start: Uint8Array = EMPTY,
  end?: Uint8Array,
): Span[] {
  return rangesOf(attempt.map).flatMap(
    (range) => (range.shard === shard && intersect(range, { start, end })) || [],
  );
}

function valueBytes(stored: Uint8Array): number {
  return decodeEnvelope(stored).value?.length ?? 0;
}

function sum(values: Iterable<number>): number {
  return [...values].reduce((a, b) => a + b, 0);
}
