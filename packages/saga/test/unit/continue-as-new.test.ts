/** Endless sagas, which restart with a fresh history. */
import { describe, expect, it } from 'vitest';
import { type HistoryEntry, type Saga, type Sagas, saga, toMermaid } from '../../src/index.ts';
import { errorOf, FIRST_KEY_ROUND, Fixture } from './fixture.ts';

const keys: string[] = [];
const meter = saga<number>('meter')
  .signal('reading', { check: Number })
  .transaction('count', {
    run: ({ results }) => (results.reading === 5 ? undefined : results.reading),
    compensate: null,
  })
  .step('bill', {
    run: ({ input, results, idempotencyKey }) => {
      keys.push(idempotencyKey);
      return `${input} + ${results.reading}, ${results.count}`;
    },
    compensate: null,
  })
  .choice('more', ({ results }) => (results.reading === 0 ? 'no' : 'yes'), {
    yes: (branch) => {
      return branch.continueAsNew(({ input, results }) => input + (results.reading ?? 0));
    },
    no: (branch) => branch,
  });

async function historyOf(sagas: Sagas, id: string, after = 0): Promise<HistoryEntry[]> {
  const events: HistoryEntry[] = [];
  for await (const event of sagas.history(id, { after })) events.push(event);
  return events;
}

