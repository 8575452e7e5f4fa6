/**
 * The symmetric hash join of two streams, by interval or by window.
 *
 * A record probes the other side, then waits until the watermark passes its last possible match.
 * A window join is the interval join of width 0 on the last millisecond of each window.
 *
 * Each record is its own state entry, so a commit does not grow with the backlog of a key.
 */
import type { Emit, Operator, OperatorContext } from '../graph.ts';
import { Timers } from '../timers.ts';
import { insert, lowerBound, type Window } from '../windows/window.ts';
import type { JoinSettings } from './join.ts';

interface Settings extends JoinSettings {
  readonly beforeMs: number;
  readonly afterMs: number;
  readonly window: Window | undefined;
  readonly latenessMs: number;
}

/** `index` orders the records of one key and time. They match alike, so only the first is marked. */
type Entry = [key: string, time: number, index: number, value: unknown, hasMatched: boolean];

/** The waiting records of one key on one side, grouped by ascending time. */
interface Waiting {
  readonly times: number[];
  readonly groups: Entry[][];
}

const idOf = (entry: Entry): string => `${entry[1]}/${entry[2]}/${entry[0]}`;

export function streamJoin(settings: Settings, context: OperatorContext): Operator {
  const { beforeMs, afterMs, window, latenessMs, joiner, keepsUnmatched } = settings;
  const late = context.late(settings.late);
  const sides = [0, 1].map((input) => ({
    state: context.state<Entry>(input === 0 ? 'left' : 'right'),
    waiting: new Map<string, Waiting>(),
    timers: new Timers(),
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

  function groupOf(side: Side, key: string, time: number): Entry[] {
    let waiting = side.waiting.get(key);
    if (waiting === undefined) {
      waiting = { times: [], groups: [] };
      side.waiting.set(key, waiting);
    }
    const at = lowerBound(waiting.times, time);
    if (waiting.times[at] !== time) {
      insert(waiting.times, at, time);
      insert(waiting.groups, at, []);
      side.timers.add(time + side.reachMs + 1, key);
    }
    return waiting.groups[at]!;
  }

  function join(own: Side, other: Side, key: string, value: unknown, time: number): void {
    let hasMatched = false;
    const waiting = other.waiting.get(key);
    if (waiting !== undefined) {
      const { times, groups } = waiting;
      let at = lowerBound(times, time - other.reachMs);
      for (; at < times.length && times[at]! <= time + own.reachMs; at += 1) {
        hasMatched = true;
        const first = groups[at]![0]!;
        if (other.isOuter && !first[4]) {
          first[4] = true;
          other.state.touch(idOf(first));
        }
        for (const entry of groups[at]!) own.emit(key, value, entry[3], Math.max(time, entry[1]));
      }
    }
    if (key !== '' && time + own.reachMs >= closed) {
      const group = groupOf(own, key, time);
      const entry: Entry = [key, time, group.length, value, hasMatched];
      group.push(entry);
      own.state.set(idOf(entry), entry);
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
      if (last + sizeMs <= closed) return late(key, value, timestamp);
      const first = (Math.floor((Math.max(timestamp, closed) - sizeMs) / stepMs) + 1) * stepMs;
      for (let start = first; start <= last; start += stepMs) {
        join(own, other, key, value, start + sizeMs - 1);
      }
    };
  }

  function expire(side: Side, key: string): void {
    const { times, groups } = side.waiting.get(key)!;
    const time = times.shift()!;
    const group = groups.shift()!;
    if (times.length === 0) side.waiting.delete(key);
    for (const entry of group) {
      side.state.delete(idOf(entry));
      if (side.isOuter && !group[0]![4]) side.emit(key, entry[3], null, time);
    }
  }

  return {
    inputs: [input(left, right), input(right, left)],
    advance(watermark) {
      closed = watermark - latenessMs;
      for (const side of sides) side.timers.fire(closed, (key) => expire(side, key));
      return closed - delayMs;
    },
    restored() {
      for (const side of sides) {
        const entries = [...side.state.entries()].map(([, entry]) => entry);
        entries.sort((a, b) => a[1] - b[1] || a[2] - b[2]);
        for (const entry of entries) groupOf(side, entry[0], entry[1]).push(entry);
      }
    },
  };
}
