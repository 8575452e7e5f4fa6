/** Chooses the spans that a new shard receives and a drained shard gives away. */
import { decodeEnvelope } from '../envelope.ts';
import { compare, contains, EMPTY, intersect, type Span } from '../keys.ts';
import { type Move, rangesOf } from '../map.ts';
import type { Attempt } from './attempt.ts';

/** With fewer records per slot than this, the data says little about a hashed store's future. */
const MIN_RECORDS_PER_SLOT = 2;

/** A record, weighed in bytes, or a slot, which weighs 1. */
type Unit = readonly [start: Uint8Array, weight: number];
type Units = (shard: string, span: Span) => AsyncIterable<Unit[]> | Iterable<Unit[]>;

/** Takes from the largest shards until `id` has the mean size, rounding down. */
export async function planFill(attempt: Attempt, id: string): Promise<Move[]> {
  const { sizes, units } = await weigh(attempt, id);
  const mean = sum(sizes.values()) / sizes.size;
  const size = sizes.get(id)!;
  // A repeated call leaves a shard alone that has about its share.
  if (size >= 0.9 * mean) return [];
  sizes.delete(id);
  const top = -level(
    [...sizes.values()].map((each) => -each),
    mean - size,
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

/** Gives all of `id` to the smallest active shards. */
export async function planDrain(attempt: Attempt, id: string): Promise<Move[]> {
  if (spansOf(attempt, id).length === 0) return [];
  const { sizes, units } = await weigh(attempt, id);
  const size = sizes.get(id)!;
  sizes.delete(id);
  const floor = level([...sizes.values()], size);
  const takers = [...sizes]
    .sort((a, b) => a[1] - b[1])
    .filter(([, each], i) => i === 0 || each < floor);
  const moves: Move[] = [];
  let start: Uint8Array | undefined;
  let quota = 0;
  for (const [i, [to, each]] of takers.entries()) {
    quota += floor - each;
    const cut =
      i + 1 < takers.length ? await cutAfter(attempt, units, id, start, quota) : undefined;
    moves.push(...spansOf(attempt, id, start, cut?.end).map((span) => ({ ...span, to })));
    if (!cut?.end) break;
    start = cut.end;
    quota -= cut.weight;
  }
  return moves;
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

/** The sizes of the active shards and of `id`. Cost: one scan of the store. */
async function weigh(
  attempt: Attempt,
  id: string,
): Promise<{ sizes: Map<string, number>; units: Units }> {
  const { layout } = attempt.router;
  const measure = async (units: Units) => {
    const sizes = new Map<string, number>();
    let count = 0;
    for (const shard of attempt.map.shards) {
      if (shard.state !== 'active' && shard.id !== id) continue;
      let size = 0;
      for (const span of spansOf(attempt, shard.id)) {
        for await (const page of units(shard.id, span)) {
          count += page.length;
          for (const [, weight] of page) size += weight;
        }
      }
      sizes.set(shard.id, size);
    }
    return { sizes, units, count };
  };
  const byBytes = await measure(async function* (shard, span) {
    for await (const page of attempt.pages(shard, span)) {
      // Without the envelope, so that a record weighs the same before and after a move.
      yield page.map(({ key, value }): Unit => [key, key.length + valueBytes(value)]);
    }
  });
  if (layout.by === 'range' || byBytes.count >= MIN_RECORDS_PER_SLOT * layout.slots) return byBytes;
  const slots = Array.from(
    { length: layout.slots },
    (_, i): Unit => [layout.slotSpan(i, i).start, 1],
  );
  return measure((_, span) => [slots.filter(([start]) => contains(span, start))]);
}

/** The last partition boundary up to which a shard's data from `start` weighs at most `quota`. */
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
