import { describe, expect, it } from 'vitest';
import { DeadlineTimer, SharedTimer } from '../../src/index.ts';

/** A host whose time and timers a test sets separately. */
class Host {
  nowMs = 0;
  readonly timers = new Set<{ atMs: number; fire: () => void }>();

  monotonic(): number {
    return this.nowMs;
  }

  setTimer(delayMs: number, fire: () => void): { cancel(): void } {
    const timer = { atMs: this.nowMs + delayMs, fire };
    this.timers.add(timer);
    return { cancel: () => void this.timers.delete(timer) };
  }

  runUntil(nowMs: number): void {
    this.nowMs = nowMs;
    for (const timer of this.timers) {
      if (timer.atMs <= nowMs && this.timers.delete(timer)) timer.fire();
    }
  }
}

function started(nowMs = 0) {
  const host = Object.assign(new Host(), { nowMs });
  const fired: number[] = [];
  return { host, fired, timer: new SharedTimer(host, 100, () => fired.push(host.nowMs)) };
}

describe('a shared timer', () => {
  it('fires once if it is merely late, however often it is checked', () => {
    const { host, fired, timer } = started();
    for (; host.nowMs < 1_000; host.nowMs += 10) timer.check();
    expect(host.timers.size).toBe(2);
    host.runUntil(1_000);
    host.runUntil(2_000);
    timer.check();
    expect([fired, host.timers.size]).toEqual([[1_000], 0]);
  });

  it('fires after its loss and that of its backup, but never early', () => {
    const { host, fired, timer } = started();
    for (const nowMs of [50, 200, 300]) {
      host.timers.clear();
      host.runUntil(nowMs);
      timer.check();
    }
    host.runUntil(300);
    expect(fired).toEqual([300]);
  });

  it('starts again when a clock that is behind replaces the host', () => {
    const { host, fired, timer } = started(1e6);
    host.timers.clear();
    host.nowMs = 0;
    timer.check();
    host.runUntil(99);
    host.runUntil(100);
    expect(fired).toEqual([100]);
  });

  it("recovers a deadline's lost timer from the caller's reading of the clock", () => {
    const host = new Host();
    const expired: number[] = [];
    const deadlines = new DeadlineTimer(host, (nowMs) => {
      expired.push(nowMs);
      return Number.POSITIVE_INFINITY;
    });
    deadlines.setUnchecked(100);
    host.timers.clear();
    host.runUntil(400);
    deadlines.setUnchecked(600);
    host.runUntil(500);
    deadlines.check(500);
    host.runUntil(500);
    expect(expired).toEqual([500]);
  });

  it('lets a later deadline recover the lost timer of an earlier one', () => {
    const host = new Host();
    const expired: number[] = [];
    const deadlines = new DeadlineTimer(host, (nowMs) => {
      expired.push(nowMs);
      return nowMs < 600 ? 600 : Number.POSITIVE_INFINITY;
    });
    deadlines.set(100);
    host.timers.clear();
    host.runUntil(500);
    deadlines.set(600);
    host.runUntil(500);
    host.runUntil(600);
    expect(expired).toEqual([500, 600]);
  });
});
