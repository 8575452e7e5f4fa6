/** The map as users see it. */

import type { Router } from '../routing/router.ts';
import { compare, type Span } from './keys.ts';
import { DATA_START, type Layout, slotOf } from './layout.ts';
import { rangesOf } from './map.ts';

/** A half-open interval of keys. */
export interface SpanView {
  /** The first key; empty for the first range. */
  start: Uint8Array;
  /** The first key after the interval; absent for the last range. */
  end?: Uint8Array;
  /** By hash: the first and last slot that the interval touches. */
  slots?: [number, number];
}

/** The change in progress, with the spans that remain to be moved. */
export interface PlanView {
  /** The spans that remain, each with its target shard. */
  readonly moves: (SpanView & { to: string })[];
}

/** The result of {@link ShardedKv.map}. */
export interface MapView {
  /** Grows by one with each write of the map. */
  readonly epoch: number;
  /** The partitioning chosen at creation. */
  readonly by: 'range' | 'hash';
  /** Whether the shards are too weak for moves. */
  readonly fixed: boolean;
  /** The shards. A draining one is giving its data away. */
  readonly shards: { id: string; state: 'active' | 'draining' }[];
  /**
   * The ranges in ascending order. The first `start` is empty. With range partitioning, the bounds
   * are keys. With hash partitioning, each bound is a slot prefix followed by a key, and `slots`
   * has the first and last slot that the range touches.
   */
  readonly ranges: (SpanView & { shard: string })[];
  /** The change in progress, if any. */
  readonly plan?: PlanView;
}

export function mapView(router: Router): MapView {
  const { epoch, by, fixed, shards } = router.map;
  return {
    epoch,
    by,
    fixed,
    shards: shards.map(({ id, state }) => ({ id, state })),
    ranges: rangesOf(router.map).map((range) => ({
      ...spanView(router.layout, range),
      shard: range.shard,
    })),
    ...planView(router),
  };
}

export function spanView(layout: Layout, { start, end }: Span): SpanView {
  const isHashed = layout.by === 'hash';
  const bound = (placed: Uint8Array) => (isHashed ? placed : layout.userKey(placed)).slice();
  const lastSlot = end ? slotOf(end) - Number(end.length === 2) : layout.slots - 1;
  return {
    start: compare(start, DATA_START) === 0 ? new Uint8Array(0) : bound(start),
    ...(end && { end: bound(end) }),
    ...(isHashed && { slots: [slotOf(start), lastSlot] as [number, number] }),
  };
}

export function planView(router: Router): { plan?: PlanView } {
  const moves = router.map.plan?.moves.map((move) => ({
    ...spanView(router.layout, move),
    to: move.to,
  }));
  return moves ? { plan: { moves } } : {};
}
