import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it, vi } from 'vitest';
import { CircuitBreaker, type CircuitBreakerOptions, type SavedCircuit } from '../../src/index.ts';

const sick = (): never => {
  throw new Error('sick');
};

function breakerOn(clock: ManualClock, options: CircuitBreakerOptions = {}): CircuitBreaker {
  return new CircuitBreaker({ clock, minimumCalls: 4, openMs: 100, ...options });
}

async function fail(breaker: CircuitBreaker, times: number): Promise<void> {
  for (let i = 0; i < times; i += 1) await expect(breaker.run(sick)).rejects.toThrow('sick');
}

describe('a circuit breaker', () => {
  it('forgets all calls that are older than its window', async () => {
    const clock = new ManualClock();
    const breaker = breakerOn(clock, { windowMs: 100, minimumCalls: 1_000 });
    for (let i = 0; i < 20; i += 1) {
      await fail(breaker, 1);
      clock.advance(10);
    }
    expect(breaker.status().calls).toBeGreaterThan(8);
    clock.advance(1_000);
    expect(breaker.status()).toMatchObject({ calls: 0, failures: 0 });
  });

  it('opens at the failure rate, and makes no calls for openMs', async () => {
    const clock = new ManualClock();
    const breaker = breakerOn(clock);
    await breaker.run(() => 'fine');
    await fail(breaker, 2);
    expect(breaker.state).toBe('closed');
    await fail(breaker, 1);
    expect(breaker.state).toBe('open');
    clock.advance(40);
    let calls = 0;
    const refused = breaker.run(() => (calls += 1));
    await expect(refused).rejects.toMatchObject({ code: 'RESILIENCE_OPEN', retryAfterMs: 60 });
    expect(calls).toBe(0);
  });

  it('stays closed below the failure rate, at any volume', async () => {
    const breaker = breakerOn(new ManualClock(), { failureRate: 0.5 });
    for (let i = 0; i < 100; i += 1) {
      await breaker.run(() => 'fine');
      if (i % 2 === 1) await fail(breaker, 1);
    }
    expect(breaker.state).toBe('closed');
  });

  it('ignores failures older than its window', async () => {
    const clock = new ManualClock();
    const breaker = breakerOn(clock, { windowMs: 1_000 });
    await fail(breaker, 3);
    clock.advance(1_001);
    expect(breaker.status()).toEqual({ state: 'closed', calls: 0, failures: 0 });
    await fail(breaker, 3);
    expect(breaker.state).toBe('closed');
    clock.advance(850);
    await fail(breaker, 1);
    expect(breaker.state).toBe('open');
  });

  // A common bug is to release all waiting calls to the recovering service.
  it('lets one trial through at a time', async () => {
    const clock = new ManualClock();
    const breaker = breakerOn(clock);
    await fail(breaker, 4);
    clock.advance(100);
    expect(breaker.state).toBe('half-open');
    const answers: (() => void)[] = [];
    const trial = breaker.run(() => new Promise<void>((resolve) => answers.push(resolve)));
    await expect(breaker.run(() => 'me too')).rejects.toMatchObject({ code: 'RESILIENCE_OPEN' });
    answers[0]?.();
    await trial;
    expect(breaker.state).toBe('closed');
    expect(await breaker.run(() => 'me too')).toBe('me too');
  });

  it('reopens after a failed trial, with optional exponential growth', async () => {
    const clock = new ManualClock();
    const breaker = breakerOn(clock, { maxOpenMs: 300 });
    await fail(breaker, 4);
    for (const openMs of [100, 200, 300, 300]) {
      clock.advance(openMs - 1);
      await expect(breaker.run(sick)).rejects.toMatchObject({ retryAfterMs: 1 });
      clock.advance(1);
      await fail(breaker, 1);
    }
    clock.advance(300);
    await breaker.run(() => 'fine');
    await fail(breaker, 4);
    await expect(breaker.run(sick)).rejects.toMatchObject({ retryAfterMs: 100 });
  });

  it('closes only after the configured number of successful trials', async () => {
    const clock = new ManualClock();
    const breaker = breakerOn(clock, { trials: 3 });
    await fail(breaker, 4);
    clock.advance(100);
    for (const state of ['half-open', 'half-open', 'closed']) {
      await breaker.run(() => 'fine');
      expect(breaker.state).toBe(state);
    }
  });

  it('ignores a cancelled trial, and allows another immediately', async () => {
    const clock = new ManualClock();
    const breaker = breakerOn(clock);
    await fail(breaker, 4);
    clock.advance(100);
    const signal = AbortSignal.abort('cancelled');
    await expect(breaker.run(() => Promise.reject(signal.reason), { signal })).rejects.toBe(
      'cancelled',
    );
    expect(await breaker.run(() => 'fine')).toBe('fine');
    expect(breaker.state).toBe('closed');
  });

  it('supersedes a hung trial, and ignores its late outcome', async () => {
    const clock = new ManualClock();
    const breaker = breakerOn(clock);
    await fail(breaker, 4);
    clock.advance(100);
    let failLate = (_error: Error): void => {};
    const late = breaker.run(() => new Promise((_, reject) => (failLate = reject)));
    clock.advance(100);
    await breaker.run(() => 'fine');
    failLate(new Error('late'));
    await expect(late).rejects.toThrow('late');
    expect(breaker.status()).toEqual({ state: 'closed', calls: 0, failures: 0 });
  });

  it('does not close on a success that started before it opened', async () => {
    const clock = new ManualClock();
    const breaker = breakerOn(clock);
    let answer = (_value: string): void => {};
    const early = breaker.run(() => new Promise<string>((resolve) => (answer = resolve)));
    await fail(breaker, 4);
    clock.advance(100);
    answer('from before');
    expect(await early).toBe('from before');
    expect(breaker.state).toBe('half-open');
  });

  it('counts only errors that isFailure accepts', async () => {
    const breaker = breakerOn(new ManualClock(), {
      isFailure: (error) => (error as Error).message !== 'not found',
    });
    for (let i = 0; i < 9; i += 1) {
      await expect(breaker.run(() => Promise.reject(new Error('not found')))).rejects.toThrow();
    }
    expect(breaker.status()).toEqual({ state: 'closed', calls: 9, failures: 0 });
  });
});

