/** Regression tests for bugs reported against other libraries. The titles cite the reports. */
import { type AppendOptions, type Journal, openJournal, type StreamWrite } from '@ds/journal';
import type { Transaction } from '@ds/storage';
import { expect, it } from 'vitest';
import { NonRetryableError, saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

it('cancelling a saga does not cancel its compensations (temporalio/sdk-java#305)', async () => {
  const log: string[] = [];
  const definition = saga('a')
    .step('hotel', {
      run: () => 'room 7',
      compensate: async ({ signal, result }) => {
        await new Promise<void>((resolve) => place.clock.setTimer(50, resolve));
        log.push(`${result} given back, aborted: ${signal.aborted}`);
      },
    })
    .step('flight', {
      run: ({ signal }) =>
        new Promise<void>((_, reject) => {
          signal.addEventListener('abort', () => {
            log.push('flight stopped');
            reject(signal.reason);
          });
        }),
      compensate: ({ result }) => log.push(`flight may be booked: ${result}`),
    });
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  const run = await place.until(sagas.start(definition, 'a1'));
  await place.clock.run(0);
  await sagas.cancel('a1', 'the customer changed her mind');
  expect((await errorOf(sagas.cancel('a1'))).code).toBe('SAGA_NOT_POSSIBLE');
  expect((await errorOf(place.until(run.result()))).message).toMatch(/changed her mind/);
  expect(log).toEqual([
    'flight stopped',
    'flight may be booked: undefined',
    'room 7 given back, aborted: false',
  ]);
});

it('a database outage delays sagas and loses none (dbos-inc/dbos-transact-py#716)', async () => {
  const definition = saga('a').step('one', {
    run: () => new Promise<string>((resolve) => place.clock.setTimer(100, () => resolve('done'))),
    compensate: null,
  });
  const place = new Fixture({ sagas: [definition] });
  const { store, clock } = place;
  const journal = await openJournal({ store, clock });
  let isAway = false;
  const shaky: Journal = {
    append: async (...args) => {
      if (isAway) throw new Error('the connection was refused');
      return journal.append(...args);
    },
    read: (options) => {
      if (isAway) throw new Error('the connection was refused');
      return journal.read(options);
    },
    head: (stream) => journal.head(stream),
    deleteStream: (...args) => journal.deleteStream(...args),
    retain: (...args) => journal.retain(...args),
    checkpoint: (follower) => journal.checkpoint(follower),
    moveCheckpoint: (...args) => journal.moveCheckpoint(...args),
    close: () => journal.close(),
    [Symbol.asyncDispose]: () => journal.close(),
  };
  const first = await place.open({ journal: shaky });
  await place.until(first.start(definition, 'a1'));
  // The next worker connects, and loses the database before its first write.
  const second = await place.open({ journal: { ...shaky } });
  const result = second.result('a1');
  isAway = true;
  await clock.run(5_000);
  expect(String(second.status().trouble)).toMatch(/refused/);
  isAway = false;
  expect(await place.until(result)).toEqual({ one: 'done' });
  expect(second.status().trouble).toBe(undefined);
  // Closing during the outage does not hang either.
  await place.until(second.start(definition, 'a2'));
  isAway = true;
  await place.until(second.close());
});

it('an id in use is rejected, and its saga is unaffected (dbos-inc/dbos-transact-ts#725)', async () => {
  const mail = saga<string>('mail')
    .sleep('pause', 1_000)
    .step('send', {
      run: ({ input }) => `sent to ${input}`,
      compensate: null,
    });
  const other = saga<string>('other').step('send', { run: () => 'wrong', compensate: null });
  const place = new Fixture({ sagas: [mail, other] });
  const first = await place.open();
  await Promise.all([first.start(mail, 'a1', 'Ada'), first.start(mail, 'a1', 'Ada')]);
  const refused = [() => first.start(other, 'a1', 'Ada'), () => first.start(mail, 'a1', 'Bob')];
  for (const start of refused) {
    expect((await errorOf(place.until(start()))).code).toBe('SAGA_ID_TAKEN');
  }
  const second = await place.open();
  expect(await place.until(second.result('a1'))).toEqual({ send: 'sent to Ada' });
});

it('a running step is not restarted when a parallel one ends (inngest/inngest#4897)', async () => {
  const begun: string[] = [];
  const step = (name: string, durationMs: number) => ({
    run: () => {
      begun.push(name);
      return new Promise<void>((resolve) => place.clock.setTimer(durationMs, resolve));
    },
    compensate: null,
  });
  const definition = saga('a').parallel({
    quick: (branch) => branch.step('quick', step('quick', 1)).step('next', step('next', 1)),
    slow: (branch) => branch.step('slow', step('slow', 1_000)),
  });
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  const run = await place.until(sagas.start(definition, 'a1'));
  await place.until(run.result());
  expect(begun).toEqual(['quick', 'slow', 'next']);
});

it('inspecting a saga changes nothing (temporalio/sdk-typescript#2023)', async () => {
  const definition = saga('a')
    .signal('go')
    .step('one', { run: () => 1, compensate: null });
  const place = new Fixture({ sagas: [definition] });
  const { store, clock } = place;
  const journal = await openJournal({ store, clock });
  let draws = 0;
  const random = (): number => {
    draws += 1;
    return 0.5;
  };
  const sagas = await place.open({ journal, random });
  await place.until(sagas.start(definition, 'a1'));
  await clock.run(0);
  const before = { head: await journal.head('saga:a1'), draws };
  await place.until(sagas.describe('a1'));
  await sagas.list({ state: 'waiting' });
  for await (const entry of sagas.history('a1')) expect(entry.type).toBe('started');
  expect({ head: await journal.head('saga:a1'), draws }).toEqual(before);
});

it('any failure of a sub-saga reaches its parent (taskforcesh/bullmq#2464)', async () => {
  let deaths = 0;
  const inner = saga('inner').step('deadly', {
    run: () => {
      deaths += 1;
      return new Promise<void>(() => {}); // the worker crashes here
    },
    compensate: () => {},
  });
  const definition = saga('outer')
    .step('first', { run: () => 1, compensate: () => {} })
    .include('child', inner, () => undefined);
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  await place.until(sagas.start(definition, 'a1'));
  for (let program = 0; program < 4; program += 1) {
    await place.clock.run(0);
    await place.open();
  }
  await place.clock.run(0);
  const last = await place.open();
  const error = await errorOf(place.until(last.result('a1')));
  expect(error.code).toBe('SAGA_COMPENSATED');
  expect(error.message).toMatch(/the program ended while it ran/);
  expect(deaths).toBe(5);
});

it('a non-retryable error after the pivot parks the saga and never compensates', async () => {
  let isBroken = true;
  const undone: string[] = [];
  const definition = saga('a')
    .step('stock', { run: () => 1, compensate: () => undone.push('stock') })
    .pivot('charge', { run: () => 2 })
    .step('ship', {
      run: () => {
        if (isBroken) throw new NonRetryableError('the address is wrong');
        return 3;
      },
    });
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  const run = await place.until(sagas.start(definition, 'a1'));
  const error = await errorOf(place.until(run.result()));
  expect(error.code).toBe('SAGA_PARKED');
  expect(error.message).toMatch(/address/);
  expect(await sagas.list({ state: 'parked' })).toEqual([{ id: 'a1', state: 'parked', atMs: 0 }]);
  expect((await errorOf(place.until(sagas.compensate('a1')))).message).toMatch(/past its pivot/);
  isBroken = false;
  await place.until(sagas.retry('a1'));
  expect(await place.until(sagas.result('a1'))).toEqual({ stock: 1, charge: 2, ship: 3 });
  expect(undone).toEqual([]);
});

it('a transaction takes effect once despite a database outage', async () => {
  const key = new TextEncoder().encode('count');
  const definition = saga('a').transaction('one', {
    run: ({ tx }) => {
      const count = (tx.get(key)?.[0] ?? 0) + 1;
      tx.put(key, Uint8Array.of(count));
      return count;
    },
    compensate: null,
  });
  const place = new Fixture({ sagas: [definition] });
  const journal = await openJournal({ store: place.store, clock: place.clock });
  // First the commit fails, and then its response is lost.
  const losses = ['commit', 'answer'];
  const shaky: Journal = Object.assign(Object.create(journal), {
    append: async (writes: readonly StreamWrite[], options: AppendOptions = {}) => {
      const isTransaction = writes[0]?.records[0]?.type === 'ended';
      const loss = isTransaction ? losses.shift() : undefined;
      if (loss === 'commit') {
        const fail = (tx: Transaction): void => {
          options.with?.(tx);
          throw new Error('the connection was lost');
        };
        return journal.append(writes, { ...options, with: fail });
      }
      const appended = await journal.append(writes, options);
      if (loss === 'answer') throw new Error('the connection was lost');
      return appended;
    },
    read: (...args: Parameters<Journal['read']>) => journal.read(...args),
    head: (stream: string) => journal.head(stream),
  });
  const sagas = await place.open({ journal: shaky });
  const run = await place.until(sagas.start(definition, 'a1'));
  expect(await place.until(run.result())).toEqual({ one: 1 });
  expect([...(place.store.get(key) ?? [])]).toEqual([1]);
  expect(losses).toEqual([]);
});

it('an append whose response was lost is not mistaken for a competing writer', async () => {
  let calls = 0;
  const definition = saga('a')
    .step('one', { run: () => (calls += 1), compensate: null })
    .step('two', { run: () => 'done', compensate: null });
  const place = new Fixture({ sagas: [definition] });
  const journal = await openJournal({ store: place.store, clock: place.clock });
  let appends = 0;
  const deaf: Journal = Object.assign(Object.create(journal), {
    append: async (...args: Parameters<Journal['append']>) => {
      const appended = await journal.append(...args);
      appends += 1;
      if (appends % 2 === 0) throw new Error('the connection was lost');
      return appended;
    },
    read: (...args: Parameters<Journal['read']>) => journal.read(...args),
    head: (stream: string) => journal.head(stream),
  });
  const sagas = await place.open({ journal: deaf });
  const run = await place.until(sagas.start(definition, 'a1'));
  expect(await place.until(run.result())).toEqual({ one: 1, two: 'done' });
  expect(calls).toBe(1);
});
