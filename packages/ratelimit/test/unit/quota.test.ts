import { ManualClock } from '@ds/clock/memory';
import type { KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { Quota } from '../../src/index.ts';

const DAY_MS = 86_400_000;

/** Opens a quota as if in a new process, with a distinct store object. */
function life(store: KeyValueStore, wallMs: number, limit = 10) {
  const clock = new ManualClock();
  clock.setWall(wallMs);
  const opened: KeyValueStore = new Proxy(store, {
    get: (target, name) => {
      const value = Reflect.get(target, name, target);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  return { clock, quota: new Quota({ limit, per: 'day', store: opened, clock }) };
}

describe('a quota', () => {
  it('survives a restart, and resets after its period', async () => {
    const store = new MemoryStore();
    const first = life(store, 5 * DAY_MS);
    expect(first.quota.decide('a', 8)).toMatchObject({ allowed: true, remaining: 2 });
    await first.quota.close();
    const second = life(store, 5.5 * DAY_MS);
    expect(second.quota.decide('a', 3)).toEqual({
      allowed: false,
      remaining: 2,
      retryAfterMs: DAY_MS / 2,
      resetAfterMs: DAY_MS / 2,
    });
    second.clock.advance(DAY_MS / 2);
    expect(second.quota.decide('a', 10).allowed).toBe(true);
  });

  it('may be billions a month, as of bytes', () => {
    const limit = 5_000_000_000_000;
    const quota = new Quota({ limit, per: 'month', store: new MemoryStore() });
    expect(quota.decide('a', limit - 1)).toMatchObject({ allowed: true, remaining: 1 });
    expect([quota.decide('a', 2).allowed, quota.decide('a').allowed]).toEqual([false, true]);
  });

  it('is saved automatically, and leaves no timer behind', async () => {
    const store = new MemoryStore();
    const { quota, clock } = life(store, 0);
    quota.decide('a', 4);
    expect(quota.status().unsaved).toBe(4);
    clock.advance(1_000);
    await quota.flush();
    expect(quota.status().unsaved).toBe(0);
    expect(clock.pendingTimers).toBe(0);
    expect(life(store, 0).quota.peek('a').remaining).toBe(6);
  });

  it('a crash loses no more than the unsaved usage', async () => {
    const step = fc.record({
      key: fc.constantFrom('a', 'b'),
      cost: fc.integer({ min: 1, max: 5 }),
      next: fc.constantFrom('go on', 'go on', 'save', 'crash', 'refund'),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), async (steps) => {
        const store = new MemoryStore();
        let { quota } = life(store, 0);
        const taken: Record<string, number> = { a: 0, b: 0 };
        let forgotten = 0;
        for (const { key, cost, next } of steps) {
          if (quota.decide(key, cost).allowed) {
            taken[key]! += cost;
            if (next === 'refund') {
              quota.refund(key, cost);
              taken[key]! -= cost;
            }
          }
          if (next === 'save') await quota.flush();
          if (next === 'crash') {
            forgotten += quota.status().unsaved;
            quota = life(store, 0).quota;
          }
          expect(taken[key]).toBeLessThanOrEqual(10 + forgotten);
          if (forgotten === 0) expect(quota.peek(key).remaining).toBe(10 - taken[key]!);
        }
      }),
    );
  });

  it('a failed save is reported and retried', async () => {
    const store = new MemoryStore();
    let isFull = true;
    const problems: unknown[] = [];
    const failing = new Proxy(store, {
      get: (target, name) => {
        if (name === 'write' && isFull) return () => Promise.reject(new Error('no space'));
        const value = Reflect.get(target, name, target);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
    const clock = new ManualClock();
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    const onProblem = async (error: unknown) => {
      problems.push(error);
      throw new Error('the log is away, too');
    };
    const quota = new Quota({ limit: 10, per: 'day', store: failing, clock, onProblem });
    quota.decide('a', 3);
    quota.decide('b', 3);
    const failed = quota.flush();
    quota.decide('a', 1);
    await expect(failed).rejects.toThrow('no space');
    expect(problems).toHaveLength(1);
    await vi.waitFor(() => expect(warn).toHaveBeenCalledOnce());
    warn.mockRestore();
    expect(quota.status()).toMatchObject({ unsaved: 7, problem: problems[0] });
    quota.decide('a', 2);
    isFull = false;
    await quota.close();
    const next = new Quota({ limit: 10, per: 'day', store, clock });
    expect([next.peek('a').remaining, next.peek('b').remaining]).toEqual([4, 7]);
  });

  it('keeps counting while a save is in flight', async () => {
    const store = new MemoryStore();
    let save = (): void => {};
    const slow = new Proxy(store, {
      get: (target, name) => {
        if (name === 'write') {
          return (...call: Parameters<KeyValueStore['write']>) =>
            new Promise<void>((resolve) => {
              const written = target.write(...call);
              if (call[1]?.durable) save = () => resolve(written);
              else resolve(written);
            });
        }
        const value = Reflect.get(target, name, target);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
    const { quota } = life(slow, 0);
    quota.decide('a', 4);
    const saved = quota.flush();
    expect(quota.decide('a', 4)).toMatchObject({ allowed: true, remaining: 2 });
    expect(quota.status().unsaved).toBe(8);
    save();
    await saved;
    expect(quota.peek('a').remaining).toBe(2);
    expect(quota.status().unsaved).toBe(4);
  });

  it('an entry of an older version of this package is read', () => {
    const store = new MemoryStore();
    const key = new TextEncoder().encode('quota\0default\0a');
    const value = Uint8Array.from([1, 65, 36, 153, 112, 0, 0, 0, 0, 64, 28, 0, 0, 0, 0, 0, 0]);
    store.write([{ type: 'put', key, value }]);
    expect(life(store, 675_000).quota.peek('a').remaining).toBe(3);
    store.write([{ type: 'put', key, value: Uint8Array.of(2) }]);
    expect(() => life(store, 675_000).quota.peek('a')).toThrow('newer version');
  });

  it('expired keys are removed from the store', async () => {
    const store = new MemoryStore();
    const { quota, clock } = life(store, 0);
    for (let day = 0; day < 20; day += 1) {
      for (let i = 0; i < 50; i += 1) quota.decide(`${day}-${i}`);
      await quota.flush();
      clock.advance(DAY_MS);
    }
    expect([...store.range()].length).toBeLessThanOrEqual(150);
  });

  it('a wall clock that was set back does not lengthen the period', () => {
    const store = new MemoryStore();
    const before = life(store, 100 * DAY_MS).quota;
    before.decide('a', 10);
    return before.close().then(() => {
      const { quota, clock } = life(store, 0);
      expect(quota.decide('a').allowed).toBe(false);
      clock.advance(DAY_MS);
      expect(quota.decide('a').allowed).toBe(true);
    });
  });

  it('its period also passes while the host is suspended', async () => {
    const store = new MemoryStore();
    const { quota, clock } = life(store, 5 * DAY_MS);
    quota.decide('a', 10);
    clock.setWall(6 * DAY_MS);
    clock.advance(1);
    expect(quota.decide('a', 10).allowed).toBe(true);
    await quota.close();
    // The second period began after the suspend, also for the next process.
    expect(life(store, 6.5 * DAY_MS).quota.peek('a').allowed).toBe(false);
  });

  it('counts what a key has used against the limit of each call', () => {
    const { quota } = life(new MemoryStore(), 0);
    expect(quota.decide('a', { limit: 50, cost: 30 })).toMatchObject({
      allowed: true,
      remaining: 20,
    });
    expect(quota.peek('a')).toMatchObject({ allowed: false, remaining: 0 });
    quota.refund('a', { limit: 50, cost: 25 });
    expect(quota.decide('a', { limit: 6 })).toMatchObject({ allowed: true, remaining: 0 });
    expect(() => quota.decide('a', { limit: 6, burst: 9 } as never)).toThrow('burst');
  });

  it('needs a unique name within its store', async () => {
    const store = new MemoryStore();
    const clock = new ManualClock();
    const day = new Quota({ limit: 10, per: 'day', store, clock });
    const monthly = { limit: 100, per: 'month', store, clock } as const;
    expect(() => new Quota(monthly)).toThrow("one named 'default' is open in this store already");
    const month = new Quota({ ...monthly, name: 'month' });
    month.decide('a', 20);
    await month.close();
    expect(day.decide('a', 10).allowed).toBe(true);
    await day.close();
    await day.close();
    expect(() => day.decide('a')).toThrow(expect.objectContaining({ code: 'RATELIMIT_CLOSED' }));
    expect(new Quota({ limit: 10, per: 'day', store, clock }).decide('a').allowed).toBe(false);
  });

  it('keeps no process alive when its store was closed before it', async () => {
    const store = new MemoryStore();
    const clock = new ManualClock();
    const quota = new Quota({ limit: 10, per: 'day', store, clock });
    quota.decide('a');
    await store.close();
    clock.advance(1_000);
    await new Promise(setImmediate);
    expect(clock.pendingTimers).toBe(0);
    expect(quota.status()).toMatchObject({ unsaved: 1, problem: { code: 'STORAGE_CLOSED' } });
  });

  it('invalid arguments are rejected', () => {
    const store = new MemoryStore();
    expect(() => new Quota({ limit: 5, per: 'day' } as never)).toThrow('store');
    expect(() => new Quota({ limit: 5, per: 'day', store, name: 'a\0b' })).toThrow('name');
    expect(() => new Quota({ limit: 5, per: 'day', store }).decide('x'.repeat(1e6))).toThrow(
      'hash',
    );
  });
});
