/** Users wrap the journal that they pass, for example to trace its calls. */

import { openPostgresJournal } from '@ds/journal/postgres';
import pg from 'pg';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import { describeWithPostgres, startPostgres } from '../../../journal/test/postgres/server.ts';
import { saga } from '../../src/index.ts';
import { openPostgresSagas } from '../../src/postgres.ts';

type Wrapped = Awaited<ReturnType<typeof openPostgresJournal>>;

const METHODS = [
  ...['append', 'read', 'head', 'deleteStream', 'retain'],
  ...['checkpoint', 'moveCheckpoint', 'close'],
];

const mail = saga('mail', async (ctx) => {
  for (const name of ['render', 'send', 'log']) await ctx.step(name, { run: () => name });
});

/** What each wrapper has besides the forwarded methods, and whether its sagas need transactions. */
const WRAPPERS = {
  'only forwards': { extend: () => ({}), needsTransactions: false },
  'declares the option': {
    extend: () => ({ supportsOneStatement: true }),
    needsTransactions: false,
  },
  'checks and copies the options': {
    extend: (inner: Wrapped) => ({
      append(...[writes, options]: Parameters<Wrapped['append']>) {
        expect(['with', 'signal', 'oneStatement']).toEqual(
          expect.arrayContaining(Object.keys(options ?? {})),
        );
        return inner.append(writes, { ...options });
      },
    }),
    needsTransactions: false,
  },
  'inherits the options': {
    extend: (inner: Wrapped) => ({
      append: (...[writes, options]: Parameters<Wrapped['append']>) =>
        inner.append(writes, options && Object.create(options)),
    }),
    needsTransactions: false,
  },
  'refuses the option': {
    extend: () => ({ supportsOneStatement: false }),
    needsTransactions: true,
  },
};

describeWithPostgres('a wrapper of the journal', () => {
  let host: string;
  let schemas = 0;

  beforeAll(async () => {
    const server = await startPostgres();
    host = server.folder;
    return () => server.stop();
  }, 60_000);

  it.each(Object.entries(WRAPPERS))('that %s', async (_, { extend, needsTransactions }) => {
    const schema = `wrapped${++schemas}`;
    const pool = new pg.Pool({ host, user: 'postgres' });
    let transactions = 0;
    pool.on('connect', (client) => {
      const query = client.query.bind(client);
      const counting = (first: string | { text: string }, ...rest: unknown[]) => {
        if (/^\s*BEGIN/i.test(typeof first === 'string' ? first : first.text)) transactions += 1;
        return Reflect.apply(query, client, [first, ...rest]);
      };
      Object.assign(client, { query: counting });
    });
    const inner = (await openPostgresJournal({ pool, schema })) as Wrapped;
    const forwarded = METHODS.map((name) => [name, Reflect.get(inner, name).bind(inner)]);
    const journal = { store: inner.store, ...Object.fromEntries(forwarded), ...extend(inner) };
    const sagas = await openPostgresSagas({ pool, schema, journal, sagas: [mail] });
    onTestFinished(async () => {
      await sagas.close();
      await inner.close();
      await pool.end();
    });

    await (await sagas.start(mail, 'first')).result();
    transactions = 0;
    for (let n = 0; n < 20; n += 1) await (await sagas.start(mail, `mail-${n}`)).result();
    expect(transactions >= 20).toBe(needsTransactions);
    expect(await sagas.list({ state: 'ended' })).toHaveLength(21);
  });
});