describe('the state of a circuit breaker', () => {
  it('survives a restart, and reaches other processes', async () => {
    const [here, there] = [new ManualClock({ wallMs: 5_000 }), new ManualClock({ wallMs: 5_000 })];
    const changes: SavedCircuit[] = [];
    const other = breakerOn(there);
    const breaker = breakerOn(here, {
      onChange: (saved) => {
        changes.push(JSON.parse(JSON.stringify(saved)));
        other.adopt(saved);
      },
    });
    for (const clock of [here, there]) clock.advance(10);
    await fail(breaker, 4);
    expect(other.state).toBe('open');
    for (const clock of [here, there]) clock.advance(60);
    const restarted = breakerOn(there);
    restarted.adopt(changes[0]!);
    await expect(restarted.run(sick)).rejects.toMatchObject({ retryAfterMs: 40 });
    for (const clock of [here, there]) clock.advance(40);
    await breaker.run(() => 'fine');
    expect([breaker.state, other.state]).toEqual(['closed', 'closed']);
  });

  it('is not extended by a remote clock that is ahead', () => {
    const clock = new ManualClock({ wallMs: 1_000 });
    const breaker = breakerOn(clock);
    breaker.adopt({ state: 'open', changedAt: 50_000, openMs: 100 });
    clock.advance(100);
    expect(breaker.state).toBe('half-open');
  });

  it('counts an error that isFailure cannot read, and does not hide it', async () => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    const isFailure = (error: unknown) => (error as never as Response[])[5]!.status >= 500;
    const breaker = breakerOn(new ManualClock(), { isFailure });
    await fail(breaker, 4);
    expect(breaker.state).toBe('open');
    expect(warn).toHaveBeenCalledTimes(4);
    warn.mockRestore();
  });

  it('is not overwritten by an older one', async () => {
    const clock = new ManualClock({ wallMs: 1_000 });
    const breaker = breakerOn(clock);
    clock.advance(10);
    breaker.open();
    breaker.adopt({ state: 'closed', changedAt: 1_005, openMs: 100 });
    expect(breaker.state).toBe('open');
    breaker.close();
    expect(breaker.state).toBe('closed');
  });

  it('changes even if onChange throws', async () => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    const breaker = breakerOn(new ManualClock(), {
      onChange: () => {
        throw new Error('a bug');
      },
    });
    await fail(breaker, 4);
    expect(breaker.state).toBe('open');
    expect(warn).toHaveBeenCalledOnce();
    warn.mockRestore();
  });
});
