/** The suites of outages, on a server that is frozen, stopped, read-only or full. */
import { once } from 'node:events';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import pg from 'pg';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { rateLimitFetch } from '../../src/http.ts';
import { openPostgresLimiter, type PostgresLimiterOptions } from '../../src/postgres.ts';
import { STALLS, testLogins } from '../conformance/login-suite.ts';
import { PROBE_MS, testBlocksInOutages, testOutages } from '../conformance/outage-suite.ts';
import { testRejectedWrites } from '../conformance/rejected-writes-suite.ts';
import { describeWithPostgres, usePostgres } from './server.ts';

const POLICY = { limit: 3, per: 'day' } as const;

interface Fault {
  begin(): unknown;
  end(): unknown;
  /** Whether the server answers nothing meanwhile. */
  readonly isSilent?: boolean;
}

describeWithPostgres('outages of PostgreSQL', () => {
  const database = usePostgres();
  const { sql } = database;
  let limiters = 0;

  beforeAll(() =>
    sql(`CREATE FUNCTION no_space() RETURNS trigger LANGUAGE plpgsql
      AS $$ BEGIN RAISE disk_full USING MESSAGE = 'No space left on device'; END $$`),
  );

  async function setReadOnly(value: 'on' | 'off'): Promise<void> {
    await sql(`ALTER SYSTEM SET default_transaction_read_only = ${value}`);
    await sql('SELECT pg_reload_conf()');
    while ((await sql('SHOW default_transaction_read_only')) !== value);
    // The postmaster accepts a connection only after it has told every session of the change.
    const client = new pg.Client(database.config());
    await client.connect();
    await client.end();
  }

  const FAULTS = {
    frozen: {
      isSilent: true,
      begin: () => database.server().signal('SIGSTOP'),
      end: () => database.server().signal('SIGCONT'),
    },
    stopped: {
      begin: () => database.server().halt('SIGINT'),
      end: () => database.server().resume(),
    },
    'read-only': { begin: () => setReadOnly('on'), end: () => setReadOnly('off') },
    // A trigger raises the error, since a test cannot count on a small file system.
    full: {
      begin: () =>
        sql(`CREATE TRIGGER no_space BEFORE INSERT ON ratelimit.ratelimit_counts
          FOR EACH ROW EXECUTE FUNCTION no_space()`),
      end: () => sql('DROP TRIGGER no_space ON ratelimit.ratelimit_counts'),
    },
  } satisfies Record<string, Fault>;

  /** Simulated time stands still while the server is answering, or changing its state. */
  async function open(
    fault: Fault,
    options: Omit<PostgresLimiterOptions, 'pool' | 'name'>,
    max = 10,
  ) {
    const clock = new ManualClock();
    const pool = database.pool({ max });
    const unanswered = new Set<Promise<unknown>>();
    let isFaulty = false;
    let changing: Promise<unknown> = Promise.resolve();

    function track<T>(call: () => Promise<T>): Promise<T> {
      const answer = changing.then(call).finally(() => unanswered.delete(answer));
      unanswered.add(answer);
      return answer;
    }
    class TrackedClient {
      readonly #client: pg.PoolClient;

      constructor(client: pg.PoolClient) {
        this.#client = client;
        for (const name of ['release', 'on', 'removeListener'] as const) {
          Object.assign(this, { [name]: client[name].bind(client) });
        }
        Object.assign(this, { processID: Object(client).processID });
      }

      query(text: string, values?: unknown[]) {
        return track(() => this.#client.query(text, values));
      }
    }
    const tracked = {
      options: pool.options,
      on: pool.on.bind(pool),
      connect: () => track(async () => new TrackedClient(await pool.connect()) as never),
    };

    async function untilAnswered(): Promise<void> {
      do {
        await changing;
        if (!(isFaulty && fault.isSilent)) await Promise.allSettled(unanswered);
        await setImmediate();
      } while (unanswered.size > 0 && !(isFaulty && fault.isSilent));
    }
    function change(toFaulty: boolean): Promise<void> {
      if (isFaulty !== toFaulty) changing = changing.then(toFaulty ? fault.begin : fault.end);
      isFaulty = toFaulty;
      return untilAnswered();
    }
    onTestFinished(() => change(false));

    const name = `limiter ${++limiters}`;
    const onProblem = () => {};
    return {
      pool,
      limiter: await openPostgresLimiter({
        onProblem,
        whenUnavailable: 'local',
        ...options,
        name,
        pool: tracked,
        clock,
      }),
      stall: () => change(true),
      resume: () => change(false),
      async pass(ms: number) {
        await untilAnswered();
        await clock.run(ms);
      },
      async run<T>(call: Promise<T>): Promise<T> {
        let isSettled = false;
        void Promise.allSettled([call]).then(() => (isSettled = true));
        for (await untilAnswered(); !isSettled; await untilAnswered()) clock.advance(125);
        return call;
      },
    };
  }

  describe.each(Object.entries(FAULTS))('a server that is %s', (state, fault) => {
    const openWithFault = (options: Omit<PostgresLimiterOptions, 'pool' | 'name'>) =>
      open(fault, options);
    testOutages(openWithFault);
    testBlocksInOutages(openWithFault, { answersReads: state === 'read-only' || state === 'full' });

    if (state === 'frozen') testLogins(openWithFault, STALLS, { seeds: 3 });
    else {
      const lasting: (typeof STALLS)[string] = async (rig, logins) => {
        rig.stall();
        await logins();
      };
      testLogins(openWithFault, { [`is ${state}`]: lasting }, { seeds: 2 });
    }

    if (state === 'frozen' || state === 'stopped') return;
    let rig: Awaited<ReturnType<typeof open>>;
    testRejectedWrites(
      async (options) => (rig = await openWithFault(options)),
      () => rig.stall(),
    );
  });

  it.each([
    ['counts the requests that were admitted', 'local', 2],
    ['does not count those that were turned away', 'deny', 3],
  ] as const)('a server that answers late %s', async (_, whenUnavailable, remaining) => {
    const { limiter, run, stall, resume } = await open(FAULTS.frozen, {
      ...POLICY,
      whenUnavailable,
    });
    await stall();
    await run(Promise.allSettled([limiter.decide('ada')]));
    await resume();
    expect((await run(limiter.peek('ada'))).remaining).toBe(remaining);
  });

  it.each([
    [2, 1],
    [10, 2],
  ])('a frozen server holds, of %i connections, at most %i', async (max, held) => {
    const [clock, pool] = [new ManualClock(), database.pool({ max })];
    const limiter = await openPostgresLimiter({
      ...POLICY,
      whenUnavailable: 'local',
      name: 'api',
      pool,
      clock,
      onProblem() {},
    });
    FAULTS.frozen.begin();
    onTestFinished(FAULTS.frozen.end);
    const inUse = () => pool.totalCount - pool.idleCount + pool.waitingCount;
    let most = 0;
    for (let round = 0; round < 10; round += 1) {
      const calls = Array.from({ length: 300 }, (_, nth) => limiter.decide(`${round} ${nth}`));
      await setImmediate();
      await clock.run(PROBE_MS);
      await Promise.all(calls);
      // A handshake that was given up leaves the pool when its socket has closed.
      await vi.waitFor(() => expect(inUse()).toBeLessThanOrEqual(held), 10_000);
      most = Math.max(most, inUse());
    }
    expect(most).toBe(held);

    FAULTS.frozen.end();
    await vi.waitFor(async () => {
      clock.advance(1_000);
      await limiter.penalize('ada');
    }, 60_000);
  });

  it.each(['read-only', 'full'] as const)(
    'a server that is %s still denies a key that another process has blocked',
    async (state) => {
      const name = `blocked while ${state}`;
      const options = { ...POLICY, name, clock: new ManualClock(), onProblem() {} };
      const open = () =>
        openPostgresLimiter({
          ...options,
          whenUnavailable: 'local',
          blockMs: 1e9,
          pool: database.pool(),
        });
      await (await open()).block('ada', 1e9);
      await FAULTS[state].begin();
      onTestFinished(async () => void (await FAULTS[state].end()));
      const limiter = await open();
      const serve = rateLimitFetch(() => new Response(), limiter, {
        key: () => 'ada',
        count: 'failed',
      });

      // The first call finds the outage, and the later ones are held back.
      for (let round = 0; round < 2; round += 1) {
        expect((await limiter.decide('ada')).allowed).toBe(false);
        await expect(limiter.penalize('ada')).rejects.toThrow('rejected the statement');
        expect((await limiter.peek('ada')).allowed).toBe(false);
        expect((await serve(new Request('http://localhost/'))).status).toBe(429);
        expect((await limiter.decide('bob')).allowed).toBe(true);
      }
      expect(limiter.status().allowedAlone).toBe(2);
    },
  );

  it('a decision that got no connection in time is never sent', async () => {
    let occupying: pg.PoolClient;
    const busy: Fault = {
      isSilent: true,
      begin: async () => (occupying = await pool.connect()),
      end: () => occupying.release(),
    };
    const { limiter, pool, run, pass, stall, resume } = await open(busy, POLICY, 1);
    await stall();
    await run(limiter.decide('ada'));
    expect(limiter.status()).toEqual({ problem: 'no answer within 1000 ms', allowedAlone: 1 });

    await resume();
    await pass(PROBE_MS);
    expect((await run(limiter.decide('ada'))).remaining).toBe(2);
  });

  /** One limiter per tenant, on a pool whose statements each take `server.delayMs` of simulated time. */
  async function openTenants(count: number) {
    const [clock, pool] = [new ManualClock(), database.pool()];
    const server = { delayMs: 0, unanswered: 0 };
    async function track<T>(answer: Promise<T>): Promise<T> {
      server.unanswered += 1;
      return answer.finally(() => (server.unanswered -= 1));
    }
    async function connect() {
      const client = await track(pool.connect());
      return {
        release: client.release,
        on: client.on.bind(client),
        removeListener: client.removeListener.bind(client),
        async query(text: string, values?: unknown[]) {
          if (server.delayMs > 0) await sleep(clock, server.delayMs);
          return track(client.query(text, values));
        },
      };
    }
    const options = { ...POLICY, pool: { connect }, clock, onProblem() {} };
    const names = Array.from({ length: count }, () => `tenant ${++limiters}`);
    const tenants = await Promise.all(
      names.map((name) => openPostgresLimiter({ whenUnavailable: 'local', ...options, name })),
    );

    async function decideAll() {
      const startMs = clock.monotonic();
      let isSettled = false;
      const calls = Promise.all(tenants.map((each) => each.decide('ada')));
      void calls.finally(() => (isSettled = true));
      for (await setImmediate(); !isSettled; await setImmediate()) {
        if (server.unanswered === 0) clock.advance(50);
        else await setTimeout(1);
      }
      const allowed = (await calls).filter((decision) => decision.allowed).length;
      return { allowed, tookMs: clock.monotonic() - startMs };
    }
    onTestFinished(async () => {
      server.delayMs = 0;
      await vi.waitUntil(async () => {
        await clock.run(100);
        return pool.totalCount === pool.idleCount;
      }, 60_000);
    });
    return { clock, server, names, decideAll };
  }

  it.each([400, 900, 1_200])(
    'limiters do not wait in a long line for statements of %i ms',
    async (delayMs) => {
      const { server, decideAll } = await openTenants(20);
      server.delayMs = delayMs;
      expect((await decideAll()).tookMs).toBeLessThanOrEqual(2_000);
    },
  );

  it('a read-only server denies the blocked keys of a long line of limiters', async () => {
    const { clock, server, names, decideAll } = await openTenants(24);
    // Another process blocks the key, so that no tenant knows of it.
    const elsewhere = { ...POLICY, pool: database.pool() };
    for (const name of names)
      await (await openPostgresLimiter({ ...elsewhere, name })).block('ada', 1e9);
    await FAULTS['read-only'].begin();
    onTestFinished(FAULTS['read-only'].end);
    server.delayMs = 150;

    // The first calls find the outage. The second ones send probes, most of which time out in line.
    expect((await decideAll()).allowed).toBe(0);
    await clock.run(1_000);
    expect((await decideAll()).allowed).toBe(0);
  });

  /** Another session locks all rows. */
  async function lockedRows(): Promise<Fault> {
    const locker = await database.pool().connect();
    return {
      isSilent: true,
      begin: () => locker.query('BEGIN; SELECT FROM ratelimit.ratelimit_counts FOR UPDATE'),
      end: () => locker.query('ROLLBACK').finally(() => locker.release()),
    };
  }

  it('a locked row leaves the other keys on the server', async () => {
    const options = { ...POLICY, whenUnavailable: 'deny' } as const;
    const { limiter, run, pass, stall } = await open(await lockedRows(), options);
    await run(limiter.decide('ada'));
    await stall();
    await expect(run(limiter.decide('ada'))).rejects.toThrow('no answer within 1000 ms');

    await pass(1_000);
    expect((await limiter.decide('bob')).allowed).toBe(true);
    await expect(limiter.decide('ada')).rejects.toThrow('no answer within 1000 ms');
    expect((await limiter.decide('bob')).remaining).toBe(1);
  });

  it('the server ends the wait for a locked row, and that decision is not refunded', async () => {
    const { limiter, pool, run, pass, stall, resume } = await open(await lockedRows(), POLICY);
    await run(limiter.decide('ada'));
    await stall();
    await run(limiter.decide('ada'));
    await run(limiter.refund('ada'));

    await once(pool, 'remove');
    await resume();
    await pass(PROBE_MS);
    expect((await run(limiter.peek('ada'))).remaining).toBe(2);
  });
});
