/**
 * Session windows. A record opens `[timestamp, timestamp + gap)`, and open sessions that overlap
 * merge. A record is late if the session that it would be part of has closed.
 */
import type { Operator, OperatorContext } from '../graph.ts';
import { Timers } from '../timers.ts';
import { insert, lowerBound, type WindowSettings } from './window.ts';

/** The open sessions of one key, in order of time. */
interface Sessions {
  readonly starts: number[];
  readonly ends: number[];
  readonly values: unknown[];
}

export function sessionWindows(settings: WindowSettings, context: OperatorContext): Operator {
  const { sizeMs: gapMs, latenessMs } = settings;
  const { initial, add, merge } = settings.fold;
  const late = context.late(settings.late);
  const state = context.state<Sessions>('sessions');
  // Each key has a timer at or before its first end, so extending a session adds none.
  const timers = new Timers();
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
      insert(starts, at, timestamp);
      insert(ends, at, end);
      insert(values, at, initial());
      if (at === 0) timers.add(end, key);
    }
    values[at] = add(values[at], value);
    starts[at] = Math.min(starts[at]!, timestamp);
    ends[at] = Math.max(ends[at]!, end);
    if (at + 1 < starts.length && starts[at + 1]! < end) {
      values[at] = merge!(values[at], values.splice(at + 1, 1)[0]);
      starts.splice(at + 1, 1);
      ends.splice(at, 1);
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
    restored() {
      for (const [key, { ends }] of state.entries()) timers.add(ends[0]!, key);
    },
  };
}
