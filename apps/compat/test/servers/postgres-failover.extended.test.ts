/**
 * The journal, the event store, sagas, the broker and the Kv through failovers of real servers.
 *
 * Invariant: every acknowledged write survives, or its loss is reported.
 */
import { eachRecord } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import pg from 'pg';
import { expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  type PostgresNode,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { addressOf } from './failover/address.ts';
import { type Application, KINDS, type Kind, openApplication } from './failover/application.ts';

const PATIENT = { timeout: 180_000, interval: 25 };
const LOST = { code: 'JOURNAL_CORRUPT', isHistoryLost: true };

async function sql({ folder }: PostgresNode, text: string): Promise<number> {
  const client = new pg.Client({ host: folder, user: 'postgres' });
  await client.connect();
  return client
    .query(text)
    .then(({ rowCount }) => rowCount ?? 0)
    .finally(() => client.end());
}

const untilRows = (node: PostgresNode, text: string) =>
  vi.waitUntil(() => sql(node, text).catch(() => 0), PATIENT);

async function startPrimary() {
  const primary = await startPostgres();
  onTestFinished(() => primary.stop());
  return primary;
}

async function startPair(replication: 'sync' | 'async') {
  const primary = await startPrimary();
  const standby = await primary.startReplica();
  if (replication === 'sync') {
    await sql(primary, "ALTER SYSTEM SET synchronous_standby_names = '*'");
    await sql(primary, 'SELECT pg_reload_conf()');
  }
  await untilRows(primary, `SELECT FROM pg_stat_replication WHERE sync_state = '${replication}'`);
  return { primary, standby, address: await addressOf(primary) };
}

const writeAll = (app: Application, id: string) =>
  Promise.all(KINDS.map((kind) => app.write[kind](id)));

/** Writes through every package until it is stopped. A write that fails may or may not last. */
function startLoad(app: Application) {
  const acknowledged = new Map<Kind, string[]>(KINDS.map((kind) => [kind, []]));
  let isRunning = true;
  const loops = KINDS.map(async (kind) => {
    for (let count = 0; isRunning; count += 1) {
      const id = `load-${count}`;
      await app.write[kind](id).then(
        () => acknowledged.get(kind)!.push(id),
        () => {},
      );
      // Paces the load, so that every listing fits one page.
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  });
  const stop = async () => {
    isRunning = false;
    await Promise.all(loops);
    return acknowledged;
  };
  onTestFinished(async () => void (await stop()));
  return {
    stop,
    /** Resolves when every package has acknowledged five more writes. */
    async progress() {
      const goals = KINDS.map((kind) => acknowledged.get(kind)!.length + 5);
      const behind = () => KINDS.filter((kind, at) => acknowledged.get(kind)!.length < goals[at]!);
      await vi.waitFor(() => expect(behind()).toEqual([]), PATIENT);
    },
  };
}

/** Follows the journal, and resumes after its last position when a read fails. */
function startReader({ journal }: Application) {
  const reader = { streams: [] as string[], after: 0 };
  const stop = new AbortController();
  const follow = async (): Promise<void> => {
    const pages = journal.read({ after: reader.after, follow: true, signal: stop.signal });
    for await (const { stream, position } of eachRecord(pages)) {
      reader.streams.push(stream);
      reader.after = position;
    }
  };
  const resume = (): void => {
    if (!stop.signal.aborted) follow().catch(() => setTimeout(resume, 50));
  };
  resume();
  onTestFinished(() => stop.abort());
  return reader;
}

/** Runs `failover` under load, and checks that the same handles continue and lose nothing. */
async function expectNoLoss(app: Application, failover: () => Promise<void>): Promise<void> {
  const [load, reader] = [startLoad(app), startReader(app)];
  await load.progress();
  await failover();
  await load.progress();
  for (const [kind, ids] of await load.stop()) {
    await vi.waitFor(
      async () => expect(await app.read[kind](), kind).toEqual(expect.arrayContaining(ids)),
      PATIENT,
    );
  }
  await vi.waitFor(async () => {
    expect(reader.streams).toEqual(await app.read.journal());
    expect(await app.readModel()).toEqual([...(await app.read.eventstore())].sort());
  }, PATIENT);
  expect([...app.losses]).toEqual([]);
}

describeWithPostgres('on PostgreSQL', () => {
  it('the promotion of a synchronous standby loses nothing', async () => {
    const { primary, standby, address } = await startPair('sync');
    const app = await openApplication(address);
    await expectNoLoss(app, async () => {
      await primary.halt('SIGQUIT');
      await sql(standby, 'SELECT pg_promote()');
      // The new primary has no standby yet.
      app.session.ack = 'one';
      address.folder = standby.folder;
    });
  });

  it('a write whose wait for the standby is cancelled is not acknowledged, nor is its retry', async () => {
    const { primary, standby, address } = await startPair('sync');
    const app = await openApplication(address);
    await writeAll(app, 'kept');
    await standby.halt('SIGINT');
    const { journal } = app;
    const records = [{ type: 'noted', id: 'once' }];
    // Sagas are left out, because they repeat an append until it is acknowledged.
    const writes = [
      ...KINDS.filter((kind) => kind !== 'saga').map(
        (kind) => () => app.write[kind]('unconfirmed'),
      ),
      () => journal.append([{ stream: 'a', records }]),
      () => journal.append([{ stream: 'a', records }]),
      () => journal.append([{ stream: 'a', records }], { with: () => {} }),
    ];
    const cancel =
      "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    for (const write of writes) {
      let outcome: unknown;
      write().then(
        () => (outcome = 'acknowledged'),
        (error: Error) => (outcome = error.message),
      );
      await vi.waitUntil(() => sql(primary, cancel).then(() => outcome), PATIENT);
      expect(outcome).toMatch(/wait for a synchronous standby was cancelled/);
    }
    await standby.resume();
  });

  it('the promotion of an asynchronous standby reports its loss, and no lost state remains', async () => {
    const { primary, standby, address } = await startPair('async');
    const disk = new MemoryStore();
    const app = await openApplication(address, disk);
    const settle = async (ids: string[], on = app): Promise<void> => {
      await vi.waitFor(async () => {
        for (const kind of KINDS)
          expect(await on.read[kind](), kind).toEqual(expect.arrayContaining(ids));
        expect(await on.readModel()).toEqual(expect.arrayContaining(ids));
      }, PATIENT);
    };
    await writeAll(app, 'kept');
    await settle(['kept']);
    await sql(primary, 'CREATE TABLE marker ()');
    await untilRows(standby, "SELECT FROM pg_class WHERE relname = 'marker'");
    await standby.halt('SIGINT');
    for (const id of ['lost-1', 'lost-2']) await writeAll(app, id);
    await settle(['lost-1', 'lost-2']);
    const { position: lostPosition } = await app.journal.append([
      { stream: 'lost-3', records: [{ type: 'noted' }] },
    ]);
    await primary.halt('SIGQUIT');
    await standby.resume();
    await sql(standby, 'SELECT pg_promote()');

    // Another process gives the lost versions to new records before the first one reconnects.
    const added = ['new-1', 'new-2', 'new-3', 'new-4'];
    const other = await openApplication(await addressOf(standby));
    for (const id of added) await writeAll(other, id);
    await settle(added, other);
    const resumed = other.journal.read({ after: lostPosition })[Symbol.asyncIterator]().next();
    await expect(resumed).rejects.toMatchObject({ code: 'JOURNAL_REMOVED', isHistoryLost: true });
    await other.close();

    address.folder = standby.folder;
    // A publisher holds no state, so the broker's loss shows in its readers and workers.
    await expect(app.read.topic()).rejects.toMatchObject(LOST);
    for (const kind of ['journal', 'eventstore', 'saga', 'kv'] as const) {
      const error = kind === 'kv' ? { code: 'KV_INVALID_BOOKMARK' } : LOST;
      await expect(app.write[kind]('refused'), kind).rejects.toMatchObject(error);
    }
    expect([...app.losses].sort()).toEqual(['broker', 'events', 'journal', 'saga']);
    expect(await app.stopped).toMatchObject(LOST);
    await vi.waitFor(() => expect(app.readModel()).rejects.toMatchObject(LOST), PATIENT);
    await app.close();

    const reopened = await openApplication(address, disk);
    await writeAll(reopened, 'reopened');
    await settle(['reopened'], reopened);
    const expected = ['kept', ...added, 'reopened'];
    expect(await reopened.readModel()).toEqual(expected);
    for (const kind of KINDS.filter((each) => each !== 'queue')) {
      expect([...(await reopened.read[kind]())].sort(), kind).toEqual(expected);
    }
  });

  it('a switchover loses nothing, although connections remain on the former primary', async () => {
    const { primary, standby, address } = await startPair('async');
    const app = await openApplication(address);
    await expectNoLoss(app, async () => {
      await primary.halt('SIGINT');
      await sql(standby, 'SELECT pg_promote()');
      await primary.resume(standby);
      // Fills the pool before the address changes.
      const fill = () =>
        Promise.all(Array.from({ length: 15 }, () => app.pool.query('SELECT pg_sleep(0.1)')));
      await vi.waitFor(fill, PATIENT);
      address.folder = standby.folder;
    });
  });

  it('a client that is cut off loses its locks, and one that is only slow keeps them', async () => {
    const primary = await startPrimary();
    const failing = await addressOf(primary);
    const [first, second] = [
      await openApplication(failing),
      await openApplication(await addressOf(primary)),
    ];
    await writeAll(first, 'before');
    const move = (app: Application, consumer: string, run?: () => unknown) =>
      app.journal.moveCheckpoint(consumer, { from: 0, to: 1 }, { with: run });
    let finishSlow: (() => void) | undefined;
    const slow = move(second, 'slow', () => new Promise<void>((resolve) => (finishSlow = resolve)));
    await vi.waitUntil(() => finishSlow, PATIENT);

    failing.cutAfter = /LIMIT 1\) s FOR UPDATE|INSERT INTO "journal"\.followers/;
    const unconditional = first.journal.append([{ stream: 'cut', records: [{ type: 'noted' }] }]);
    const abandoned = Promise.allSettled([
      ...[unconditional, move(first, 'contended')],
      ...KINDS.map((kind) => first.write[kind]('cut')),
    ]);
    // The journal, its checkpoint, the sagas and the Kv. The others may commit in one statement.
    await vi.waitUntil(() => failing.cuts >= 4, PATIENT);
    failing.cutAfter = /^/;
    await Promise.all([
      move(second, 'contended'),
      ...KINDS.map((kind) => vi.waitFor(() => second.write[kind]('after'), PATIENT)),
    ]);
    finishSlow!();
    await slow;
    for (const kind of KINDS.filter((each) => each !== 'queue')) {
      await vi.waitFor(
        async () =>
          expect(await second.read[kind](), kind).toEqual(
            expect.arrayContaining(['before', 'after']),
          ),
        PATIENT,
      );
    }
    failing.close();
    await first.close();
    await abandoned;
  });

  it('no key or value appears in the text of a statement', async () => {
    const app = await openApplication(await addressOf(await startPrimary()));
    const queries = vi.spyOn(pg.Client.prototype, 'query');
    onTestFinished(() => queries.mockRestore());
    const secret = 'a-session-token';
    await writeAll(app, secret);
    await Promise.all(KINDS.map((kind) => app.read[kind]()));
    await app.journal.retain(secret, { maxRecords: 1 });
    await app.journal.moveCheckpoint(secret, { from: 0, to: 1 });
    await app.journal.deleteStream(secret);
    const textOf = (query: unknown) => (query as { text?: string }).text ?? query;
    const texts = queries.mock.calls.map(([query]) => textOf(query)).join();
    expect(texts).toContain('"kv".entries');
    for (const encoding of ['utf8', 'base64', 'hex'] as const) {
      expect(texts).not.toContain(Buffer.from(secret).toString(encoding));
    }
  });
});
