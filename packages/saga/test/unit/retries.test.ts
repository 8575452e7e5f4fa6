/** Retries, and the counting of attempts. */
import { type Journal, openJournal } from '@ds/journal';
import { expect, it } from 'vitest';
import { NonRetryableError, saga } from '../../src/index.ts';
import { errorOf, FIRST_KEY_ROUND, Fixture } from './fixture.ts';

it('never backs off longer than maxMs', async () => {
  const triedAt: number[] = [];
  const definition = saga('a').step('one', {
    run: () => {
      triedAt.push(place.clock.now());
      throw new Error('busy');
    },
    compensate: null,
    retry: { attempts: 6, initialMs: 100, maxMs: 200 },
  });
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  const run = await place.until(sagas.start(definition, 'a1'));
  await errorOf(place.until(run.result()));
  const waits = triedAt.slice(1).map((atMs, i) => atMs - triedAt[i]!);
  // Half of each upper bound, because `random` returns 0.5 here.
  expect(waits).toEqual([50, 100, 100, 100, 100]);
});

it('counts no attempt if the worker stops during a backoff', async () => {
  let calls = 0;
  const definition = saga('a').step('one', {
    run: () => {
      calls += 1;
      if (calls === 1) throw new Error('busy');
      return 'done';
    },
    compensate: null,
    retry: { attempts: 2, initialMs: 60_000 },
  });
  const place = new Fixture({ sagas: [definition] });
  await place.until((await place.open()).start(definition, 'a1'));
  await place.clock.run(10);
  for (let program = 0; program < 3; program += 1) {
    const sagas = await place.open();
    // A request loads the saga into memory.
    await errorOf(place.until(sagas.signal('a1', 'none')));
    await place.clock.run(10);
  }
  const last = await place.open();
  expect(await place.until(last.result('a1'))).toEqual({ one: 'done' });
});

it('is not retried after a cancellation (restatedev/restate#3656)', async () => {
  const log: string[] = [];
  const definition = saga('a')
    .step('one', { run: () => 1, compensate: () => log.push('no one') })
    .step('two', {
      run: () => {
        log.push('two');
        throw new Error('busy');
      },
      compensate: () => log.push('no two'),
      retry: { initialMs: 60_000 },
    })
    .step('three', { run: () => log.push('three'), compensate: null });
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  await place.until(sagas.start(definition, 'a1'));
  await place.clock.run(10);
  await place.until(sagas.cancel('a1'));
  await place.clock.run(3_600_000);
  expect(log).toEqual(['two', 'no two', 'no one']);
});

it('resumes after a crash with maxRunning 1 (dbos-inc/dbos-transact-py#805)', async () => {
  const done: string[] = [];
  const step = (name: string) => ({
    run: ({ idempotencyKey }: { idempotencyKey: string }) =>
      new Promise<void>((resolve) => {
        place.clock.setTimer(10, () => {
          done.push(idempotencyKey);
          resolve();
        });
      }),
    compensate: null,
    name,
  });
  const { name: _, ...long } = step('long');
  const definition = saga('a').step('one', long).step('two', long).step('three', long);
  const refused = saga('b').step('one', {
    run: () => Promise.reject(new NonRetryableError('no')),
    compensate: null,
  });
  const place = new Fixture({ sagas: [definition, refused], maxRunning: 1 });
  const first = await place.open();
  for (const id of ['a1', 'a2']) await place.until(first.start(definition, id));
  await place.until(first.start(refused, 'b1'));
  await place.clock.run(25);
  const second = await place.open();
  expect(Object.keys((await place.until(second.result('a2'))) as object)).toEqual([]);
  expect((await errorOf(place.until(second.result('b1')))).code).toBe('SAGA_COMPENSATED');
  expect(done.filter((key) => key.startsWith('a2'))).toEqual(
    ['one', 'two', 'three'].map((step) => `a2/${step}#${FIRST_KEY_ROUND}`),
  );
});

it('runs a single-attempt step that had not started before a clean shutdown', async () => {
  const begun: string[] = [];
  const step = (name: string) => ({
    run: () => {
      begun.push(name);
      return new Promise<void>((resolve) => place.clock.setTimer(100, resolve));
    },
    compensate: () => void begun.push(`no ${name}`),
    retry: { attempts: 1 },
  });
  const definition = saga('a').step('one', step('one')).step('two', step('two'));
  const place = new Fixture({ sagas: [definition] });
  const first = await place.open();
  await place.until(first.start(definition, 'a1'));
  await place.until(first.close());
  // A worker that fails to open does not change that.
  const changed = saga('a').step('two', step('two'));
  await errorOf(place.open({ sagas: [changed] }));
  const second = await place.open();
  expect(await place.until(second.result('a1'))).toEqual({});
  expect(begun).toEqual(['one', 'two']);
});

it('counts an attempt whose result could not be written before shutdown', async () => {
  const attempts: number[] = [];
  const definition = saga('a').step('one', {
    run: ({ attempt }) => {
      attempts.push(attempt);
      return new Promise<void>((resolve) => place.clock.setTimer(100, resolve));
    },
    compensate: null,
  });
  const place = new Fixture({ sagas: [definition] });
  const journal = await openJournal({ store: place.store, clock: place.clock });
  let isAway = false;
  const append: Journal['append'] = async (writes, options) => {
    if (isAway && writes[0]!.stream === 'saga:a1') throw new Error('the connection was lost');
    return journal.append(writes, options);
  };
  const shaky = (): Journal => {
    return new Proxy(journal, {
      get: (target, name) => {
        if (name === 'append') return append;
        const value = Reflect.get(target, name) as unknown;
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  };
  const first = await place.open({ journal: shaky() });
  await place.until(first.start(definition, 'a1'));
  isAway = true;
  await place.until(first.close());
  isAway = false;
  const second = await place.open({ journal: shaky() });
  await place.until(second.result('a1'));
  expect(attempts).toEqual([1, 2]);
});
