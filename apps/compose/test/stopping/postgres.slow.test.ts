/** The components on PostgreSQL close, and free their connections, with the server healthy, gone or frozen. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { openPostgresBroker } from '@ds/broker/postgres';
import { openPostgresJournal } from '@ds/journal/postgres';
import { openPostgresKv } from '@ds/kv/postgres';
import { saga } from '@ds/saga';
import { openPostgresSagas } from '@ds/saga/postgres';
import pg from 'pg';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the pool alone, without the timeouts of its journal
import { openPool } from '../../../../packages/broker/src/own-pool.ts';
// @boundaries-ignore the journal's tests own the private server
import {
  describeWithPostgres,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { DEADLINE } from './harness.ts';
import type { Opened } from './subjects.ts';

interface Database {
  readonly connectionString: string;
  readonly pool: pg.Pool;
  readonly schema: string;
  readonly timeoutMs: number;
}

/** Longer than a test may take, so that no timeout can end a wait in place of `close`. */
const NO_TIMEOUT_MS = 3_600_000;

const SUBJECTS: Readonly<Record<string, (database: Database) => Promise<Required<Opened>>>> = {
  'a journal with a reader': async ({ pool, schema, timeoutMs }) => {
    const part = await openPostgresJournal({ pool, schema, timeoutMs });
    const reader = part.read({ stream: 'quiet', follow: true })[Symbol.asyncIterator]();
    void Promise.allSettled([reader.next()]);
    return {
      part,
      write: (stream) => part.append([{ stream, records: [{ type: 'x', data: 1 }] }]),
    };
  },
  sagas: async ({ pool, schema, timeoutMs }) => {
    const job = saga('job', async () => 'done');
    const part = await openPostgresSagas({ pool, schema, timeoutMs, sagas: [job] });
    return { part, write: async (id) => (await part.start(job, id, undefined)).result() };
  },
  'a broker with its own pool': async ({ connectionString, schema }) => {
    const part = await openPostgresBroker({ connectionString, schema });
    (await part.queue('idle')).work(() => {}, { onError() {} });
    const queue = await part.queue('jobs');
    return { part, write: (data) => queue.add(data) };
  },
  'a Kv': async ({ pool, schema, timeoutMs }) => {
    const part = await openPostgresKv({ pool, schema, timeoutMs });
    return { part, write: (key) => part.put(key, 'x') };
  },
};

/** Like a stopped process, a frozen proxy accepts connections, and neither answers nor closes them. */
async function openProxy(path: string) {
  const sockets: Socket[] = [];
  let isFrozen = false;
  const server = createServer({ allowHalfOpen: true }, (client) => {
    const upstream = connect(path);
    // The tests break these connections on purpose.
    for (const socket of [client, upstream]) sockets.push(socket.on('error', () => {}));
    if (!isFrozen) client.pipe(upstream).pipe(client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  const faults = {
    healthy() {},
    gone() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
    frozen() {
      isFrozen = true;
      for (const socket of sockets) socket.unpipe();
    },
  };
  onTestFinished(faults.gone);
  return { port: (server.address() as AddressInfo).port, faults };
}

describeWithPostgres('on PostgreSQL', () => {
  let path: string;
  let schemas = 0;
  beforeAll(async () => {
    const server = await startPostgres();
    path = `${server.folder}/.s.PGSQL.5432`;
    return () => server.stop();
  });

  it("a broker's own pool gives up a frozen handshake, but not the wait for a busy pool", async () => {
    const { port, faults } = await openProxy(path);
    const { pool, end } = await openPool(`postgres://postgres@127.0.0.1:${port}/postgres`);
    onTestFinished(() => end({ signal: AbortSignal.abort() }));
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());

    const busy = await Promise.all(Array.from({ length: 10 }, () => pool.connect()));
    const waiting = pool.connect();
    vi.advanceTimersByTime(60_000);
    busy[0]!.release();
    expect((await (await waiting).query('SELECT 1')).rows).toHaveLength(1);

    faults.frozen();
    for (const client of busy) client.release(true);
    const connecting = pool.connect();
    vi.advanceTimersByTime(10_000);
    await expect(connecting).rejects.toThrow('accepted no connection within 10000 ms');
  });

  describe.each(Object.entries(SUBJECTS))('%s', (title, open) => {
    async function start(timeoutMs = 10_000) {
      const { port, faults } = await openProxy(path);
      const dialled = vi.spyOn(Socket.prototype, 'connect');
      onTestFinished(() => dialled.mockRestore());
      const connectionString = `postgres://postgres@127.0.0.1:${port}/postgres`;
      const pool = new pg.Pool({ connectionString, connectionTimeoutMillis: 10_000 });
      const subject = await open({ connectionString, pool, timeoutMs, schema: `s${++schemas}` });
      await subject.write('first');

      const expectReleased = async (): Promise<void> => {
        if (title.includes('own pool')) {
          const { contexts, calls } = dialled.mock;
          const sockets = contexts.filter((_, at) => Number(calls[at]![0]) === port) as Socket[];
          expect(new Set(sockets.map(({ destroyed }) => destroyed))).toEqual(new Set([true]));
        }
        // It waits for every connection that is still checked out.
        await pool.end();
      };
      return { ...subject, faults, expectReleased };
    }

    it.each(['healthy', 'gone', 'frozen'] as const)(
      'closes when idle and the server is %s',
      async (fault) => {
        const { part, faults, expectReleased } = await start();
        faults[fault]();
        await part.close();
        await expectReleased();
      },
    );

    it('an abort reports the write that a frozen server has not confirmed', async () => {
      const { part, write, faults, expectReleased } = await start(NO_TIMEOUT_MS);
      faults.frozen();
      const written = Promise.allSettled([write('second')]);
      await new Promise(setImmediate);

      const closes = await Promise.allSettled([
        part.close(),
        part.close({ signal: AbortSignal.abort(DEADLINE) }),
      ]);
      const rejection = { reason: { unconfirmed: 1, cause: DEADLINE } };
      expect(closes).toMatchObject([rejection, rejection]);
      expect(await written).toMatchObject([{ status: 'rejected' }]);
      await expectReleased();
    });
  });
});
