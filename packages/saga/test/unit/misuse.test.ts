/** Common user mistakes, each of which must cause a clear error. */
import { type Journal, openJournal } from '@ds/journal';
import type { Transaction } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { NonRetryableError, openSagas, saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

describe('a saga', () => {
  it('parks if a transaction or its compensation is asynchronous', async () => {
    const later = async ({ tx }: { tx: Transaction }): Promise<void> => {
      await undefined;
      tx.put(Uint8Array.of(1), Uint8Array.of(1));
    };
    const definition = saga('a')
      .transaction('one', { run: () => 1, compensate: later })
      .transaction('two', { run: later, compensate: null });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    const first = await errorOf(place.until(run.result()));
    expect(first.message).toMatch(/at step 'two': a transaction must be synchronous/);

    await place.until(sagas.compensate('a1'));
    const error = await errorOf(place.until(run.result()));
    expect(error.code).toBe('SAGA_PARKED');
    expect(error.message).toMatch(/at step 'one': a transaction must be synchronous/);
  });

  it('stops if a callback returns an invalid value', async () => {
    const inner = saga<number>('inner').step('one', { run: () => 1, compensate: null });
    const late = (() => Promise.reject(new Error('lost'))) as () => never;
    const wrong = {
      text: saga('text').sleep('pause', () => '5' as never),
      date: saga('date').sleep('pause', () => new Date() as never),
      endless: saga('endless').sleep('pause', () => 1e300),
      sleep: saga('sleep').sleep('pause', late),
      choice: saga('choice').choice('way', late, { left: (branch) => branch }),
      include: saga('include').include('inner', inner, late),
    };
    const place = new Fixture({ sagas: Object.values(wrong) });
    const sagas = await place.open();
    for (const [name, definition] of Object.entries(wrong)) {
      const run = await place.until(sagas.start(definition, name));
      const error = await errorOf(place.until(run.result()));
      expect(error.message).toMatch(/failed: (the duration in ms must be|.* got a promise)/);
    }
  });

  it('rejects an asynchronous function where a synchronous one is required', () => {
    const late = (async () => 'left') as () => never;
    const wrong = [
      () => saga('a').sleep('pause', late),
      () => saga('a').signal('go', { check: late }),
      () => saga('a').choice('way', late, { left: (branch) => branch }),
      () => saga('a').include('inner', saga('b').sleep('pause', 5), late),
      () => saga('a').continueAsNew(late),
      () => saga('a').step('one', { run: () => 1, compensate: null, retry: { when: late } }),
    ];
    for (const make of wrong)
      expect(make).toThrow(/synchronous function.*, got an instance of AsyncFunction/);
  });

  it('is rejected if it has no steps because the builder calls were not chained', async () => {
    const order = saga('order');
    order.step('one', { run: () => 1, compensate: null });
    await expect(openSagas({ store: new MemoryStore(), sagas: [order] })).rejects.toThrow(
      /has no steps; step\(\) returns a new saga/,
    );
  });

  it('reports the cause of compensation for any thrown value', async () => {
    const refused = new Error('connect ECONNREFUSED');
    const thrown: readonly (readonly [unknown, string])[] = [
      [{ message: 'row-level security', code: '42501' }, 'row-level security'],
      [{ status: 402 }, '{"status":402}'],
      [new TypeError('fetch failed', { cause: refused }), 'fetch failed: connect ECONNREFUSED'],
      [Object.assign(new AggregateError([refused]), { code: 'ECONNREFUSED' }), refused.message],
      [new Error('no: connect ECONNREFUSED', { cause: refused }), 'no: connect ECONNREFUSED'],
      [undefined, 'undefined was thrown'],
      [NonRetryableError, 'an instance of Function was thrown'],
      ['text', 'text'],
    ];
    const fail = ({ input }: { input: number }): never => {
      throw thrown[input]![0];
    };
    const step = { run: fail, compensate: null, retry: { attempts: 1 } };
    const definition = saga<number>('a').step('one', step);
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    for (const [i, [, message]] of thrown.entries()) {
      const run = await place.until(sagas.start(definition, `a${i}`, i));
      const error = await errorOf(place.until(run.result()));
      expect(error.message).toBe(`saga 'a${i}' was undone: ${message}`);
    }
  });

  it('parks if a step returns an oversized result', async () => {
    const long = 'x'.repeat(17 * 1024 * 1024);
    const undone: string[] = [];
    const step = { run: () => long, compensate: () => void undone.push('one') };
    const one = saga('a').step('one', step);
    const two = saga('b').transaction('one', { run: () => long, compensate: null });
    const place = new Fixture({ sagas: [one, two] });
    const sagas = await place.open();
    for (const definition of [one, two]) {
      const run = await place.until(sagas.start(definition, definition.name));
      const error = await errorOf(place.until(run.result()));
      expect(error.message).toMatch(/what it returned has more than 16777216 characters/);
    }
    expect(undone).toEqual([]);
  });

  it('cannot be opened twice in one process', async () => {
    let calls = 0;
    const run = (): Promise<number> =>
      new Promise((resolve) => place.clock.setTimer(100, () => resolve((calls += 1))));
    const definition = saga('a').step('one', { run, compensate: null });
    const place = new Fixture({ sagas: [definition] });
    const journal = await openJournal({ store: place.store, clock: place.clock });
    const sagas = await place.open({ journal });
    const { result } = await place.until(sagas.start(definition, 'a1'));
    const options = { store: place.store, journal, sagas: [definition], clock: place.clock };
    await expect(openSagas(options)).rejects.toThrow(
      /are already open; share them or close them first/,
    );
    expect(await place.until(result())).toEqual({ one: 1 });
    await place.until(sagas.close());
    await place.until((await place.until(openSagas(options))).close());
  });

  it('is rejected if its history and index cannot commit atomically', async () => {
    const store = new MemoryStore();
    await using journal = await openJournal({ store });
    const other = new MemoryStore();
    await expect(openSagas({ store: other, journal, sagas: [] })).rejects.toThrow(
      'the journal is in a different store',
    );
    const far: Journal = Object.create(journal, { store: { value: null } });
    await expect(openSagas({ store, journal: far, sagas: [] })).rejects.toThrow(
      'belongs to a cluster or another process',
    );
    await expect(openSagas({ store, sagas: [] })).rejects.toThrow(
      'pass that one as the journal option',
    );
  });
});
