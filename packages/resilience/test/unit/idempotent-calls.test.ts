import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ManualClock } from '@ds/clock/memory';
import { sweepValidation } from '@ds/internal/sweep';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it, vi } from 'vitest';
import * as idempotency from '../../src/idempotency.ts';
import { MapStore } from '../support/map-store.ts';

const { IdempotentCalls } = idempotency;

sweepValidation(idempotency, {
  IdempotentCalls: {
    args: () => [{ store: new MemoryStore(), prefix: 'calls/', retentionMs: 1_000 }],
    methods: { run: { args: () => ['k1', () => 'done', { request: 'order 1' }] } },
  },
  SharedIdempotentCalls: {
    args: () => [{ store: new MapStore(), prefix: 'calls/', retentionMs: 1_000, leaseMs: 100 }],
    methods: { run: { args: () => ['k1', () => 'done', { request: 'order 1' }] } },
  },
  RedisIdempotencyStore: 'only SharedIdempotentCalls calls it, with arguments that it has checked',
});

describe('idempotent calls', () => {
  it('share a running call with another copy of the package, as after a reload', async () => {
    const url = new URL('../../src/idempotent-calls.ts?copy', import.meta.url);
    const copy: typeof idempotency = await import(url.href);
    expect(copy.IdempotentCalls).not.toBe(IdempotentCalls);
    const store = new MemoryStore();
    let done = 0;
    const answers = [IdempotentCalls, copy.IdempotentCalls].map((Calls) =>
      new Calls({ prefix: 'idempotency/', store }).run('a', () => ++done),
    );
    expect(await Promise.all(answers)).toEqual([1, 1]);
  });

  it('run a request once, and repeat its result concurrently, later and after a restart', async () => {
    const store = new MemoryStore();
    const calls = new IdempotentCalls({ prefix: 'idempotency/', store });
    let done = 0;
    const charge = async () => ({ charge: ++done });
    const answers = await Promise.all([calls.run('a', charge), calls.run('a', charge)]);
    answers.push(await calls.run('a', charge));
    answers.push(await new IdempotentCalls({ prefix: 'idempotency/', store }).run('a', charge));
    expect(answers).toEqual(new Array(4).fill({ charge: 1 }));
    expect(await calls.run('b', charge)).toEqual({ charge: 2 });
    expect(await calls.run('nothing', () => {})).toBeUndefined();
    expect(await calls.run('nothing', () => 'again' as never)).toBeUndefined();
  });

  it('isolate instances that share a store under different prefixes', async () => {
    const store = new MemoryStore();
    const [one, other] = ['a', 'ab'].map((prefix) => new IdempotentCalls({ store, prefix }));
    const answers = [one!.run('bc', async () => 'one'), other!.run('c', async () => 'other')];
    expect(await Promise.all(answers)).toEqual(['one', 'other']);
  });

  // A common bug is to store a transient error and replay it after recovery.
  it('retry a request whose error had no effect', async () => {
    const isUncertain = (error: unknown) => (error as Error).message !== 'away';
    const calls = new IdempotentCalls({
      prefix: 'idempotency/',
      store: new MemoryStore(),
      isUncertain,
    });
    await expect(calls.run('a', () => Promise.reject(new Error('away')))).rejects.toThrow('away');
    expect(await calls.run('a', () => 'back')).toBe('back');
  });

  const coded = (fields: object) => Object.assign(new Error('failed'), fields);
  it.each([
    ['an error without a code', new Error('Connection terminated unexpectedly')],
    ['a refused connection', coded({ code: 'ECONNREFUSED' })],
    ['an open circuit', coded({ code: 'RESILIENCE_OPEN' })],
    ['a serialization failure', coded({ code: '40001', severity: 'ERROR' })],
  ])('do not repeat a request whose last step failed with %s', async (_, error) => {
    const entrances = [
      new IdempotentCalls({ prefix: 'idempotency/', store: new MemoryStore() }),
      new idempotency.SharedIdempotentCalls({ prefix: 'idempotency/', store: new MapStore() }),
    ];
    for (const calls of entrances) {
      const charge = vi.fn(() => Promise.reject(error));
      await expect(calls.run('a', charge)).rejects.toBe(error);
      await expect(calls.run('a', charge)).rejects.toMatchObject({ code: 'RESILIENCE_UNCERTAIN' });
      expect(charge).toHaveBeenCalledOnce();
    }
  });

  it('do not repeat an uncertain request without whenUncertain', async () => {
    const store = new MemoryStore();
    const calls = new IdempotentCalls({ prefix: 'idempotency/', store });
    const before = new MemoryStore();
    void new IdempotentCalls({ prefix: 'idempotency/', store: before }).run(
      'crashed',
      () => new Promise(() => {}),
    );
    await store.write([...before.range()].map((entry) => ({ type: 'put', ...entry })));
    const late = new DOMException('no answer', 'TimeoutError');
    await expect(calls.run('late', () => Promise.reject(late))).rejects.toBe(late);
    const notPlain = calls.run('map', () => new Map());
    await expect(notPlain).rejects.toThrow('what JSON can hold');
    for (const key of ['crashed', 'late', 'map']) {
      const again = calls.run(key, () => 'twice');
      await expect(again).rejects.toMatchObject({ code: 'RESILIENCE_UNCERTAIN' });
      const failing = { whenUncertain: () => Promise.reject(new Error('cannot tell yet')) };
      await expect(calls.run(key, () => 'twice', failing)).rejects.toThrow('cannot tell yet');
      expect(await calls.run(key, () => 'twice', { whenUncertain: () => 'found' })).toBe('found');
      expect(await calls.run(key, () => 'twice')).toBe('found');
    }
  });

  it('treat a lost connection as uncertain', async () => {
    const calls = new IdempotentCalls({ prefix: 'idempotency/', store: new MemoryStore() });
    let charged = 0;
    const server = createServer(({ socket }) => {
      charged += 1;
      socket.destroy();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const charge = async () => (await fetch(url, { method: 'POST' })).text();
    await expect(calls.run('lost', charge)).rejects.toThrow('fetch failed');
    await expect(calls.run('lost', charge)).rejects.toMatchObject({ code: 'RESILIENCE_UNCERTAIN' });
    expect(charged).toBe(1);
    await new Promise((resolve) => server.close(resolve));
  });

  it('run a request once even with one instance per request', async () => {
    const store = new MemoryStore();
    let done = 0;
    const charge = () =>
      new IdempotentCalls({ prefix: 'idempotency/', store }).run('a', async () => {
        await new Promise(setImmediate);
        return { charge: ++done, note: undefined };
      });
    expect(await Promise.all([charge(), charge()])).toEqual([{ charge: 1 }, { charge: 1 }]);
    expect(await charge()).toEqual({ charge: 1 });
  });

  it('give each caller its own copy of the result', async () => {
    const calls = new IdempotentCalls({ prefix: 'idempotency/', store: new MemoryStore() });
    const order = async () => ({ items: ['tea'] });
    const [mine, yours] = await Promise.all([calls.run('a', order), calls.run('a', order)]);
    mine.items.push('milk');
    expect(yours).toEqual({ items: ['tea'] });
  });

  it('reject a key that is reused with another request', async () => {
    const calls = new IdempotentCalls({ prefix: 'idempotency/', store: new MemoryStore() });
    await calls.run('a', () => 'done', { request: '5 euros' });
    expect(await calls.run('a', () => 'twice', { request: '5 euros' })).toBe('done');
    const other = calls.run('a', () => 'twice', { request: '9 euros' });
    await expect(other).rejects.toMatchObject({ code: 'RESILIENCE_KEY_REUSED' });
  });

  it('remove expired keys, so that the store does not grow', async () => {
    const clock = new ManualClock();
    const store = new MemoryStore();
    const calls = new IdempotentCalls({ prefix: 'idempotency/', store, clock, retentionMs: 100 });
    let done = 0;
    for (let i = 0; i < 1_000; i += 1) {
      await calls.run(`key ${i}`, () => ++done);
      clock.advance(1);
    }
    expect([...store.range()].length).toBeLessThanOrEqual(2 * 102);
    expect(await calls.run('key 950', () => 'twice' as never)).toBe(951);
    expect(await calls.run('key 5', () => ++done)).toBe(1_001);
  });

  it('keep a key that was reused after expiry while old ones are removed', async () => {
    const clock = new ManualClock();
    const calls = new IdempotentCalls({
      prefix: 'idempotency/',
      store: new MemoryStore(),
      clock,
      retentionMs: 100,
    });
    for (let i = 0; i < 10; i += 1) await calls.run(`old ${i}`, () => 'first');
    clock.advance(101);
    expect(await calls.run('old 9', () => 'again')).toBe('again');
    for (let i = 0; i < 10; i += 1) await calls.run(`new ${i}`, () => 'new');
    expect(await calls.run('old 9', () => 'twice')).toBe('again');
  });
});
