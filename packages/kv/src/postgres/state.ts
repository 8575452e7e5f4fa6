/**
 * The `state` row, which names a point in the store's history.
 *
 * A promoted standby may lack the last revisions, and assigns their numbers again. Promotion
 * starts a new timeline, so only the pair of timeline and revision is unique.
 */
import { Bookmark } from '../bookmark.ts';
import { KvError } from '../errors.ts';

export interface Point {
  /** Random, so that a schema that is dropped and created again is another store. */
  readonly id: string;
  /** The timeline of the last write. */
  readonly timeline: number;
  readonly revision: number;
}

export interface State extends Point {
  /** The newest revision of which a tombstone was removed. */
  readonly compacted: number;
  /** The last surviving revision of each earlier timeline. */
  readonly history: Readonly<Record<string, number>>;
}

const SOURCE = 'primary';

/** Whether `point` is in the past of `state`, and was not lost in a failover. */
export function includes(state: State, point: Point): boolean {
  const end = point.timeline === state.timeline ? state.revision : state.history[point.timeline];
  return point.id === state.id && end !== undefined && point.revision <= end;
}

/** @throws {KvError} `KV_INVALID_BOOKMARK` if the bookmark has seen what `state` lacks */
export function checkBookmark(bookmark: Bookmark | undefined, state: State): void {
  const seen = bookmark?.positions(state.id).get(SOURCE);
  if (seen === undefined) return;
  if (includes(state, { id: state.id, timeline: seen.epoch, revision: seen.position })) return;
  const message = `the bookmark has seen revision ${seen.position} of timeline ${seen.epoch}, which this server has lost; start a new session`;
  throw new KvError('KV_INVALID_BOOKMARK', message);
}

/** A copy for the duration of a call, during which other calls may advance the original. */
export function copyBookmark(bookmark: Bookmark | undefined): Bookmark | undefined {
  return bookmark && new Bookmark(bookmark.toString());
}

export function advanceBookmark(bookmark: Bookmark | undefined, point: Point): void {
  bookmark?.advance(point.id, SOURCE, { epoch: point.timeline, position: point.revision });
}
