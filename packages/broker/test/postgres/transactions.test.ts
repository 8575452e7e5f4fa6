/** Jobs that are added in the application's own transactions. */
import { drizzle } from 'drizzle-orm/node-postgres';
import knex, { type Knex } from 'knex';
import { Kysely, PostgresDialect, sql } from 'kysely';
import pg from 'pg';
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests own the private server
import { describeWithPostgres, startPostgres } from '../../../journal/test/postgres/server.ts';
import type { Queue } from '../../src/index.ts';
import { openPostgresBroker } from '../../src/postgres.ts';

const PATIENT = { timeout: 60_000 };

/** Commits if `use` resolves, and rolls back if it rejects. */
type Transact = (use: (transaction: object) => Promise<unknown>) => Promise<unknown>;

async function waiting(queue: Queue): Promise<unknown[]> {
  return (await queue.list({ state: 'waiting', limit: 10_000 })).jobs.map(({ data }) => data);
}

describeWithPostgres("a job in the caller's transaction", () => {
  let pool: pg.Pool;
  let connection: { host: string; user: string; database: string };
  beforeAll(async () => {
    const server = await startPostgres();
    connection = { host: server.folder, user: 'postgres', database: 'postgres' };
    pool = new pg.Pool({ ...connection, max: 20 });
    return async () => {
      await pool.end();
      // The pool's sockets may still be closing when the server stops.
      pool.on('error', () => {});
      await server.stop();
    };
  });

  async function open(name: string, options: { schema?: string; pool?: pg.Pool } = {}) {
    const broker = await openPostgresBroker({ pool, ...options });
    onTestFinished(() => broker.close());
    return { broker, queue: await broker.queue(name) };
  }

  async function begin(level = 'READ COMMITTED', user = 'postgres'): Promise<pg.Client> {
    const client = new pg.Client({ ...connection, user });
    await client.connect();
    onTestFinished(() => client.end());
    await client.query(`BEGIN ISOLATION LEVEL ${level}`);
    return client;
  }

  it.each(['READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'])(
    'blocks nobody and changes no setting under %s',
    async (level) => {
      const { queue } = await open(level);
      const [first, second] = [await begin(level), await begin(level)];
      const settings = async () => (await first.query('SHOW ALL')).rows;
      const before = await settings();
      await second.query('SELECT 1');
      await queue.add('outside 1');
      await queue.add('first', { transaction: first });
      await queue.add('second', { transaction: second });
      await queue.add('outside 2', { deduplicationId: 'x' });
      expect(await settings()).toEqual(before);
      await second.query('COMMIT');
      expect(await waiting(queue)).toEqual(['outside 1', 'outside 2', 'second']);
      await first.query('COMMIT');
      // The transactions overlap, so their jobs may be in either order.
      expect((await waiting(queue)).slice(2).sort()).toEqual(['first', 'second']);
    },
  );

  it('precedes every job that is added after its commit', async () => {
    const { broker, queue } = await open('ordered');
    const transaction = await begin();
    const laterAdds = [
      () => queue.add('blind', { key: 'k' }),
      () => broker.journal.append(queue.writes([{ data: 'with' }]), { with: () => {} }),
      () => queue.add('decided', { deduplicationId: 'd' }),
    ];
    for (const [data, add] of laterAdds.entries()) {
      await queue.add(data, { key: 'k', transaction });
      await transaction.query('COMMIT; BEGIN');
      await add();
    }
    const inbox = [];
    for await (const page of broker.journal.read({ stream: 'ds-inbox/ordered' })) {
      inbox.push(...page.map(({ data }) => (data as { jobs: { json: string }[] }).jobs[0]?.json));
    }
    expect(inbox).toEqual(['0', '"blind"', '1', '"with"', '2']);
  });

  it('reaches an idle worker although its producer is gone', async () => {
    const producer = await open('orphan');
    const { queue } = await open('orphan');
    const seen: unknown[] = [];
    queue.work(({ data }) => seen.push(data));
    await queue.counts();
    const transaction = await begin();
    await producer.queue.add('a\u0000\ud800', { transaction });
    await producer.broker.close();
    await transaction.query('COMMIT');
    await vi.waitFor(() => expect(seen).toEqual(['a\u0000\ud800']), PATIENT);
  });

  it('reaches a follower while notifications keep waking another', async () => {
    const producer = await open('quiet');
    const { journal } = (await open('quiet')).broker;
    const transaction = await begin();
    await producer.queue.add('job', { transaction });
    await producer.broker.close();
    const followUntil = async (stream: string, last: string) => {
      for await (const page of journal.read({ stream, follow: true })) {
        if (page.some(({ type }) => type === last)) return;
      }
    };
    let hasArrived = false;
    const arrived = followUntil('ds-inbox/quiet', 'jobs').finally(() => (hasArrived = true));
    const busy = followUntil('busy', 'end');
    const append = (type: string) => journal.append([{ stream: 'busy', records: [{ type }] }]);
    for (let count = 0; count < 10; count += 1) await append('tick');
    await transaction.query('COMMIT');
    await vi.waitUntil(() => append('tick').then(() => hasArrived), PATIENT);
    await Promise.all([append('end'), arrived, busy]);
  });

  it('is relayed once and in order by competing readers, past the size of a batch', async () => {
    const producer = await open('many');
    const readers = await Promise.all([1, 2, 3].map(() => open('many')));
    const transaction = await begin();
    const all = Array.from({ length: 1_100 }, (_, data) => data);
    await Promise.all(all.map((data) => producer.queue.add(data, { transaction })));
    await transaction.query('COMMIT');
    const relays = readers.map(({ broker }) => broker.journal.head('ds-inbox/many'));
    for (const seen of await Promise.all(readers.map(({ queue }) => waiting(queue)))) {
      expect(seen).toEqual(all);
    }
    expect(await Promise.all(relays)).toEqual([1_100, 1_100, 1_100]);
    expect(await waiting(producer.queue)).toEqual(all);
  });

  it('survives a relay that fails after it has taken the row', async () => {
    const { broker, queue } = await open('q', { schema: 'failing' });
    await pool.query('ALTER TABLE failing.records ADD CONSTRAINT never CHECK (false) NOT VALID');
    const transaction = await begin();
    await queue.add('kept', { transaction });
    await transaction.query('COMMIT');
    const head = () => broker.journal.head('ds-inbox/q');
    await expect(head()).rejects.toMatchObject({ code: 'JOURNAL_REFUSED' });
    await pool.query('ALTER TABLE failing.records DROP CONSTRAINT never');
    expect(await head()).toBe(1);
    expect(await waiting(queue)).toEqual(['kept']);
  });

  it('is visible to every reader while the disk is full, and then runs once', async () => {
    const { queue } = await open('q', { schema: 'full' });
    await queue.add('stored');
    await pool.query(`CREATE FUNCTION "full".fail() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN RAISE disk_full; END';
      CREATE TRIGGER fail BEFORE INSERT ON "full".records EXECUTE FUNCTION "full".fail()`);
    const transaction = await begin();
    const id = await queue.add('pending', { transaction });
    await transaction.query('COMMIT');
    const options = '-c default_transaction_read_only=on';
    const readOnly = new pg.Pool({ ...connection, options });
    onTestFinished(() => readOnly.end());
    const working = (await open('q', { schema: 'full' })).queue;
    const seen: unknown[] = [];
    working.work(({ data }) => seen.push(data), { onError() {} });
    const readers = [queue, working, (await open('q', { schema: 'full', pool: readOnly })).queue];
    for (const reader of readers) {
      expect(await reader.counts()).toMatchObject({ waiting: 2 });
      expect(await waiting(reader)).toEqual(['stored', 'pending']);
      expect(await reader.get(id)).toMatchObject({ state: 'waiting' });
    }
    const [write, read] = await Promise.allSettled([queue.pause(), queue.counts()]);
    expect(write).toMatchObject({ reason: { code: 'JOURNAL_FAILED' } });
    expect(read).toMatchObject({ value: { waiting: 2 } });
    await pool.query('DROP TRIGGER fail ON "full".records');
    await queue.waitFor(id);
    expect(seen).toEqual(['stored', 'pending']);
    for (const reader of readers) expect(await reader.counts()).toMatchObject({ completed: 2 });
  });

  it('can be prepared, since it takes no lock for a notification', async () => {
    const { queue } = await open('prepared');
    const transaction = await begin();
    await queue.add('job', { transaction });
    // The server checks for notifications before it finds that the feature is switched off.
    await expect(transaction.query("PREPARE TRANSACTION 'p'")).rejects.toMatchObject({
      code: '55000',
    });
  });

  it('is relayed by its producer, for readers that do not', async () => {
    const { queue } = await open('relayed');
    const transaction = await begin();
    await transaction.query('SAVEPOINT nested');
    await queue.add('job', { transaction });
    await transaction.query('COMMIT');
    const stored = "SELECT FROM journal.records WHERE stream = 'ds-inbox/relayed'";
    await vi.waitFor(async () => expect((await pool.query(stored)).rowCount).toBe(1), PATIENT);
  });

  it('works before a migration, and needs no new grant after it', async () => {
    await (await open('q', { schema: 'granted' })).broker.close();
    await pool.query(`DROP TABLE granted.ds_outbox; CREATE ROLE app LOGIN;
      GRANT USAGE ON SCHEMA granted TO app;
      GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA granted TO app`);
    const restricted = new pg.Pool({ ...connection, user: 'app' });
    onTestFinished(() => restricted.end());
    const transaction = await begin('READ COMMITTED', 'app');
    const before = await open('q', { schema: 'granted', pool: restricted });
    await before.queue.add('locking', { transaction });
    await transaction.query('COMMIT; BEGIN');
    await open('q', { schema: 'granted' });
    const { queue } = await open('q', { schema: 'granted', pool: restricted });
    await queue.add('inserted', { transaction });
    await queue.add('not blocked');
    await transaction.query('COMMIT');
    expect(await waiting(queue)).toEqual(['locking', 'not blocked', 'inserted']);
  });

  const libraries: Record<string, () => [outside: object, transact: Transact]> = {
    pg() {
      const transact: Transact = async (use) => {
        const client = await begin();
        await use(client);
        await client.query('COMMIT');
      };
      return [pool, transact];
    },
    Drizzle() {
      const db = drizzle(pool);
      return [db, (use) => db.transaction(use, { isolationLevel: 'serializable' })];
    },
    Kysely() {
      const db = new Kysely({ dialect: new PostgresDialect({ pool }) });
      return [db, (use) => db.transaction().execute(use)];
    },
    Knex() {
      const db = knex({ client: 'pg', connection });
      onTestFinished(() => db.destroy());
      return [db, (use) => db.transaction(use)];
    },
    // Prisma generates its client, so this has only the members of one that are used.
    'a client shaped like Prisma'() {
      const transact: Transact = async (use) => {
        const client = await begin();
        const $queryRawUnsafe = async (text: string, ...values: unknown[]) =>
          (await client.query(text, values)).rows;
        await use({ $queryRawUnsafe });
        await client.query('COMMIT');
      };
      return [{ $queryRawUnsafe() {}, $connect() {} }, transact];
    },
  };

  it.each(Object.keys(libraries))('commits and rolls back with %s', async (name) => {
    const { queue } = await open(name);
    const [outside, transact] = libraries[name]!();
    await expect(queue.add(0, { transaction: outside })).rejects.toThrow(/no open transaction/);
    const undone = transact(async (transaction) => {
      await queue.add('undone', { transaction });
      throw new Error('roll back');
    });
    await expect(undone).rejects.toThrow('roll back');
    await transact(async (transaction) => {
      await queue.addMany([{ data: "what? $1 '" }, { data: 2 }], { transaction });
      expect(await waiting(queue)).toEqual([]);
    });
    expect(await waiting(queue)).toEqual(["what? $1 '", 2]);
  });

  it.each(['ROLLBACK', 'ROLLBACK; BEGIN'])('is not added after an early %s', async (end) => {
    const { queue } = await open(`early ${end.length}`);
    const transaction = await begin();
    const adds = Promise.allSettled([1, 2].map((data) => queue.add(data, { transaction })));
    await transaction.query(end);
    await adds;
    await transaction.query('COMMIT');
    expect(await waiting(queue)).toEqual([]);
  });

  it('is refused outside a transaction, also during the commit', async () => {
    const { queue } = await open('outside');
    const transaction = await begin();
    await queue.add('inside', { transaction });
    const committed = transaction.query('COMMIT');
    for (const outside of [transaction, transaction, pool]) {
      await expect(queue.add(0, { transaction: outside })).rejects.toThrow(/no open transaction/);
    }
    await committed;
    expect(await waiting(queue)).toEqual(['inside']);
  });

  type Run = (transaction: object, text: string) => PromiseLike<unknown>;
  const statements: Record<string, Run> = {
    pg: (client, text) => (client as pg.Client).query(text),
    Drizzle: (tx, text) => (tx as ReturnType<typeof drizzle>).execute(text),
    Kysely: (trx, text) => sql.raw(text).execute(trx as Kysely<unknown>),
    Knex: (trx, text) => (trx as Knex).raw(text),
  };

  it.each(Object.keys(statements))('belongs to the savepoint of its call with %s', async (name) => {
    const { queue } = await open(`savepoint ${name}`);
    const [, transact] = libraries[name]!();
    const run = statements[name]!;
    await transact(async (transaction) => {
      const add = (data: string) => queue.add(data, { transaction });
      const before = ['kept 1', 'kept 2'].map(add);
      await run(transaction, 'SAVEPOINT nested');
      const within = ['undone 1', 'undone 2'].map(add);
      await run(transaction, 'ROLLBACK TO SAVEPOINT nested');
      await Promise.all([...before, ...within, add('kept 3')]);
    });
    expect(await waiting(queue)).toEqual(['kept 1', 'kept 2', 'kept 3']);
  });

  it.each(['Drizzle', 'Kysely', 'Knex'])('is not added after %s has rolled back', async (name) => {
    const { queue } = await open(`early ${name}`);
    const [, transact] = libraries[name]!();
    let adds: Promise<unknown> | undefined;
    const undone = transact(async (transaction) => {
      adds = Promise.allSettled([1, 2, 3].map((data) => queue.add(data, { transaction })));
      throw new Error('roll back');
    });
    await expect(undone).rejects.toThrow('roll back');
    await adds;
    expect(await waiting(queue)).toEqual([]);
  });
});
