import { sleep } from '@ds/clock';
import { type Journal, openJournal } from '@ds/journal';
import { describe, expect, it } from 'vitest';
import { cancellation, RunCore } from '../../src/core/run-core.ts';
import {
  type Definition,
  type HistoryEntry,
  NonRetryableError,
  replay,
  saga,
} from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

/** Orders whose payment hangs until `open` is set, and is declined for the id 'declined'. */
function shop(attempts = 1) {
  const effects: string[] = [];
  const gate = { open: false };
  const payment = {
    retry: { attempts },
    run: ({ sagaId, attempt }: { sagaId: string; attempt: number }) => {
      if (sagaId === 'declined') throw new NonRetryableError('declined');
      effects.push(`charge ${sagaId} ${attempt}`);
      return gate.open ? undefined : new Promise<void>(() => {});
    },
    compensate: ({ sagaId }: { sagaId: string }) => void effects.push(`refund ${sagaId}`),
  };
  return { effects, gate, payment, order: saga('order').step('payment', payment) };
}

describe('a step that waits for a slot', () => {
  it('is not counted as attempted, however often the worker crashes', async () => {
    const { effects, gate, order } = shop(9);
    const place = new Fixture({ sagas: [order], maxRunning: 1 });
    let sagas = await place.open();
    for (const id of ['a', 'b', 'declined']) await place.until(sagas.start(order, id));
    await place.open();
    await place.clock.run(0);
    gate.open = true;
    sagas = await place.open();
    await place.until(Promise.allSettled(['a', 'b', 'declined'].map((id) => sagas.result(id))));
    expect(effects.filter((effect) => !effect.includes(' a '))).toEqual(['charge b 1']);
  });

  it('runs once after a crash if it allows one attempt, also when a sleep made it due', async () => {
    const { effects, gate, payment, order } = shop();
    const delayed = saga('delayed').sleep('wait', 50).step('payment', payment);
    const place = new Fixture({ sagas: [order, delayed], maxRunning: 1 });
    let sagas = await place.open();
    await place.until(sagas.start(delayed, 'c'));
    for (const id of ['a', 'b']) await place.until(sagas.start(order, id));
    await place.clock.run(100);
    gate.open = true;
    sagas = await place.open();
    await place.until(Promise.allSettled(['a', 'b', 'c'].map((id) => sagas.result(id))));
    expect(effects.sort()).toEqual(['charge a 1', 'charge b 1', 'charge c 1', 'refund a']);
  });

  it('counts as attempted once it has left the queue', async () => {
    const { effects, gate, order } = shop();
    const place = new Fixture({ sagas: [order], maxRunning: 1 });
    let sagas = await place.open();
    for (const id of ['a', 'b']) await place.until(sagas.start(order, id));
    sagas = await place.open();
    await place.until(errorOf(sagas.result('a')));
    await place.clock.run(10);
    gate.open = true;
    sagas = await place.open();
    await place.until(errorOf(sagas.result('b')));
    expect(effects).toEqual(['charge a 1', 'refund a', 'charge b 1', 'refund b']);
  });

  it('is not compensated when its saga is cancelled', async () => {
    const { effects, order } = shop();
    const place = new Fixture({ sagas: [order], maxRunning: 1 });
    const sagas = await place.open();
    for (const id of ['a', 'b']) await place.until(sagas.start(order, id));
    await place.until(sagas.cancel('b', 'changed my mind'));
    expect(await place.until(sagas.describe('b'))).toMatchObject({ ending: 'compensated' });
    expect(effects).toEqual(['charge a 1']);
  });
});

