import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it, vi } from 'vitest';
import { SharedIdempotentCalls } from '../../src/idempotency.ts';
import { MapStore } from '../support/map-store.ts';

function deployment() {
  const [clock, store] = [new ManualClock(), new MapStore()];
  const start = (own = clock) =>
    new SharedIdempotentCalls({ prefix: 'idempotency/', store, clock: own, leaseMs: 300 });
  return { clock, store, start };
}

const UNCERTAIN = { code: 'RESILIENCE_UNCERTAIN' };

describe('shared idempotent calls', () => {
  it('wait for an operation that takes many leases', async () => {
    const { clock, start } = deployment();
    const charge = vi.fn(() => new Promise((done) => clock.setTimer(2_000, () => done('paid'))));
    const results = Promise.all([start().run('a', charge), start().run('a', charge)]);
    await clock.run(3_000);
    expect(await results).toEqual(['paid', 'paid']);
    expect([charge.mock.calls.length, clock.pendingTimers]).toEqual([1, 0]);
  });

  it('never repeat the call of a crashed process, and resolve it once', async () => {
    const { clock, start } = deployment();
    void start(new ManualClock()).run('a', () => new Promise(() => {}));
    const repeated = expect(start().run('a', () => 'twice')).rejects.toMatchObject(UNCERTAIN);
    await clock.run(1_000);
    await repeated;
    const whenUncertain = vi.fn(() => 'found');
    const results = [start(), start()].map((each) => each.run('a', () => '', { whenUncertain }));
    await clock.run(1_000);
    expect(await Promise.all(results)).toEqual(['found', 'found']);
    expect(whenUncertain).toHaveBeenCalledOnce();
  });

  it('release a key only after an error that had no effect', async () => {
    const { start } = deployment();
    const fail = () => Promise.reject(new Error('lost'));
    await expect(start().run('a', fail)).rejects.toThrow('lost');
    await expect(start().run('a', fail)).rejects.toMatchObject(UNCERTAIN);
    await expect(start().run('b', fail, { isUncertain: () => false })).rejects.toThrow('lost');
    expect(await start().run('b', () => 'paid', { request: '5 euros' })).toBe('paid');
    const reused = start().run('b', fail, { request: '9 euros' });
    await expect(reused).rejects.toMatchObject({ code: 'RESILIENCE_KEY_REUSED' });
  });

  it('recognize their own claim when the client sends it twice', async () => {
    const { store, start } = deployment();
    const write = store.compareAndSet.bind(store);
    store.compareAndSet = (...args) => write(...args).then(() => write(...args));
    expect(await start().run('a', () => 'paid')).toBe('paid');
    expect(await start().run('a', () => 'twice')).toBe('paid');
  });
});
