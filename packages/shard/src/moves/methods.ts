/** The public methods that change the map. They validate, and translate keys to placement keys. */
import {
  argument,
  arrayOf,
  callable,
  checkOptions,
  type Fields,
  flag,
  integer,
  signal,
  text,
  validator,
} from '@ds/internal';
import type { Input } from '@ds/kv';
import { compareEnds, type Span, toBytes } from '../format/keys.ts';
import type { Layout } from '../format/layout.ts';
import { anyInput, anyKv, shardId } from '../options.ts';
import type { Router } from '../routing/router.ts';
import { type AddShardOptions, type MoveOptions, moverOf, type PlanOptions } from './mover.ts';
import { recover } from './replace.ts';

/**
 * What to move. With range partitioning it is a range of keys, in which an absent bound is open.
 * With hash partitioning it is the first and last slot.
 */
export type MoveSpan =
  | {
      /** The first key to move. */
      readonly gte?: Input | undefined;
      /** The first key after those to move. */
      readonly lt?: Input | undefined;
    }
  | {
      /** The first and last slot to move, inclusive. */
      readonly slots: readonly [first: number, last: number];
    };

/**
 * Where to split or merge ranges: a key or, with hash partitioning, the start of a slot. A key is
 * rounded down to the start of its partition.
 */
export type Boundary =
  | Input
  | {
      /** The first slot of the upper range. */
      readonly slot: number;
    };

/**
 * The methods of a sharded store that [move data](../../docs/moves.md). Each is idempotent, so
 * repeat it after a failure. One plan runs at a time: other calls, and changes of the index list,
 * wait for it.
 *
 * They publish on these diagnostics channels:
 *
 * - `ds:shard:move`: an operation, whose message is `{ facts, causes, observe }`, for each attempt
 *   to move a piece. Its facts are `{ name, from, to }`, and on success
 *   `{ bytes, records, frozenMs }`.
 * - `ds:shard:piece`: `{ name, from, to, bytes, records, frozenMs }` for each piece moved.
 * - `ds:shard:takeover`: `{ name, epoch }` when a router tries to take over another's plan.
 * - `ds:shard:move-failed`: `{ name, error }` for each failed attempt.
 */
export interface MoveMethods {
  /**
   * Moves keys to a shard, in pieces, while they are served. The moved range merges with adjacent
   * ranges of its target.
   *
   * @example
   * ```ts
   * await byRange.move({ gte: 'm' }, 'b');
   * await byHash.move({ slots: [0, 15] }, 'b');
   * ```
   */
  move(span: MoveSpan, to: string, options?: MoveOptions): Promise<void>;
  /** Starts a new range in the same shard. Copies nothing. */
  split(at: Boundary, options?: PlanOptions): Promise<void>;
  /**
   * Joins the two ranges that meet at `at`. If they are on different shards, the upper range first
   * moves to the shard of the lower one.
   */
  merge(at: Boundary, options?: MoveOptions): Promise<void>;
  /**
   * Puts shards that were restored from a backup back into service. It then takes over any
   * unfinished change of the map, such as a move, and finishes it.
   *
   * @throws {ShardError} `SHARD_DATA_LOSS` if a shard has lost writes, unless `acceptDataLoss` is
   * set
   */
  recover(options?: MoveOptions): Promise<void>;
  /**
   * Registers an empty store as a shard, and moves its fair share of the data to it.
   *
   * The call scans the shards once to measure their bytes of keys and values, and leaves out those
   * that do not answer. It then moves data from the largest shards until the new one has the mean
   * size, rounded down to a whole partition. No data moves between the existing shards.
   *
   * A store that is sharded by hash and has fewer than two records per slot is divided by number of
   * slots instead. An empty store that is sharded by range has nothing to move, so use `move` or
   * the balancer later.
   */
  addShard(id: string, options?: AddShardOptions): Promise<void>;
  /**
   * Moves a shard's data to the smallest others that have room, and removes it from the map. If it
   * holds the map, call `moveMap` first. Shards that do not answer receive nothing.
   */
  drainShard(id: string, options?: MoveOptions): Promise<void>;
}

export const MOVE_OPTIONS: Fields<MoveOptions> = {
  signal,
  onProgress: callable,
  acceptDataLoss: flag,
};

export function moveMethods(router: Router): MoveMethods {
  const { layout } = router;
  const mover = moverOf(router);
  router.onStall = () => mover.recover();
  return {
    move: async (span, to, options) =>
      mover.move(
        placeSpan(layout, span),
        argument('move: the target', to, shardId),
        checkOptions('move', options, MOVE_OPTIONS),
      ),
    split: async (at, options) =>
      mover.split(place('split', layout, at), checkOptions('split', options, { signal })),
    merge: async (at, options) =>
      mover.merge(place('merge', layout, at), checkOptions('merge', options, MOVE_OPTIONS)),
    recover: async (options) => recover(router, checkOptions('recover', options, MOVE_OPTIONS)),
    addShard: async (id, options) =>
      mover.addShard(
        argument('addShard: the id', id, shardId),
        checkOptions('addShard', options, { ...MOVE_OPTIONS, kv: anyKv, address: text }),
      ),
    drainShard: async (id, options) =>
      mover.drainShard(
        argument('drainShard: the id', id, shardId),
        checkOptions('drainShard', options, MOVE_OPTIONS),
      ),
  };
}

function place(who: string, layout: Layout, at: Boundary): Uint8Array {
  if (layout.by === 'hash' && typeof at === 'object' && at && 'slot' in at) {
    const slot = argument(`${who}: slot`, at.slot, integer(0, layout.slots - 1));
    return layout.slotSpan(slot, slot).start;
  }
  return layout.place(toBytes(`${who}: the key`, argument(`${who}: the key`, at, anyInput)));
}

function placeSpan(layout: Layout, given: MoveSpan): Span {
  const bound = validator(
    'a string or Uint8Array',
    (v) => v === '' || v instanceof Uint8Array || anyInput.accepts(v),
  );
  const { gte, lt, slots } = checkOptions<{ gte?: Input; lt?: Input; slots?: readonly number[] }>(
    'move: the span',
    (given ?? null) as object,
    { gte: bound, lt: bound, slots: arrayOf(integer(0)) },
  );
  if (layout.by === 'hash' ? !slots || gte !== undefined || lt !== undefined : slots) {
    throw new TypeError('move: the span must be { gte, lt } by range, and { slots } by hash');
  }
  if (slots) {
    const [first, last] = slots as [number, number];
    if (slots.length === 2 && first <= last && last < layout.slots)
      return layout.slotSpan(first, last);
    throw new RangeError(
      `move: slots must be [first, last] from 0 to ${layout.slots - 1}, got [${slots}]`,
    );
  }
  const end = lt === undefined ? undefined : toBytes('move: lt', lt);
  const span = layout.spans(toBytes('move: gte', gte ?? ''), end)[0]!;
  if (compareEnds(span.start, span.end) >= 0) throw new RangeError('move: gte must be below lt');
  return span;
}
