import { type Journal, openJournal } from '@ds/journal';
import type { Bounds, Entry } from '@ds/storage';
import { describe, expect, it } from 'vitest';
import { NonRetryableError, type Saga, saga, toMermaid } from '../../src/index.ts';
import { errorOf, FIRST_KEY_ROUND, Fixture } from './fixture.ts';

interface Order {
  readonly item: string;
}

/** Three steps that log their calls. */
function order(log: string[], fails: (name: string) => void = () => {}): Saga<Order> {
  const does = (name: string) => () => {
    fails(name);
    log.push(name);
    return `${name} done`;
  };
  return saga<Order>('order')
    .step('stock', { run: does('reserve'), compensate: does('release') })
    .step('payment', { run: does('charge'), compensate: does('refund') })
    .step('parcel', { run: does('ship'), compensate: null });
}

describe('a saga', () => {
  it('runs its steps in order and returns their results', async () => {
    const log: string[] = [];
    const definition = order(log);
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'o1', { item: 'tea' }));
    const result = { stock: 'reserve done', payment: 'charge done', parcel: 'ship done' };
    expect(await place.until(run.result())).toEqual(result);
    expect(log).toEqual(['reserve', 'charge', 'ship']);
    expect(await place.until(sagas.result('o1'))).toEqual(result);
  });

  it('compensates in reverse order after a non-retryable error', async () => {
    const log: string[] = [];
    const definition = order(log, (name) => {
      if (name === 'ship') throw new NonRetryableError('no courier');
    });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'o1', { item: 'tea' }));
    const error = await errorOf(place.until(run.result()));
    expect(error.code).toBe('SAGA_COMPENSATED');
    expect(error.message).toMatch(/no courier/);
    expect(log).toEqual(['reserve', 'charge', 'refund', 'release']);
  });

  it('retries a failed step, and compensates it too when the attempts run out', async () => {
    const attempts: number[] = [];
    const undone: unknown[] = [];
    const definition = saga('a').step('pay', {
      run: ({ attempt }) => {
        attempts.push(attempt);
        throw new Error('no reply');
      },
      compensate: ({ result }) => undone.push(result),
    });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    expect((await errorOf(place.until(run.result()))).code).toBe('SAGA_COMPENSATED');
    expect(attempts).toEqual([1, 2, 3, 4, 5]);
    expect(undone).toEqual([undefined]);
  });

  it('hands a step the same idempotency key at every attempt', async () => {
    const keys: string[] = [];
    const definition = saga('a').step('pay', {
      run: ({ idempotencyKey, attempt }) => {
        keys.push(idempotencyKey);
        if (attempt < 3) throw new Error('no reply');
      },
      compensate: null,
    });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    await place.until(run.result());
    expect(keys).toEqual(Array(3).fill(`a1/pay#${FIRST_KEY_ROUND}`));
  });

  it('resumes in a new worker at the step where the first was killed', async () => {
    const log: string[] = [];
    let isKilled = true;
    const definition = saga('a')
      .step('one', { run: () => log.push('one'), compensate: null })
      .step('two', {
        run: ({ attempt }) => {
          log.push(`two, attempt ${attempt}`);
          return isKilled ? new Promise<string>(() => {}) : 'done';
        },
        compensate: null,
      });
    const place = new Fixture({ sagas: [definition] });
    const first = await place.open();
    await place.until(first.start(definition, 'a1'));
    await place.clock.run(0);
    isKilled = false;
    const second = await place.open();
    expect(await place.until(second.result('a1'))).toEqual({ one: 1, two: 'done' });
    expect(log).toEqual(['one', 'two, attempt 1', 'two, attempt 2']);
  });

  it('sleeps for a month across a restart, without using memory', async () => {
    const month = 30 * 86_400_000;
    const definition = saga('a')
      .sleep('pause', month)
      .step('remind', { run: () => 'sent', compensate: null });
    const place = new Fixture({ sagas: [definition] });
    const first = await place.open();
    await place.until(first.start(definition, 'a1'));
    await place.clock.run(0);
    expect(first.status().running).toBe(0);
    await place.until(first.close());
    const sagas = await place.open();
    place.clock.advance(month - 1);
    await place.clock.run(0);
    expect((await place.until(sagas.describe('a1'))).state).toBe('asleep');
    place.clock.advance(1);
    expect(await place.until(sagas.result('a1'))).toEqual({ remind: 'sent' });
  });

  it('consumes a signal once, even if it arrives early', async () => {
    const definition = saga('a')
      .sleep('pause', 1_000)
      .signal('approved', { check: (payload) => Boolean(payload) })
      .signal('never', { timeoutMs: 1_000 });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    await sagas.signal('a1', 'approved', 1);
    await sagas.signal('a1', 'approved', 0);
    expect(await place.until(run.result())).toEqual({ approved: true });
    const late = await errorOf(place.until(sagas.signal('a1', 'approved', 1)));
    expect(late.code).toBe('SAGA_NOT_POSSIBLE');
    const unknown = await errorOf(place.until(sagas.signal('none', 'approved')));
    expect(unknown.code).toBe('SAGA_NOT_FOUND');
  });

  it('rejects a signal after it has continued without it', async () => {
    const definition = saga('a')
      .signal('approved', { timeoutMs: 1_000 })
      .sleep('pause', 1_000)
      .step('last', { run: () => Promise.reject(new NonRetryableError('no')), compensate: null })
      .signal('never');
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    await place.until(sagas.start(definition, 'a1'));
    await place.clock.run(1_500);
    const late = await errorOf(place.until(sagas.signal('a1', 'approved')));
    expect(late.code).toBe('SAGA_NOT_POSSIBLE');
    expect(late.message).toMatch(/'approved' is too late/);
  });

  it('still wakes up after a call was rejected during its sleep', async () => {
    const definition = saga('a')
      .signal('go', { timeoutMs: 5 })
      .sleep('night', 1_000)
      .step('one', { run: () => 'awake', compensate: null });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    await place.clock.run(100);
    const late = [() => sagas.signal('a1', 'go'), () => sagas.retry('a1')];
    for (const call of late) {
      expect((await errorOf(place.until(call()))).code).toBe('SAGA_NOT_POSSIBLE');
    }
    expect(await place.until(run.result())).toMatchObject({ one: 'awake' });
  });

  it('delivers a signal to one sub-saga, not to all that wait for that name', async () => {
    const approval = saga('approval').signal('approve');
    const definition = saga('a')
      .include('manager', approval, () => undefined)
      .include('director', approval, () => undefined);
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    const unclear = await errorOf(place.until(sagas.signal('a1', 'approve', 'Ada')));
    expect(unclear.message).toMatch(/'manager\/approve' or 'director\/approve'/);
    await place.until(sagas.signal('a1', 'manager/approve', 'Ada'));
    await place.clock.run(0);
    expect((await place.until(sagas.describe('a1'))).state).toBe('waiting');
    await place.until(sagas.signal('a1', 'director/approve', 'Bob'));
    const results = { manager: { approve: 'Ada' }, director: { approve: 'Bob' } };
    expect(await place.until(run.result())).toEqual(results);
  });

  it('keeps its results if it reuses an id that is being removed', async () => {
    const definition = saga<number>('a')
      .transaction('one', { run: ({ input }) => input, compensate: null })
      .signal('go');
    const place = new Fixture({ sagas: [definition] });
    const { store, clock } = place;
    const embedded = await openJournal({ store, clock });
    const slow: Journal = Object.assign(Object.create(embedded), {
      append: (...args: Parameters<Journal['append']>) => embedded.append(...args),
      read: (...args: Parameters<Journal['read']>) => embedded.read(...args),
      head: (stream: string) => embedded.head(stream),
      deleteStream: async (stream: string) => {
        await embedded.deleteStream(stream);
        await new Promise<void>((resolve) => clock.setTimer(100, resolve));
      },
    });
    const sagas = await place.open({ journal: slow, retentionMs: 1_000 });
    const end = async (id: string): Promise<unknown> => {
      await place.until(sagas.signal(id, 'go'));
      return place.until(sagas.result(id));
    };
    await place.until(sagas.start(definition, 'a1', 1));
    await end('a1');
    await clock.run(20_000);
    // Unloading a saga can trigger a retention sweep.
    await place.until(sagas.start(definition, 'a2', 1));
    await clock.run(0);
    await place.until(sagas.start(definition, 'a1', 2));
    await clock.run(200);
    expect(await end('a1')).toEqual({ one: 2 });
  });

  it('takes the chosen branch, and runs parallel ones concurrently', async () => {
    const running = { now: 0, most: 0 };
    const step = {
      run: async () => {
        running.now += 1;
        running.most = Math.max(running.most, running.now);
        await new Promise<void>((resolve) => place.clock.setTimer(10, resolve));
        running.now -= 1;
        return 1;
      },
      compensate: null,
    };
    const definition = saga<number>('a')
      .choice('size', ({ input }) => (input > 10 ? 'big' : 'small'), {
        big: (branch) => branch.step('lorry', step),
        small: (branch) => branch.step('bicycle', step),
      })
      .parallel({
        left: (branch) => branch.step('invoice', step),
        right: (branch) => branch.step('label', step).step('box', step),
      });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1', 11));
    const results = await place.until(run.result());
    expect(results).toEqual({ size: 'big', lorry: 1, invoice: 1, label: 1, box: 1 });
    expect(running.most).toBe(2);
  });

  it('is compensated together with an included saga', async () => {
    const log: string[] = [];
    const trip = saga<string>('trip').step('hotel', {
      run: ({ input }) => `hotel in ${input}`,
      compensate: ({ result }) => log.push(`no ${result}`),
    });
    const definition = saga('a')
      .include('travel', trip, () => 'Rome')
      .step('visa', {
        run: ({ results }) => {
          log.push(results.travel.hotel);
          throw new NonRetryableError('no visa');
        },
        compensate: null,
      });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    expect((await errorOf(place.until(run.result()))).code).toBe('SAGA_COMPENSATED');
    expect(log).toEqual(['hotel in Rome', 'no hotel in Rome']);
  });

  it('changes your own data in one commit with its history', async () => {
    const key = new TextEncoder().encode('stock of tea');
    const definition = saga('a')
      .transaction('stock', {
        run: ({ tx }) => {
          const left = (tx.get(key)?.[0] ?? 0) - 1;
          tx.put(key, Uint8Array.of(left));
          if (left < 0) throw new Error('sold out');
          return left;
        },
        compensate: ({ tx, result = 0 }) => tx.put(key, Uint8Array.of(result + 1)),
      })
      .step('parcel', {
        run: ({ results }) => {
          if (results.stock === 0) throw new NonRetryableError('the last one stays in the window');
        },
        compensate: null,
      });
    const place = new Fixture({ sagas: [definition] });
    await place.store.write([{ type: 'put', key, value: Uint8Array.of(2) }]);
    const sagas = await place.open();
    const sell = (id: string): Promise<unknown> => {
      return place.until(sagas.start(definition, id).then((run) => run.result()));
    };
    expect(await sell('a1')).toEqual({ stock: 1 });
    expect((await errorOf(sell('a2'))).message).toMatch(/window/);
    expect(place.store.get(key)).toEqual(Uint8Array.of(1));
    await place.store.write([{ type: 'put', key, value: Uint8Array.of(0) }]);
    expect((await errorOf(sell('a3'))).message).toMatch(/sold out/);
    expect(place.store.get(key)).toEqual(Uint8Array.of(0));
  });

  it('aborts a step that times out, and parks one that ignores the abort', async () => {
    let calls = 0;
    const definition = saga('a').step('slow', {
      timeoutMs: 1_000,
      run: ({ signal }) => {
        calls += 1;
        return new Promise<void>((_, reject) => {
          signal.addEventListener('abort', () => reject(signal.reason));
        });
      },
      retry: { attempts: 2 },
      compensate: null,
    });
    const deaf = saga('deaf').step('slow', {
      timeoutMs: 1_000,
      run: () => new Promise<void>(() => {}),
      compensate: null,
    });
    const place = new Fixture({ sagas: [definition, deaf] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    expect((await errorOf(place.until(run.result()))).message).toMatch(/longer than 1000 ms/);
    expect(calls).toBe(2);
    const stuck = await place.until(sagas.start(deaf, 'd1'));
    const error = await errorOf(place.until(stuck.result()));
    expect(error.code).toBe('SAGA_PARKED');
    expect(error.message).toMatch(/slow.*still runs/);
  });

  it('does not compensate a stuck step when a parallel branch fails', async () => {
    const calls: string[] = [];
    let finish = (): void => {};
    let refuse = (_: Error): void => {};
    const definition = saga('a').parallel({
      left: (branch) =>
        branch.step('slow', {
          timeoutMs: 1_000,
          run: () => new Promise<void>((done) => (finish = done)).then(() => calls.push('ran')),
          compensate: () => calls.push('compensated'),
        }),
      right: (branch) =>
        branch.step('refused', {
          run: () => new Promise<void>((_, reject) => (refuse = reject)),
          compensate: null,
        }),
    });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    await place.clock.run(3_000);
    refuse(new NonRetryableError('no'));
    await place.clock.run(1_000);
    expect(calls).toEqual([]);
    expect((await errorOf(place.until(run.result()))).message).toMatch(/slow.*still runs/);

    finish();
    await place.clock.run(0);
    await place.until(sagas.retry('a1'));
    expect((await errorOf(place.until(run.result()))).code).toBe('SAGA_COMPENSATED');
    expect(calls).toEqual(['ran', 'compensated']);
  });

  it.each(['retry', 'cancel'])('parks again if a stuck step outlasts a %s', async (command) => {
    let calls = 0;
    const definition = saga('a').step('slow', {
      timeoutMs: 1_000,
      run: () => new Promise<void>(() => (calls += 1)),
      compensate: null,
    });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    await place.until(sagas.start(definition, 'a1'));
    if (command === 'cancel') await place.until(sagas.cancel('a1'));
    for (let round = 0; round < 3; round += 1) {
      await place.clock.run(3_000);
      expect(await sagas.list({ state: 'parked' })).toHaveLength(1);
      await place.until(sagas.retry('a1'));
    }
    expect(calls).toBe(1);
  });

  it.each([100 * 365 * 86_400_000, Number.MAX_SAFE_INTEGER])(
    'is kept if its retention of %d ms reaches back before 1970',
    async (retentionMs) => {
      let calls = 0;
      const definition = saga('a').step('one', { run: () => (calls += 1), compensate: null });
      const place = new Fixture({ sagas: [definition], retentionMs });
      for (let i = 0; i < 2; i += 1) {
        const sagas = await place.open();
        await place.clock.run(1_000);
        const run = await place.until(sagas.start(definition, 'a1'));
        await place.until(run.result());
        await place.until(sagas.close());
      }
      expect(calls).toBe(1);
    },
  );

  it('is removed with all its data after the retention period', async () => {
    const definition = saga('a').transaction('one', { run: () => 'kept', compensate: null });
    const place = new Fixture({ sagas: [definition], retentionMs: 60_000 });
    const sagas = await place.open();
    const empty = [...place.store.range()].length;
    const run = await place.until(sagas.start(definition, 'a1'));
    await place.until(run.result());
    await place.clock.run(50_000);
    const soon = await place.open();
    expect((await place.until(soon.describe('a1'))).results).toEqual({ one: 'kept' });
    await place.clock.run(50_000);
    const late = await place.open();
    expect((await errorOf(place.until(late.describe('a1')))).code).toBe('SAGA_NOT_FOUND');
    // The journal keeps a tombstone and its index key for 30 days.
    expect([...place.store.range()].length).toBeLessThanOrEqual(empty + 2);
    expect(place.clock.pendingTimers).toBe(0);
  });

  it('keeps its results when a saga whose id is a prefix of its own is removed', async () => {
    const definition = saga('a').transaction('one', { run: () => 'kept', compensate: null });
    const place = new Fixture({ sagas: [definition], retentionMs: 60_000 });
    const sagas = await place.open();
    await place.until(sagas.start(definition, 'a1'));
    await place.clock.run(50_000);
    await place.until(sagas.start(definition, 'a17'));
    await place.clock.run(20_000);
    const late = await place.open();
    expect((await errorOf(place.until(late.describe('a1')))).code).toBe('SAGA_NOT_FOUND');
    expect((await place.until(late.describe('a17'))).results).toEqual({ one: 'kept' });
  });

  it('keeps no timer of a step while the result of that step is being written', async () => {
    const run = (): void => {
      place.store.write = () => new Promise(() => {});
    };
    const definition = saga('a').step('one', { run, compensate: null });
    const place: Fixture = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    await place.clock.run(0);
    const timersBefore = place.clock.pendingTimers;

    await place.until(sagas.start(definition, 'a1'));
    await place.clock.run(0);
    // A test that runs all timers would otherwise move its clock by the step's timeout.
    expect(place.clock.pendingTimers).toBe(timersBefore);
  });

  it('respects maxRunning, and the other sagas wait on disk', async () => {
    const running = { now: 0, most: 0 };
    const definition = saga('a').step('one', {
      run: async () => {
        running.now += 1;
        running.most = Math.max(running.most, running.now);
        await new Promise<void>((resolve) => place.clock.setTimer(10, resolve));
        running.now -= 1;
      },
      compensate: null,
    });
    const place = new Fixture({ sagas: [definition], maxRunning: 3 });
    const sagas = await place.open();
    const ids = Array.from({ length: 20 }, (_, i) => `a${i}`);
    const runs = await place.until(Promise.all(ids.map((id) => sagas.start(definition, id))));
    await place.until(Promise.all(runs.map((run) => run.result())));
    expect(running).toEqual({ now: 0, most: 3 });
  });

  it('is drawn with the progress of its steps', async () => {
    const step = { run: () => 1, compensate: null };
    const definition = saga('a')
      .choice('size', () => 'small', { big: (b) => b.step('lorry', step), small: (b) => b })
      .signal('received');
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    await place.until(sagas.start(definition, 'a1'));
    await place.clock.run(0);
    const lines = toMermaid(definition, await place.until(sagas.describe('a1'))).split('\n');
    expect(lines.slice(0, 10)).toEqual([
      'flowchart TD',
      '  start(("a"))',
      '  s1{"size"}:::ended',
      '  start --> s1',
      '  s2["lorry"]',
      '  s1 -->|big| s2',
      '  s3>"received"]:::waiting',
      '  s2 --> s3',
      '  s1 -->|small| s3',
      '  done((" "))',
    ]);
  });

  it('adds no startup cost while it sleeps, regardless of the number of sagas', async () => {
    const definition = saga('a')
      .sleep('pause', 1_000)
      .step('one', { run: () => 1, compensate: null });
    const place = new Fixture({ sagas: [definition] });
    const first = await place.open();
    const start = (i: number): Promise<unknown> => first.start(definition, `a${i}`);
    await place.until(Promise.all(Array.from({ length: 2_000 }, (_, i) => start(i))));
    let read = 0;
    const counting = new Proxy(place.store, {
      get: (store, name) => {
        if (name !== 'range') {
          const value = Reflect.get(store, name, store) as unknown;
          return typeof value === 'function' ? value.bind(store) : value;
        }
        return function* (bounds: Bounds): Generator<Entry> {
          for (const entry of store.range(bounds)) {
            read += 1;
            yield entry;
          }
        };
      },
    });
    const second = await place.open({ store: counting });
    expect(read).toBeLessThan(20);
    expect(second.status().running).toBe(0);
    place.clock.advance(1_000);
    expect(await place.until(second.result('a1999'))).toEqual({ one: 1 });
  });
});