describe('a step whose long saga has given up its slot', () => {
  const STEPS = 400;

  /** Returns as soon as an order, whose payment hangs, has taken the only slot from the payroll. */
  async function displaced() {
    const { effects, gate, order } = shop();
    const [paid, undone] = [[] as number[], [] as number[]];
    const payroll = saga('payroll', async (ctx) => {
      for (let n = 0; n < STEPS; n += 1) {
        await ctx.step(`pay ${n}`, {
          retry: { attempts: 1 },
          run: () => sleep(place.clock, 1).then(() => void paid.push(n)),
          compensate: () => void undone.push(n),
        });
      }
    });
    const place = new Fixture({ sagas: [payroll, order], maxRunning: 1 });
    const sagas = await place.open();
    await place.until(sagas.start(payroll, 'p'));
    await place.until(sagas.start(order, 'a'));
    while (effects.length === 0) await place.clock.run(0.5);
    expect(paid.length).toBeGreaterThan(0);
    expect(paid.length).toBeLessThan(STEPS);
    gate.open = true;
    return { place, sagas, paid, undone };
  }

  it('loses no attempt in a crash', async () => {
    const { place, paid, undone } = await displaced();
    await place.until((await place.open()).result('p'));
    expect([paid.length, undone]).toEqual([STEPS, []]);
  });

  it('is not compensated when its saga is cancelled', async () => {
    const { place, sagas, paid, undone } = await displaced();
    await place.until(sagas.cancel('p'));
    await place.until(errorOf((await place.open()).result('p')));
    expect(undone).toEqual(paid.toReversed());
  });
});

describe('a pivot that waits for a slot', () => {
  /** Order 'b' has reserved stock, and its pivot is due while saga 'a' holds the only slot. */
  async function queuedPivot() {
    const { effects, gate, payment } = shop();
    const order = saga('order')
      .transaction('stock', { run: () => {}, compensate: () => void effects.push('restock') })
      .signal('confirmed')
      .pivot('payment', { run: payment.run });
    const blocker = saga('blocker').step('payment', payment);
    const place = new Fixture({ sagas: [order, blocker], maxRunning: 1 });
    const sagas = await place.open();
    await place.until(sagas.start(order, 'b'));
    await place.clock.run(10);
    await place.until(sagas.start(blocker, 'a'));
    await place.until(sagas.signal('b', 'confirmed'));
    return { effects, gate, order, place, sagas };
  }

  const cancelled = {
    ending: 'compensated',
    cause: { name: 'Cancelled', message: 'changed my mind' },
  };

  it('never runs once its saga is cancelled, also after a crash', async () => {
    const { effects, gate, place, sagas } = await queuedPivot();
    await place.until(sagas.cancel('b', 'changed my mind'));
    gate.open = true;
    const reopened = await place.open();
    await place.until(Promise.allSettled(['a', 'b'].map((id) => reopened.result(id))));
    expect(await place.until(reopened.describe('b'))).toMatchObject(cancelled);
    expect(effects.sort()).toEqual(['charge a 1', 'refund a', 'restock']);
  });

  it('leaves a history that a worker without `queued`, as of 0.3.0, replays', async () => {
    const { order, place, sagas } = await queuedPivot();
    await place.until(sagas.cancel('b', 'changed my mind'));
    const reopened = await place.open();
    await place.until(errorOf(reopened.result('b')));
    const known: HistoryEntry[] = [];
    for await (const event of reopened.history('b')) {
      if (event.type !== 'queued' && event.type !== 'admitted') known.push(event);
    }
    expect(replay(order, known)).toMatchObject(cancelled);
  });

  it('forbids cancellation once it has left the queue', async () => {
    const { effects, place } = await queuedPivot();
    const sagas = await place.open({ maxRunning: 2 });
    await place.clock.run(10);
    expect(effects).toContain('charge b 1');
    expect((await errorOf(place.until(sagas.cancel('b')))).code).toBe('SAGA_NOT_POSSIBLE');
  });

  it('forbids cancellation if an earlier attempt may have had an effect', () => {
    const order = saga('order').pivot('payment', { run: () => {} });
    const queuedAfter = (atMs: number): RunCore => {
      const core = new RunCore(order, 'b');
      core.apply({ type: 'started', saga: 'order', version: 1, input: null, atMs: 0, by: 'old' });
      core.apply({ type: 'resumed', atMs, by: 'new' });
      core.apply({ type: 'queued', steps: ['payment'] });
      return core;
    };
    const cancel = (core: RunCore): void => core.apply(cancellation(core, 'changed my mind'));
    expect(() => cancel(queuedAfter(5))).toThrow('its pivot is running');
    expect(() => cancel(queuedAfter(-1))).not.toThrow();
  });
});

