/**
 * The symmetric hash join of two streams, by interval or by window.
 *
 * A record probes the other side, then waits until the watermark passes its last possible match.
 * A window join is the interval join of width 0 on the last millisecond of each window.
 *
 * Each record is its own state entry, so a commit does not grow with the backlog of a key.
 */
import type { Emit, Operator, OperatorContext } from '../graph.ts';
import { firstEnd, hasClosedWindow, insert, lowerBound, type Window } from '../windows/window.ts';
import type { JoinSettings } from './join.ts';

interface Settings extends JoinSettings {
  readonly beforeMs: number;
  readonly afterMs: number;
  readonly window: Window | undefined;
  readonly latenessMs: number;
}

/**
 * A buffered record. `index` distinguishes the records that have the same key and time. They all
 * have the same matches, so `hasMatched` is kept up to date only in the first of them.
 */
type Entry = [key: string, time: number, index: number, value: unknown, hasMatched: boolean];

/** The waiting records of one key on one side, counted by ascending time. */
interface Waiting {
  readonly times: number[];
  readonly counts: number[];
}

const idOf = (key: string, time: number, index: number): string => `${time}/${index}/${key}`;

export function streamJoin(settings: Settings, context: OperatorContext): Operator {
  const { beforeMs, afterMs, window, latenessMs, joiner, keepsUnmatched } = settings;
  const late = context.late(settings.late);
  const sides = ['left', 'right'].map((name, input) => ({
    state: context.state<Entry>(name, (_, [key, time]): void => void enlist(input, key, time)),
    waiting: context.index<Waiting>(`${name}-times`),
    timers: context.timers(`${name}-timers`),
    /** How far after a record its matches can be. */
    reachMs: input === 0 ? afterMs : beforeMs,
    isOuter: keepsUnmatched[input]!,
    emit(key: string, own: unknown, other: unknown, time: number): void {
      context.emit(key, input === 0 ? joiner(own, other, key) : joiner(other, own, key), time);
    },
  }));
  type Side = (typeof sides)[number];
  const [left, right] = sides as [Side, Side];
  /** An unmatched record is emitted up to this long after its time. */
  const delayMs = Math.max(0, ...sides.map((side) => (side.isOuter ? side.reachMs : 0)));
  /** Records before this time are late. */
  let closed = -Infinity;

  /** Counts a waiting record, and returns its index. */
  function enlist(input: number, key: string, time: number): number {
    const side = sides[input]!;
    let waiting = side.waiting.get(key);
    if (waiting === undefined) {
      waiting = { times: [], counts: [] };
      side.waiting.set(key, waiting);
    }
    const at = lowerBound(waiting.times, time);
    if (waiting.times[at] !== time) {
      insert(waiting.times, at, time);
      insert(waiting.counts, at, 0);
      side.timers.add(time + side.reachMs + 1, key);
    }
    return waiting.counts[at]!++;
  }

  function join(own: Side, other: Side, key: string, value: unknown, time: number): void {
    let hasMatched = false;
    const waiting = other.waiting.get(key);
    if (waiting !== undefined) {
      const { times, counts } = waiting;
      let at = lowerBound(times, time - other.reachMs);
      for (; at < times.length && times[at]! <= time + own.reachMs; at += 1) {
        hasMatched = true;
        for (let index = 0; index < counts[at]!; index += 1) {
          const id = idOf(key, times[at]!, index);
          const entry = other.state.get(id)!;
          if (index === 0 && other.isOuter && !entry[4]) {
            entry[4] = true;
            other.state.touch(id);
          }
          own.emit(key, value, entry[3], Math.max(time, entry[1]));
        }
      }
    }
    if (key !== '' && time + own.reachMs >= closed) {
      const index = enlist(own === left ? 0 : 1, key, time);
      own.state.set(idOf(key, time, index), [key, time, index, value, hasMatched]);
    } else if (own.isOuter && !hasMatched) own.emit(key, value, null, time);
  }

  function input(own: Side, other: Side): Emit {
    return (key, value, timestamp) => {
      if (value === null) return;
      if (window === undefined) {
        if (timestamp < closed) late(key, value, timestamp);
        else join(own, other, key, value, timestamp);
        return;
      }
      const { sizeMs, stepMs } = window;
      const last = Math.floor(timestamp / stepMs) * stepMs;
      if (hasClosedWindow(window, timestamp, closed)) late(key, value, timestamp);
      // A late record is still joined in those of its windows that are open.
      const first = firstEnd(window, Math.max(timestamp, closed)) - sizeMs;
      for (let start = first; start <= last; start += stepMs) {
        join(own, other, key, value, start + sizeMs - 1);
      }
    };
  }

  function expire(side: Side, key: string): void {
    const { times, counts } = side.waiting.get(key)!;
    const time = times.shift()!;
    const count = counts.shift()!;
    if (times.length === 0) side.waiting.delete(key);
    const isUnmatched = side.isOuter && !side.state.get(idOf(key, time, 0))![4];
    for (let index = 0; index < count; index += 1) {
      const id = idOf(key, time, index);
      if (isUnmatched) side.emit(key, side.state.get(id)![3], null, time);
      side.state.delete(id);
    }
  }

  return {
    inputs: [input(left, right), input(right, left)],
    advance(watermark) {
      closed = watermark - latenessMs;
      for (const side of sides) side.timers.fire(closed, (key) => expire(side, key));
      return closed - delayMs;
    },
  };
}
