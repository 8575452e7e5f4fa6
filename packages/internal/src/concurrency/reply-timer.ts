/**
 * Timeouts that do not blame a peer for this process's own delay.
 *
 * After the event loop was blocked, a host runs the timers that are due before it reads its sockets,
 * where the reply may have been waiting all along. So a timer that is late first waits for a timer
 * of 0, which fires after pending I/O. Simulated and fake clocks are punctual, and stay exact.
 */
import type { TimerSource } from './shared-timer.ts';

/** Above the rounding errors of a simulated clock. */
const PUNCTUAL_MS = 0.01;
/** Enough turns of the event loop to send a request, and to repeat it after a redirection. */
const SLICES = 8;

type Source = Pick<TimerSource, 'setTimer'> & Partial<TimerSource>;
type Timer = ReturnType<TimerSource['setTimer']>;

export function isLate(nowMs: number, dueMs: number): boolean {
  return nowMs - dueMs > PUNCTUAL_MS;
}

/**
 * Like `clock.setTimer`, but lets pending input be read before `expire` is called.
 * @param startMs the clock's monotonic time, if the caller has just read it
 */
export function setReplyTimer(
  clock: Source,
  timeoutMs: number,
  expire: () => void,
  startMs: number = clock.monotonic?.() ?? 0,
): Timer {
  let timer = clock.setTimer(timeoutMs, () => {
    if (isLate(clock.monotonic?.() ?? 0, startMs + timeoutMs)) timer = clock.setTimer(0, expire);
    else expire();
  });
  return { cancel: () => timer?.cancel() };
}

/**
 * Like {@link setReplyTimer}, for a timeout that declares a server unavailable. The request may not
 * even have been sent when the event loop was blocked, so the time passes in slices, of which a
 * stall of any length uses up only one.
 */
export function setOutageTimer(clock: Source, timeoutMs: number, expire: () => void): Timer {
  const sliceMs = Math.ceil(timeoutMs / SLICES);
  let timer: Timer;
  const wait = (leftMs: number): void => {
    timer =
      leftMs > sliceMs
        ? clock.setTimer(sliceMs, () => wait(leftMs - sliceMs))
        : setReplyTimer(clock, leftMs, expire);
  };
  wait(timeoutMs);
  return { cancel: () => timer?.cancel() };
}

/**
 * Like {@link setOutageTimer}, but the timeout starts again at each sign of life. A sign costs no
 * timer, because it is only looked at when the time is up.
 * @param heardAtMs returns the monotonic time of the latest sign
 */
export function setSilenceTimer(
  clock: TimerSource,
  timeoutMs: number,
  heardAtMs: () => number,
  expire: () => void,
): Timer {
  let timer: Timer;
  const wait = (sinceMs: number, delayMs: number): void => {
    timer = setOutageTimer(clock, delayMs, () => {
      const latestMs = heardAtMs();
      if (latestMs > sinceMs) wait(latestMs, Math.min(latestMs - sinceMs, timeoutMs));
      else expire();
    });
  };
  wait(clock.monotonic(), timeoutMs);
  return { cancel: () => timer.cancel() };
}