describe('a saga that continues as new', () => {
  it('consumes each signal once and in order, despite early arrival and crashes', async () => {
    keys.length = 0;
    const place = new Fixture({ sagas: [meter] });
    const first = await place.open();
    await place.until(first.start(meter, 'm1', 100));
    for (const reading of [3, 4, 5]) await place.until(first.signal('m1', 'reading', reading));
    const sagas = await place.open();
    await place.until(sagas.signal('m1', 'reading', 0));
    const results = await place.until(sagas.result('m1'));
    expect(results).toMatchObject({ reading: 0, bill: '112 + 0, 0', more: 'no' });
    expect(keys).toEqual([0, 1, 2, 3].map((n) => `m1/bill#${FIRST_KEY_ROUND + n}`));
  });

  it('keeps only the current round', async () => {
    const place = new Fixture({ sagas: [meter] });
    const sagas = await place.open();
    await place.until(sagas.start(meter, 'm1', 0));
    const early = await place.until(historyOf(sagas, 'm1'));
    const read = async (reading: number): Promise<number> => {
      await place.until(sagas.signal('m1', 'reading', reading));
      await place.clock.run(0);
      return Array.from(place.store.range()).length;
    };
    const entries = await read(7);
    for (let i = 0; i < 50; i += 1) expect(await read(7)).toBeLessThanOrEqual(entries + 1);
    const status = await place.until(sagas.describe('m1'));
    expect(status).toMatchObject({ round: 52, input: 51 * 7, state: 'waiting', results: {} });
    // A reader of a truncated round continues with the current one.
    const late = await place.until(historyOf(sagas, 'm1', early.at(-1)!.number));
    expect(late).toMatchObject([{ type: 'started', round: 52, firstInput: 0 }]);
    // Repeating `start` on every startup stays idempotent.
    await place.until(sagas.start(meter, 'm1', 0));
    expect((await errorOf(place.until(sagas.start(meter, 'm1', 1)))).code).toBe('SAGA_ID_TAKEN');
  });

  it('discards the transaction results of the previous round', async () => {
    const place = new Fixture({ sagas: [meter] });
    const sagas = await place.open();
    await place.until(sagas.start(meter, 'm1', 0));
    for (const reading of [4, 5]) await place.until(sagas.signal('m1', 'reading', reading));
    await place.until(sagas.signal('m1', 'reading', 0));
    await place.until(sagas.result('m1'));
    const twice = saga<number>('twice')
      .transaction('count', {
        run: ({ input }) => (input === 1 ? 'first' : undefined),
        compensate: null,
      })
      .choice('more', ({ input }) => (input === 1 ? 'yes' : 'no'), {
        yes: (branch) => branch.continueAsNew(({ input }) => input + 1),
        no: (branch) => branch,
      });
    const again = await place.open({ sagas: [twice, meter] });
    await place.until((await place.until(again.start(twice, 't1', 1))).result());
    expect((await place.until(again.describe('t1'))).results).toEqual({ more: 'no' });
  });

  it('compensates only the current round', async () => {
    const undone: unknown[] = [];
    const rent = saga<number>('rent')
      .step('charge', { run: () => 1, compensate: ({ input }) => undone.push(input) })
      .signal('month')
      .continueAsNew(({ input }) => input + 1);
    const place = new Fixture({ sagas: [rent] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(rent, 'r1', 1));
    for (let i = 0; i < 2; i += 1) await place.until(sagas.signal('r1', 'month'));
    // A new round starts its first step after a timer.
    await place.clock.run(5);
    await place.until(sagas.cancel('r1', 'moved out'));
    expect((await errorOf(place.until(run.result()))).message).toMatch(/undone: moved out/);
    expect(undone).toEqual([3]);
    expect((await errorOf(sagas.signal('r1', 'month'))).code).toBe('SAGA_NOT_POSSIBLE');
  });

  it('upgrades to the newest version', async () => {
    const later = saga<number>('meter', { version: 2 })
      .signal('reading')
      .step('thank', { run: ({ input }) => input, compensate: null });
    const place = new Fixture({ sagas: [meter] });
    const first = await place.open();
    await place.until(first.start(meter, 'm1', 5));
    const sagas = await place.open({ sagas: [meter, later] });
    const run = await place.until(sagas.start(meter, 'm1', 5));
    await place.until(sagas.signal('m1', 'reading', 2));
    await place.until(sagas.signal('m1', 'reading', 3));
    expect(await place.until(run.result())).toEqual({ reading: 3, thank: 7 });
    expect((await place.until(sagas.describe('m1'))).version).toBe(2);
  });

  it('does not starve other sagas, even if it never waits', async () => {
    const restless = saga('restless').continueAsNew(() => {});
    const other = saga('other').step('one', { run: () => 1, compensate: null });
    const place = new Fixture({ sagas: [restless, other] });
    const sagas = await place.open();
    await place.until(sagas.start(restless, 'r1'));
    const run = await place.until(sagas.start(other, 'o1'));
    expect(await place.until(run.result())).toEqual({ one: 1 });
    await place.until(sagas.close());
  });

  it('is parked if its input function throws, and continues after a retry', async () => {
    let isAway = true;
    const broken = saga('broken')
      .pivot('one', { run: () => 1 })
      .signal('go')
      .continueAsNew(() => {
        if (isAway) throw new Error('no input');
      });
    const place = new Fixture({ sagas: [broken] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(broken, 'b1'));
    await place.until(sagas.signal('b1', 'go'));
    expect((await errorOf(place.until(run.result()))).message).toMatch(
      /'continue as new'.*no input/,
    );
    isAway = false;
    await place.until(sagas.retry('b1'));
    await place.clock.run(5);
    expect(await place.until(sagas.describe('b1'))).toMatchObject({ round: 2, state: 'waiting' });
  });

  it('calls a step in each round, though a call of the round before hangs', async () => {
    const calls: string[] = [];
    let end = (_: string): void => {};
    const rent = saga('rent')
      .step('charge', {
        run: ({ idempotencyKey }) => {
          calls.push(idempotencyKey);
          if (calls.length > 1) return 'new';
          return new Promise<string>((resolve) => {
            end = resolve;
          });
        },
        timeoutMs: 10,
        compensate: null,
      })
      .signal('month')
      .continueAsNew(() => {});
    const place = new Fixture({ sagas: [rent] });
    const sagas = await place.open();
    await place.until(sagas.start(rent, 'r1'));
    await place.clock.run(100);
    await place.until(sagas.signal('r1', 'month'));
    await place.until(sagas.skip('r1', 'charge', 'by hand'));
    end('old');
    await place.clock.run(5);
    expect(calls).toEqual([0, 1].map((n) => `r1/charge#${FIRST_KEY_ROUND + n}`));
    expect((await place.until(sagas.describe('r1'))).results).toEqual({ charge: 'new' });
  });

  it('responds to requests while it closes between two rounds', async () => {
    const endless = saga('endless')
      .signal('go')
      .continueAsNew(() => {});
    // Tries each delay, because the number of ticks per append is up to the journal.
    for (let turns = 0; turns < 30; turns += 1) {
      const place = new Fixture({ sagas: [endless] });
      const sagas = await place.open();
      await place.until(sagas.start(endless, 'e1'));
      await place.clock.run(10);
      const first = sagas.signal('e1', 'go');
      for (let turn = 0; turn < turns; turn += 1) await undefined;
      const told = [first, sagas.signal('e1', 'go'), sagas.close()];
      await place.until(Promise.allSettled(told));
    }
  });

  it('is drawn as a cycle', () => {
    const drawing = toMermaid(meter);
    expect(drawing).toContain('("continue as new")');
    expect(drawing).toMatch(/s5 --> start\n/);
    expect(drawing).toContain('|no| done');
    expect(toMermaid(saga('a').continueAsNew(() => {}))).not.toContain('done');
  });

  it('allows no later step, and cannot be included in another saga', () => {
    const endless = saga('a').continueAsNew(() => {});
    expect(() => endless.sleep('more', 5)).toThrow(/no step can come after it/);
    expect(() => saga('b').include('a', endless, () => {})).toThrow(
      /never ends and cannot be included/,
    );
    const within = (branch: Saga) => branch.continueAsNew(() => {});
    expect(() => saga('c').parallel({ left: within })).toThrow(/parallel branch/);
    const choice = { a: (b: Saga) => b.choice('x', () => 'a', { a: within }) };
    expect(() => saga('d').parallel(choice)).toThrow(/parallel branch/);
  });
});
