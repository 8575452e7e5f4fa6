/** Without any option, no saga is undone, repeated or changed against the facts. */
import { describe, expect, it } from 'vitest';
import {
  type Definition,
  NonRetryableError,
  type SagaContext,
  type Sagas,
  saga,
} from '../../src/index.ts';
import { Fixture } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

async function opened(...definitions: Definition[]) {
  const place = new Fixture({ sagas: definitions });
  const sagas = await place.open();
  const outcome = async (call: Promise<unknown>, id = 's') => {
    await place.until(call);
    return place.until(sagas.result(id).catch(({ code }) => code));
  };
  return { place, sagas, outcome };
}

const date = () => new Date(0);
const fail = (error: Error) => (): never => {
  throw error;
};
const undoable = { run: () => 1, compensate() {} };

it.each<[string, Definition]>([
  ['a result', saga('order').step('a', { ...undoable, run: date })],
  ['a transaction', saga('order').transaction('a', { ...undoable, run: date })],
  ['a step', saga('order').step('a', { ...undoable, run: fail(new ReferenceError('x')) })],
  ['a choice', saga('order').choice('a', fail(new TypeError('x')), { only: (b) => b })],
  ['a sleep', saga('order').sleep('a', () => Number.NaN)],
  [
    'a catch',
    saga('order').step('a', {
      ...undoable,
      run: fail(new Error('503')),
      catch: fail(new TypeError('x')),
    }),
  ],
])("a bug in %s parks a builder's saga", async (_, order) => {
  const { sagas, outcome } = await opened(order);
  expect(await outcome(sagas.startByName('order', 's'))).toBe('SAGA_PARKED');
});

it.each<[string, (ctx: SagaContext, book: object) => Promise<unknown>]>([
  ['the function catches the error', (ctx, book) => ctx.step('a', book as never).catch(() => {})],
  ['the step has a catch', (ctx, book) => ctx.step('a', { ...book, catch() {} } as never)],
  [
    'the function has thrown meanwhile',
    async (ctx, book) => {
      void ctx.step('a', book as never);
      await ctx.step('b', { run() {} });
    },
  ],
])('a step whose result is lost is not reported as undone if %s', async (_, body) => {
  const undone: unknown[] = [];
  const run = () => new Promise((resolve) => place.clock.setTimer(50, () => resolve(date())));
  const order = saga('order', async (ctx) => {
    await body(ctx, { run, compensate: (context: unknown) => void undone.push(context) });
    throw new Error('not paid');
  });
  const { place, sagas, outcome } = await opened(order);
  expect(await outcome(sagas.start(order, 's'))).toBe('SAGA_PARKED');
  expect(await outcome(sagas.skip('s', 'a'))).toBe('SAGA_COMPENSATED');
  expect(undone).toEqual([]);
});

it.each<[string, () => unknown, string, unknown[]]>([
  ['fails', fail(new Error('no reply')), 'SAGA_PARKED', []],
  ['is refused', fail(new NonRetryableError('closed')), 'SAGA_PARKED', []],
  ['stores a result', () => '12A', 'SAGA_COMPENSATED', ['12A']],
])(
  'a step whose result is lost is undone only with a result, if its rerun %s',
  async (_, rerun, code, expected) => {
    const undone: unknown[] = [];
    let run: () => unknown = date;
    const order = saga('order', async (ctx) => {
      await ctx.step('a', {
        run: () => run(),
        compensate: ({ result }) => void undone.push(result),
      });
      throw new Error('not paid');
    });
    const { sagas, outcome } = await opened(order);
    expect(await outcome(sagas.start(order, 's'))).toBe('SAGA_PARKED');
    run = rerun;
    expect([await outcome(sagas.retry('s')), undone]).toEqual([code, expected]);
  },
);

describe.each<[string, (run: (context: { attempt: number }) => never) => Definition]>([
  ['a function', (run) => saga('order', (ctx) => ctx.pivot('charge', { run }))],
  ['a builder', (run) => saga('order').pivot('charge', { run })],
])("a pivot's refusal in %s", (_, define) => {
  it.each([
    [1, 'SAGA_COMPENSATED'],
    [2, 'SAGA_PARKED'],
  ])('at attempt %i ends in %s', async (refusedAt, code) => {
    const { sagas, outcome } = await opened(
      define(({ attempt }) => {
        throw attempt < refusedAt ? new Error('no reply') : new NonRetryableError('declined');
      }),
    );
    expect(await outcome(sagas.startByName('order', 's'))).toBe(code);
    const { cause, parked } = await sagas.describe('s');
    expect((cause ?? parked[0]!.error).message).toMatch(
      refusedAt === 1 ? /^declined$/ : /^declined; .* an earlier one may have had an effect/,
    );
  });
});

it.each(['run', 'rerun', 'compensate'])(
  "an operator's retry never lowers the attempt of a %s",
  async (kind) => {
    const seen: number[] = [];
    const call = ({ attempt }: { attempt: number }) => {
      seen.push(attempt);
      if (kind === 'rerun') return date();
      throw new Error('no reply');
    };
    const order = saga('order', async (ctx) => {
      if (kind === 'run') await ctx.pivot('a', { run: call, retry: { attempts: 2 } });
      if (kind === 'rerun') await ctx.step('a', { run: call });
      await ctx.step('a', { run() {}, compensate: call });
      throw new Error('not paid');
    });
    const { sagas, outcome } = await opened(order);
    await outcome(sagas.start(order, 's'));
    const first = seen.length;
    for (const _ of [1, 2]) await outcome(sagas.retry('s'));
    expect(seen).toEqual(Array.from({ length: 3 * first }, (_, at) => at + 1));
  },
);

describe.each([null, undefined])('the input %s', (given) => {
  const input = given as null;
  const trial = saga('trial', async (ctx, days: number | null = 30) => {
    await ctx.receive('go', { timeoutMs: 10 });
    await ctx.sleep(10);
    return days;
  });
  const parent = saga('parent', (ctx) => ctx.child('a', trial, input));
  const expected = input === null ? null : 30;

  it.each<[string, (sagas: Sagas) => Promise<unknown>]>([
    ['start', (sagas) => sagas.start(trial, 's', input)],
    ['startByName', (sagas) => sagas.startByName('trial', 's', input)],
    ['signalWithStart', (sagas) => sagas.signalWithStart(trial, 's', { input, name: 'go' })],
    ['child', (sagas) => sagas.start(parent, 's')],
  ])('arrives as it is through %s', async (_, start) => {
    const { sagas, outcome } = await opened(trial, parent);
    expect(await outcome(start(sagas))).toBe(expected);
  });

  it('arrives as it is in the run that an unread signal starts', async () => {
    const { place, sagas } = await opened(trial);
    await place.until(sagas.signalWithStart(trial, 's', { input: 7, name: 'go' }));
    const again = sagas.signalWithStart(trial, 's', { input, name: 'go', reuseId: true });
    expect(await place.until((await place.until(again)).result())).toBe(expected);
  });
});

it('without a live worker, a start by name takes the version of the worker that stopped last', async () => {
  const { join, pass, until } = await sharedJournal();
  const version = (number: number) => saga('order', { version: number }, async () => number);
  for (const number of [1, 2, 1]) {
    await until((await join([version(number)])).close());
    await pass(1);
  }

  const run = await until((await join([])).startByName('order', 's'));
  await join([version(1)]);
  expect(await until(run.result())).toBe(1);
});
