/**
 * The row of the table `state`, which names the latest point in the store's history.
 *
 * Each write gets the next revision number. A promoted standby or a restored backup may lack the
 * last revisions, and then assigns their numbers again. The first write after each start of a
 * server therefore begins a new timeline, and only the pair of timeline and revision is unique.
 *
 * In old data, a timeline may be the number of the server's WAL timeline. `history` is correct for
 * either kind.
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
  /**
   * The last surviving revision of each earlier timeline. In addition, `run` is the newest run of a
   * server that has written, and `timeline` is the timeline of that run.
   */
  readonly history: Readonly<Record<number, number>> & { run?: string; timeline?: number };
}

/** A bookmark that was last used on an older timeline is rejected. */
const MAX_TIMELINES = 64;

/** The timeline and `history` that a write in this run of the server must store. */
export function timelineFor(
  state: State,
  run: string,
  nowMs: number,
): Pick<State, 'timeline' | 'history'> {
  const { run: lastRun, timeline: lastTimeline = 0, ...ends } = state.history;
  // A new timeline must be higher than the last, because bookmarks compare them. It is also at
  // least the current time, so that its number does not recur if a failover loses all record of it.
  const timeline =
    run === lastRun ? lastTimeline : Math.max(lastTimeline + 1, state.timeline + 1, nowMs);
  if (timeline === state.timeline) return state;
  const newest = Object.entries({ ...ends, [state.timeline]: state.revision })
    .sort(([, a], [, b]) => a - b)
    .slice(-MAX_TIMELINES);
  return { timeline, history: { ...Object.fromEntries(newest), run, timeline } };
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
