/** `actions` against the actions themselves: one row for each situation of a saga. */
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import {
  type Definition,
  NonRetryableError,
  openSagas,
  type Sagas,
  saga,
} from '../../src/index.ts';

const done = { run: () => 'done', compensate: () => {} };
const fail = (): never => {
  throw new Error('no answer');
};
const refuse = (): never => {
  throw new NonRetryableError('no');
};
const once = { attempts: 1 };
const refusing = saga('refusing').step('a', { ...done, run: refuse });

/** The name, the definition, the state that it comes to rest in, and its actions. */
const ROWS: readonly [string, Definition, string, string][] = [
  ['completed', saga('s').step('a', done), 'ended', ''],
  ['waiting', saga('s', async (ctx) => void (await ctx.receive('go'))), 'waiting', 'cancel'],
  [
    'waiting after its pivot',
    saga('s', async (ctx) => {
      await ctx.pivot('a', { run: () => {} });
      await ctx.receive('go');
    }),
    'waiting',
    'abandon',
  ],
  [
    'parked at its pivot',
    saga('s').pivot('a', { run: fail, retry: once }),
    'parked',
    'retry skip compensate abandon',
  ],
  [
    'parked after its pivot',
    saga('s')
      .pivot('p', { run: () => {} })
      .step('a', { run: fail, retry: once }),
    'parked',
    'retry skip abandon',
  ],
  [
    'parked at a compensation',
    saga('s')
      .step('a', { run: () => {}, compensate: refuse })
      .step('b', { ...done, run: refuse }),
    'parked',
    'retry skip abandon',
  ],
  [
    'parked by a bug',
    saga('s', async (ctx) => {
      await ctx.step('p', done);
      throw new TypeError('a bug');
    }),
    'parked',
    'retry compensate cancel abandon',
  ],
  [
    'parked by a child after its pivot',
    saga('s', async (ctx) => {
      await ctx.pivot('p', { run: () => {} });
      await ctx.child('a', refusing, undefined);
    }),
    'parked',
    'retry skip abandon',
  ],
];

const CALLS: Readonly<Record<string, (sagas: Sagas, id: string) => Promise<void>>> = {
  retry: (sagas, id) => sagas.retry(id),
  skip: (sagas, id) => sagas.skip(id, 'a'),
  compensate: (sagas, id) => sagas.compensate(id),
  cancel: (sagas, id) => sagas.cancel(id),
  abandon: (sagas, id) => sagas.abandon(id),
};

it.each(ROWS)('a saga that is %s accepts exactly its listed actions', async (...row) => {
  const [, definition, state, expected] = row;
  await using sagas = await openSagas({ store: new MemoryStore(), sagas: [definition, refusing] });
  const accepted: string[] = [];
  for (const [name, call] of Object.entries(CALLS)) {
    await sagas.startByName('s', name, undefined);
    const stateNow = async (): Promise<string> => (await sagas.describe(name)).state;
    await expect.poll(stateNow, { interval: 1, timeout: 30_000 }).toBe(state);
    expect((await sagas.actions(name)).map((action) => action.name).join(' ')).toBe(expected);
    await call(sagas, name).then(
      () => accepted.push(name),
      (error) => expect(error).toMatchObject({ code: 'SAGA_NOT_POSSIBLE' }),
    );
  }
  expect(accepted.join(' ')).toBe(expected);
});