describe('a step that becomes due just as compensation begins', () => {
  it('is not compensated when another item of its fan-out fails', async () => {
    const { effects, gate, payment } = shop();
    gate.open = true;
    const line = saga<number>('line')
      .step('check', {
        run: ({ input }) => {
          if (input === 2) throw new NonRetryableError('out of stock');
        },
        compensate: null,
      })
      .step('payment', payment);
    const order = saga('order').parallel('lines', line, () => [0, 1, 2]);
    const place = new Fixture({ sagas: [order] });
    const sagas = await place.open();
    await place.until(errorOf(sagas.start(order, 'a').then((run) => run.result())));
    expect(effects).toEqual([]);
  });

  it('is not compensated when its saga is cancelled during the previous append', async () => {
    const { effects, payment } = shop();
    const order = saga('order')
      .transaction('stock', {
        run: (): void => void sagas.cancel('a', 'changed my mind'),
        compensate: () => void effects.push('restock'),
      })
      .step('payment', payment);
    const place = new Fixture({ sagas: [order] });
    const sagas = await place.open();
    await place.until(errorOf(sagas.start(order, 'a').then((run) => run.result())));
    expect(effects).toEqual(['restock']);
  });
});

it('a saga that a client gave to a dead worker has not been attempted', async () => {
  const { effects, gate, order } = shop();
  gate.open = true;
  const place = new Fixture({ sagas: [], leaseMs: 300 });
  const inner = await openJournal({ store: place.store, clock: place.clock });
  const join = (life: { isDead: boolean }, ...sagas: Definition[]) => {
    const journal: Partial<Journal> = {
      append: (...args) => (life.isDead ? new Promise(() => {}) : inner.append(...args)),
      async *read(options) {
        for await (const record of inner.read(options)) if (!life.isDead) yield record;
      },
      head: (stream) => inner.head(stream),
      retain: (stream, limits) => inner.retain(stream, limits),
      deleteStream: (...args) => inner.deleteStream(...args),
    };
    return place.openBeside({ journal: { ...journal, store: null } as Journal, sagas });
  };
  const first = { isDead: false };
  await place.until((await join(first, order)).start(order, 'a').then((run) => run.result()));
  const client = await join({ isDead: false });
  first.isDead = true;
  const run = await place.until(client.startByName('order', 'b'));
  await join({ isDead: false }, order);
  await place.until(run.result());
  expect(effects).toEqual(['charge a 1', 'charge b 1']);
});

describe('a fan-out after the pivot', () => {
  it('parks a failed item, finishes the others, and compensates nothing', async () => {
    const effects: string[] = [];
    let isRoadClosed = true;
    const parcel = saga<string>('parcel').step('ship', {
      run: ({ input }) => {
        if (input === 'b' && isRoadClosed) throw new NonRetryableError('road closed');
        return effects.push(input);
      },
      compensate: () => void effects.push('recalled'),
    });
    const order = saga<string[]>('order')
      .pivot('charge', { run: () => 'paid' })
      .parallel('parcels', parcel, ({ input }) => input, { concurrency: 2 })
      .include('invoice', parcel, () => 'invoice');
    const place = new Fixture({ sagas: [order] });
    let sagas = await place.open();
    await place.until(sagas.start(order, 'o', ['a', 'b', 'c']));
    await place.clock.run(100);
    expect(effects).toEqual(['a', 'c']);
    expect(await place.until(sagas.describe('o'))).toMatchObject({ state: 'parked' });
    expect((await errorOf(place.until(sagas.compensate('o')))).code).toBe('SAGA_NOT_POSSIBLE');

    isRoadClosed = false;
    sagas = await place.open();
    await place.until(sagas.retry('o'));
    const parcels = [{ ship: 1 }, { ship: 3 }, { ship: 2 }];
    expect(await place.until(sagas.result('o'))).toMatchObject({ parcels, invoice: { ship: 4 } });
  });
});
