/**
 * Session windows. A record opens `[timestamp, timestamp + gap)`, and open sessions that overlap
 * merge. A record is late if the session that it would be part of has closed.
 */
import { atomicFold } from '../aggregator.ts';
import type { Operator, OperatorContext } from '../graph.ts';
import { insert, lowerBound, type WindowSettings } from './window.ts';

/** The open sessions of one key, in order of time. */
interface Sessions {
  readonly starts: number[];
  readonly ends: number[];
  readonly values: unknown[];
}

export function sessionWindows(settings: WindowSettings, context: OperatorContext): Operator {
  const { sizeMs: gapMs, latenessMs } = settings;
  const { initial, add, merge } = atomicFold(settings.fold, context);
  const late = context.late(settings.late);
  const state = context.state<Sessions>('sessions', (key, { ends }) => timers.add(ends[0]!, key));
  // Invariant: each key has a timer that fires no later than the end of its first session.
  // Extending a session needs no new timer: the old one fires early, and then sets the next.
  const timers = context.timers('timers');
  let closed = -Infinity;

  function record(key: string, value: unknown, timestamp: number): void {
    const sessions = state.get(key) ?? { starts: [], ends: [], values: [] };
    const { starts, ends, values } = sessions;
    const end = timestamp + gapMs;
    const at = lowerBound(ends, timestamp + 1);
    if (at === starts.length || starts[at]! >= end) {
      if (end <= closed) {
        late(key, value, timestamp);
        return;
      }
      // `add` and `merge` may throw, so they precede every change.
      insert(values, at, add(initial(), value));
      insert(starts, at, timestamp);
      insert(ends, at, end);
      if (at === 0) timers.add(end, key);
    } else {
      const joinsNext = at + 1 < starts.length && starts[at + 1]! < end;
      const added = add(values[at], value);
      values[at] = joinsNext ? merge!(added, values[at + 1]) : added;
      starts[at] = Math.min(starts[at]!, timestamp);
      ends[at] = Math.max(ends[at]!, end);
      if (joinsNext) {
        values.splice(at + 1, 1);
        starts.splice(at + 1, 1);
        ends.splice(at, 1);
      }
    }
    state.set(key, sessions);
  }

  function close(key: string, time: number): void {
    const sessions = state.get(key);
    if (sessions === undefined) return;
    const { starts, ends, values } = sessions;
    if (ends[0] === time) {
      const result = { start: starts.shift(), end: ends.shift(), value: values.shift() };
      if (ends.length === 0) state.delete(key);
      else state.touch(key);
      context.emit(key, result, time - 1);
    }
    if (ends.length > 0) timers.add(ends[0]!, key);
  }

  return {
    inputs: [record],
    advance(watermark) {
      closed = watermark - latenessMs;
      timers.fire(closed, close);
      return closed;
    },
  };
}
