import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, it } from 'vitest';
import { type Definition, NonRetryableError, saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

async function play(definition: Definition, input?: unknown, place = new Fixture({ sagas: [] })) {
  const sagas = await place.open({ sagas: [definition] });
  const run = await place.until(sagas.start(definition as never, 'a1', input as never));
  return place.until(run.result());
}

const refuse = (): never => {
  throw new NonRetryableError('declined');
};

describe('a callback', () => {
  it('receives the id of its saga', async () => {
    const definition = saga('a')
      .step('step', { run: ({ sagaId }) => sagaId, compensate: null })
      .transaction('local', { run: ({ sagaId }) => sagaId, compensate: null })
      .choice('which', ({ sagaId }) => sagaId as 'a1', { a1: (branch) => branch });
    expect(await play(definition)).toEqual({ step: 'a1', local: 'a1', which: 'a1' });
  });

  it('never runs in the asynchronous context of a request', async () => {
    const tenant = new AsyncLocalStorage<string>();
    const seen: unknown[] = [];
    const look = { run: () => void seen.push(tenant.getStore()), compensate: null };
    const definition = saga('a').step('one', look).sleep('pause', 5).transaction('two', look);
    const place = new Fixture({ sagas: [definition] });
    const sagas = await tenant.run('opener', () => place.open());
    const request = async (id: string) => (await sagas.start(definition, id)).result();
    await place.until(Promise.all(['x', 'y'].map((id) => tenant.run(id, request, id))));
    expect(seen).toEqual([undefined, undefined, undefined, undefined]);
  });

  it('is not called again when it makes a rejected request on its own saga', async () => {
    let calls = 0;
    const definition = saga('a').step('one', {
      run: ({ sagaId }): Promise<string | undefined> => {
        calls += 1;
        return errorOf(sagas.retry(sagaId)).then(({ code }) => code);
      },
      compensate: null,
    });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    expect(await place.until(run.result())).toEqual({ one: 'SAGA_NOT_POSSIBLE' });
    expect(calls).toBe(1);
  });
});

describe('catch', () => {
  it('supplies the result after the last attempt has timed out', async () => {
    let calls = 0;
    const definition = saga('a')
      .step('card', {
        run: ({ signal }) => {
          calls += 1;
          return new Promise<'paid'>((_, reject) => {
            signal.addEventListener('abort', () => reject(signal.reason));
          });
        },
        compensate: null,
        timeoutMs: 10,
        retry: { attempts: 2 },
        catch: ({ error }) => (error as Error).name,
      })
      .choice('way', ({ results }) => (results.card === 'paid' ? 'ship' : 'invoice'), {
        ship: (branch) => branch,
        invoice: (branch) => branch,
      });
    expect(await play(definition)).toEqual({ card: 'TimeoutError', way: 'invoice' });
    expect(calls).toBe(2);
  });

  it('leaves a step to be compensated only if it may have had an effect', async () => {
    const undone: unknown[] = [];
    const definition = saga('a')
      .step('refused', { run: refuse, compensate: () => undone.push('refused'), catch: () => 1 })
      .step('unclear', {
        run: () => Promise.reject(new Error('no reply')),
        compensate: ({ result }) => undone.push(['unclear', result]),
        catch: () => 2,
      })
      .step('rethrown', {
        run: refuse,
        compensate: null,
        catch: ({ error }) => {
          throw error;
        },
      });
    expect((await errorOf(play(definition))).message).toMatch(/was undone: declined/);
    expect(undone).toEqual([['unclear', undefined]]);
  });
});

describe('a fan-out', () => {
  function batch(place: Fixture, concurrency: number) {
    const seen = { running: 0, most: 0, done: [] as number[], undone: [] as number[] };
    const work = async (ms: number, log: number[]): Promise<number> => {
      seen.running += 1;
      seen.most = Math.max(seen.most, seen.running);
      await new Promise<void>((resolve) => place.clock.setTimer(ms, resolve));
      seen.running -= 1;
      log.push(ms);
      return 2 * ms;
    };
    const line = saga<number>('line').step('double', {
      run: ({ input }) => (input < 0 ? refuse() : work(input, seen.done)),
      compensate: ({ input }) => work(input, seen.undone),
    });
    const lines = saga<number[]>('batch').parallel('lines', line, ({ input }) => input, {
      concurrency,
    });
    return { seen, lines };
  }

  it.each([[[]], [[50, 1, 2, 3, 4, 5]]])('returns the results of %j in order', async (items) => {
    const place = new Fixture({ sagas: [] });
    const { seen, lines } = batch(place, 3);
    expect(await play(lines, items, place)).toEqual({
      lines: items.map((item) => ({ double: 2 * item })),
    });
    expect(seen.most).toBe(Math.min(3, items.length));
  });

  it('compensates exactly the items that ran, within the same limit', async () => {
    const place = new Fixture({ sagas: [] });
    const { seen, lines } = batch(place, 2);
    const error = await errorOf(play(lines, [50, 1, 2, 3, -1, 7], place));
    expect(error.code).toBe('SAGA_COMPENSATED');
    expect([seen.done, seen.undone.sort(), seen.most]).toEqual([[1, 2, 3, 50], [1, 2, 3, 50], 2]);
  });

  it('addresses the signal of an item by its index, and survives a changed limit', async () => {
    const line = saga<number>('line').signal('go');
    const limited = (concurrency: number) =>
      saga('a').parallel('lines', line, () => [0, 1], { concurrency });
    const place = new Fixture({ sagas: [limited(2)] });
    const before = await place.open();
    await place.until(before.start(limited(2), 'a1'));
    await place.until(before.signal('a1', 'lines/1/go', 'second'));
    const after = await place.open({ sagas: [limited(1)] });
    await place.until(after.signal('a1', 'lines/0/go', 'first'));
    expect(await place.until(after.result('a1'))).toEqual({
      lines: [{ go: 'first' }, { go: 'second' }],
    });
  });

  it('rejects invalid limits and items', async () => {
    const line = saga<number>('line').signal('go');
    expect(() => saga('a').parallel('lines', line, () => [], { concurrency: 0 })).toThrow(
      /concurrency must be/,
    );
    const wrong = saga('a').parallel('lines', line, () => 5 as never);
    expect((await errorOf(play(wrong))).message).toMatch(/the items must be an array, got 5/);
  });
});
