import { expect, it, vi } from 'vitest';
import { DeadlineTimer, setOutageTimer, setReplyTimer } from '../../src/index.ts';

/** Each turn takes the given time, and then fires the timers that were set before it. */
function eventLoop() {
  let nowMs = 0;
  const timers = new Set<{ dueMs: number; fire(): void }>();
  return {
    monotonic: () => nowMs,
    setTimer(delayMs: number, fire: () => void) {
      const timer = { dueMs: nowMs + delayMs, fire };
      timers.add(timer);
      return { cancel: () => void timers.delete(timer) };
    },
    turn(durationMs: number) {
      nowMs += durationMs;
      for (const timer of [...timers])
        if (timer.dueMs <= nowMs && timers.delete(timer)) timer.fire();
    },
  };
}

it.each([
  ['a punctual reply timer', 250, setReplyTimer, 1],
  ['a stalled reply timer', 2, setReplyTimer, 5_000],
  ['a punctual outage timer', 250, setOutageTimer, 1],
  ['a stalled outage timer', 9, setOutageTimer, 5_000],
])('%s of 250 ms can be cancelled until turn %i', (_, turns, set, turnMs) => {
  const [loop, expire] = [eventLoop(), vi.fn()];
  const [cancelled] = [set(loop, 250, expire), set(loop, 250, expire)];
  for (let turn = 1; turn < turns; turn += 1) loop.turn(turnMs);
  expect(expire).not.toHaveBeenCalled();
  cancelled.cancel();
  loop.turn(turnMs);
  expect(expire).toHaveBeenCalledOnce();
});

it('only the deadlines that passed before the input was read expire', () => {
  const [loop, expire] = [eventLoop(), vi.fn(() => Number.POSITIVE_INFINITY)];
  new DeadlineTimer(loop, expire, 'replies').set(250);
  loop.turn(400);
  expect(expire).not.toHaveBeenCalled();
  loop.turn(400);
  expect(expire).toHaveBeenCalledExactlyOnceWith(400);
});

it.each([setReplyTimer, setOutageTimer])(
  '%o needs only a setTimer, which may return nothing',
  (set) => {
    const [loop, expire] = [eventLoop(), vi.fn()];
    const setTimer = (delayMs: number, fire: () => void) =>
      void loop.setTimer(delayMs, fire) as never;
    set({ setTimer }, 8, expire).cancel();
    for (let turn = 0; turn < 8; turn += 1) loop.turn(1);
    expect(expire).toHaveBeenCalledOnce();
  },
);
