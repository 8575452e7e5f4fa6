/** Where a concurrency limit meets a stopped parent, a deploy or a restart. */
import { readFileSync } from 'node:fs';
import { JournalError } from '@ds/journal';
import { describe, expect, it } from 'vitest';
import { type SagaContext, type Sagas, saga } from '../../src/index.ts';
import { deployment, KINDS } from './limit-deployment.ts';

const PER_TENANT = { concurrency: { limit: 1, per: 'tenant' } } as const;
const MINUTE = 60_000;

interface Job {
  readonly tenant: string;
  readonly account?: string;
  readonly customer?: string;
}

describe.each(KINDS)('on a journal that is %s,', (kind) => {
  /** The first of its children has the place and sleeps. */
  function campaigns(children: number, { isPaid = false, isLimited = true }) {
    const sent: string[] = [];
    const mail = saga(
      'mail',
      { concurrency: isLimited ? PER_TENANT.concurrency : undefined },
      async (ctx, _: Job) => {
        if (!isLimited || ctx.sagaId.endsWith('/mail')) await ctx.sleep(10 * MINUTE);
        await ctx.pivot('send', { run: () => void sent.push(ctx.sagaId) });
      },
    );
    const campaign = saga('campaign', async (ctx) => {
      if (isPaid) await ctx.pivot('charge', { run() {} });
      const mails = Array.from({ length: children }, () =>
        ctx.child('mail', mail, { tenant: 't' }),
      );
      const order = await ctx.receive('order');
      if (order === 'bug') throw new ReferenceError('toCents is not defined');
      if (order === 'throw') throw new Error('declined');
      await Promise.all(mails);
    });
    return { sent, code: [mail, campaign], campaign };
  }

  const STOPS: Record<string, (sagas: Sagas) => Promise<unknown>> = {
    cancel: (sagas) => sagas.cancel('c'),
    abandon: (sagas) => sagas.abandon('c'),
    'its own error': (sagas) => sagas.signal('c', 'order', 'throw'),
    async compensate(sagas) {
      await sagas.signal('c', 'order', 'bug');
      await expect(sagas.result('c')).rejects.toMatchObject({ code: 'SAGA_PARKED' });
      await sagas.compensate('c');
    },
  };

  it.each(Object.keys(STOPS))(
    'no waiting child begins once %s has stopped its parent',
    async (how) => {
      const { open, until, clock } = await deployment(kind);
      const { sent, code, campaign } = campaigns(6, { isPaid: how === 'abandon' });
      const worker = await open(code);
      await until(worker.start(campaign, 'c'));
      await clock.run(1_000);

      await until(STOPS[how]!(worker));
      await clock.run(1_000);
      expect(await until(worker.list({ state: 'ended' }))).toHaveLength(7);
      expect(sent).toEqual([]);
    },
  );

  it('a worker cancels the children that an interrupted abandon has left', async () => {
    const { open, until, clock, crash, journal } = await deployment(kind);
    const { code, campaign } = campaigns(6, { isPaid: true, isLimited: false });
    const worker = await open(code, { retentionMs: 0 });
    await until(worker.start(campaign, 'c'));
    await clock.run(1_000);

    const caller = kind === 'shared' ? await open([]) : worker;
    const before = await journal.head('saga:c');
    const refusal = expect(caller.abandon('c')).rejects.toMatchObject({ code: 'SAGA_CLOSED' });
    while ((await journal.head('saga:c')) === before) await clock.run(1);
    await crash(caller);
    await until(refusal);

    const after = kind === 'shared' ? worker : await open(code, { retentionMs: 0 });
    await clock.run(MINUTE);
    expect(await until(after.list({ state: 'asleep' }))).toEqual([]);
    for await (const page of journal.read({ stream: 'saga-receipt/abandoned' })) {
      expect(page.map(({ type }) => type)).not.toContain('abandoned');
    }
  });

  it('an abandon that an outage interrupts cancels the children once the journal is back', async () => {
    const { open, until, clock, journal } = await deployment(kind);
    const { code, campaign } = campaigns(6, { isPaid: true, isLimited: false });
    const worker = await open(code);
    await until(worker.start(campaign, 'c'));
    const caller = kind === 'shared' ? await open([]) : worker;
    await clock.run(1_000);

    let downUntilMs = 0;
    const checkUp = (): void => {
      if (clock.now() < downUntilMs) throw new JournalError('JOURNAL_FAILED', 'refused');
    };
    const read = journal.read.bind(journal);
    journal.read = async function* (options) {
      checkUp();
      yield* read(options);
    };
    const append = journal.append.bind(journal);
    journal.append = async (writes, options) => {
      checkUp();
      const appended = await append(writes, options);
      if (writes.some(({ records }) => records.some(({ type }) => type === 'abandoned')))
        downUntilMs = clock.now() + 3_000;
      return appended;
    };
    await expect(until(caller.abandon('c'))).rejects.toMatchObject({ code: 'JOURNAL_FAILED' });
    await clock.run(MINUTE);
    expect(await until(worker.list({ state: 'ended' }))).toHaveLength(7);
  });

  /** Each round notes its version and waits for a signal. */
  function syncs() {
    const rounds: string[] = [];
    const version = (version: number, concurrency?: { limit: number; per?: keyof Job }) =>
      saga(
        'sync',
        { version, concurrency: concurrency as never },
        async (ctx: SagaContext, input: Job) => {
          await ctx.step('poll', { run: () => void rounds.push(`${ctx.sagaId}${version}`) });
          return (await ctx.receive('next')) === 'end' ? 'ended' : ctx.continueAsNew(input);
        },
      );
    return { rounds, version, first: version(1, PER_TENANT.concurrency) };
  }

  it.each([
    ['the same per', { limit: 1, per: 'tenant' }, ['a1', 'a2', 'x2']],
    ['a higher limit', { limit: 2, per: 'tenant' }, ['a1', 'a2', 'b1', 'x2']],
    ['another per and key', { limit: 1, per: 'account' }, ['a1', 'b1', 'x2']],
    ['another per and the same key', { limit: 1, per: 'customer' }, ['a1', 'a2', 'x2']],
    ['no per', { limit: 1 }, ['a1', 'b1', 'x2']],
    ['no limit', undefined, ['a1', 'a2', 'b1', 'x2']],
  ] as const)(
    'a round of a version with %s is limited as that says',
    async (_, limit, expected) => {
      const { open, until, clock } = await deployment(kind);
      const { rounds, version, first } = syncs();
      const worker = await open([first, version(2, limit)]);
      const inputOf = (tenant: string) => ({ tenant, customer: tenant, account: 'shared' });
      for (const id of 'ab') await until(worker.start(first, id, inputOf('t')));
      await until(worker.startByName('sync', 'x', inputOf('other')));
      await until(worker.signal('a', 'next'));
      await clock.run(1_000);
      expect(rounds.sort()).toEqual(expected);
    },
  );

  it.each([
    [1, ['a1']],
    [3, ['a1', 'c2']],
  ])('equal keys share a queue under a renamed per with a limit of %i', async (limit, expected) => {
    const { open, until, clock } = await deployment(kind);
    const { rounds, version, first } = syncs();
    const worker = await open([first, version(2, { limit, per: 'customer' })]);
    for (const id of 'ab') await until(worker.start(first, id, { tenant: 't' }));
    for (const id of 'cd') await until(worker.startByName('sync', id, { customer: 't' }));
    await clock.run(MINUTE);
    expect(rounds).toEqual(expected);
  });

  it('a round without its new key keeps its place, until a later round has that key', async () => {
    const { open, until, clock } = await deployment(kind);
    const { rounds, first } = syncs();
    const second = saga(
      'sync',
      { version: 2, concurrency: { limit: 1, per: 'account' } as never },
      async (ctx, input: Job) => {
        await ctx.step('poll', { run: () => void rounds.push(`${ctx.sagaId}2`) });
        await ctx.receive('next');
        return ctx.continueAsNew({ ...input, account: 'payroll' });
      },
    );
    const worker = await open([first, second]);
    for (const id of 'ab') await until(worker.start(first, id, { tenant: 't' }));
    for (const expected of [
      ['a1', 'a2'],
      ['a1', 'a2', 'a2', 'b1'],
    ]) {
      await until(worker.signal('a', 'next'));
      await clock.run(1_000);
      expect(rounds.sort()).toEqual(expected);
    }
  });

  it('without a deploy, a saga keeps its place through a round that lacks the key', async () => {
    const { open, until } = await deployment(kind);
    const job = saga('job', PER_TENANT, async (ctx, _: Job) => {
      const next = await ctx.receive('next');
      return next === 'end' ? 'ended' : ctx.continueAsNew(next as never);
    });
    const worker = await open([job]);
    for (const tenant of 'ab') await until(worker.start(job, tenant, { tenant }));
    for (const next of [{}, { tenant: 'b' }, 'end']) await until(worker.signal('a', 'next', next));
    expect(await until(worker.result('a'))).toBe('ended');
  });

  it('a round without a key for its first limit parks, refuses a skip, and continues under a version that fits', async () => {
    const { open, until, clock } = await deployment(kind);
    const { rounds, version } = syncs();
    const first = version(1);
    const worker = await open([first, version(2, { limit: 1, per: 'account' })]);
    await until(worker.start(first, 'a', { tenant: 't' }));
    await until(worker.signal('a', 'next'));
    await expect(until(worker.result('a'))).rejects.toThrow("limit per 'account'");
    await expect(until(worker.skip('a', 'continue as new'))).rejects.toMatchObject({
      code: 'SAGA_NOT_POSSIBLE',
    });
    await until(worker.close());

    await until((await open([first, version(3, PER_TENANT.concurrency)])).retry('a'));
    await clock.run(MINUTE);
    expect(rounds).toEqual(['a1', 'a3']);
  });

  it('a run that a signal starts without its new key parks, and can be cancelled', async () => {
    const { open, until, clock } = await deployment(kind);
    const { rounds, version, first } = syncs();
    const before = await open([first]);
    await until(
      before.signalWithStart(first, 'a', { input: { tenant: 't' }, name: 'other', reuseId: true }),
    );
    await until(
      before.signalWithStart(first, 'a', { input: { tenant: 't' }, name: 'other', reuseId: true }),
    );
    await until(before.close());

    const worker = await open([first, version(2, { limit: 1, per: 'account' })]);
    await until(worker.signal('a', 'next', 'end'));
    await clock.run(1_000);
    await expect(until(worker.result('a'))).rejects.toThrow("limit per 'account'");
    await until(worker.cancel('a'));
    await expect(until(worker.result('a'))).rejects.toMatchObject({ code: 'SAGA_COMPENSATED' });
    expect(rounds).toEqual(['a1']);
  });

  it('a rollback parks the backlog of its version, which keeps its order if that returns', async () => {
    const { open, until, clock } = await deployment(kind);
    const { rounds, version } = syncs();
    const [unlimited, limited] = [version(1), version(2, PER_TENANT.concurrency)];
    const deployed = await open([unlimited, limited]);
    for (const id of 'abc') await until(deployed.start(limited, id, { tenant: 't' }));
    await clock.run(1_000);
    await until(deployed.close());

    const rolledBack = await open([unlimited]);
    await clock.run(2 * MINUTE);
    await until(rolledBack.abandon('a'));
    await clock.run(1_000);
    await expect(until(rolledBack.result('b'))).rejects.toThrow('version 2 was not passed');
    const { state } = await until(rolledBack.describe('c'));
    expect(state).toBe(kind === 'embedded' ? 'waiting' : 'parked');
    await until(rolledBack.close());

    const again = await open([unlimited, limited]);
    if (kind === 'embedded') await until(again.retry('b'));
    await clock.run(1_000);
    for (const id of 'cb') await until(again.signal(id, 'next', 'end'));
    await until(again.result('c'));
    expect(rounds).toEqual(['a2', 'b2', 'c2']);
  });

  it('a backlog continues automatically after a script that had only other definitions', async () => {
    const { open, until, clock } = await deployment(kind);
    const { rounds, first } = syncs();
    const before = await open([first]);
    for (const id of 'abc') await until(before.start(first, id, { tenant: 't' }));
    await clock.run(1_000);
    await until(before.close());

    const script = await open([saga('report', () => 'done')]);
    await clock.run(2 * MINUTE);
    await until(script.close());

    const after = await open([first]);
    for (const id of 'abc') await until(after.signal(id, 'next', 'end'));
    await until(after.result('c'));
    expect(rounds).toEqual(['a1', 'b1', 'c1']);
  });

  it('a script with other definitions parks no saga whose turn came during a clean close', async () => {
    const { open, until, clock, sleep } = await deployment(kind);
    const job = saga('job', PER_TENANT, (ctx, _: Job) =>
      ctx.step('copy', { run: () => sleep(1_000) }),
    );
    const before = await open([job]);
    for (const id of 'abc') await until(before.start(job, id, { tenant: 't' }));
    await clock.run(500);
    await until(before.close());

    const script = await open([saga('report', () => 'done')]);
    await clock.run(1_000);
    await until(script.close());

    const after = await open([job]);
    await clock.run(MINUTE);
    expect(await until(after.list({ state: 'ended' }))).toHaveLength(3);
  });

  it('a worker admits no child once it has closed during the read of the parent', async () => {
    const { open, until, clock, journal, sleep } = await deployment(kind);
    const { code, campaign } = campaigns(2, {});
    const worker = await open(code);
    await until(worker.start(campaign, 'c'));
    await clock.run(1_000);

    const read = journal.read.bind(journal);
    journal.read = async function* (options) {
      if (options?.stream === 'saga:c') await sleep(20_000);
      yield* read(options);
    };
    await until(worker.cancel('c/mail'));
    await clock.run(500);
    await until(worker.close({ graceMs: 0 }));
    const head = await journal.head('saga:c/mail#2');
    await clock.run(MINUTE);
    expect(head).toBeGreaterThan(0);
    expect(await journal.head('saga:c/mail#2')).toBe(head);
  });

  it('a restart loads no saga that has its place, unless others wait behind it', async () => {
    const readsAtRestart = async (holders: number): Promise<number> => {
      const { open, until, clock, counts } = await deployment(kind);
      const { first } = syncs();
      const worker = await open([first]);
      const ids = Array.from({ length: holders }, (_, n) => `t${n}`);
      await until(Promise.all(ids.map((id) => worker.start(first, id, { tenant: id }))));
      await clock.run(200);
      await until(worker.close());

      counts.reads = 0;
      await open([first]);
      await clock.run(3_000);
      return counts.reads;
    };
    expect(await readsAtRestart(20)).toBe(await readsAtRestart(1));
  });
});

it("only a client's first describe reads all tickets", async () => {
  const { open, until, clock, counts } = await deployment('shared');
  const job = saga('job', PER_TENANT, (ctx, _: Job) => ctx.receive('go'));
  const [worker, client] = [await open([job]), await open([])];
  const ids = Array.from({ length: 60 }, (_, n) => `j${n}`);
  for (const id of ids) await until(worker.start(job, id, { tenant: 't' }));
  const ahead = async () => (await until(client.describe('j59'))).waitingForPlace?.ahead;
  expect(await ahead()).toBe(59);

  await until(worker.cancel('j7'));
  await clock.run(1_000);
  counts.recordsRead = 0;
  expect(await ahead()).toBe(58);
  expect(counts.recordsRead).toBeLessThan(20);
});

it('short restarts of the only worker with a version park none of its waiting sagas', async () => {
  const { open, until, clock } = await deployment('shared');
  const jobOf = (version: number) =>
    saga('job', { version, ...PER_TENANT }, (ctx, _: Job) => ctx.receive('go'));
  const [first, second] = [jobOf(1), jobOf(2)];
  const staying = await open([first]);
  let restarting = await open([first, second]);
  for (const id of 'ab') await until(restarting.start(second, id, { tenant: 't' }));

  // One of them spans the heartbeat at which the stream of the stopped worker is deleted.
  for (const runMs of [20_000, 264_000]) {
    await clock.run(runMs);
    await until(restarting.close());
    await clock.run(10_000);
    expect(await until(staying.list({ state: 'parked' }))).toEqual([]);
    restarting = await open([first, second]);
  }
});

it('a saga whose owner is closing gets its signal, and continues on another worker', async () => {
  const { open, until, clock, sleep } = await deployment('shared');
  const job = saga('job', PER_TENANT, async (ctx, _: Job) => {
    await ctx.receive('go');
    await ctx.step('copy', { run() {} });
  });
  const video = saga('video', (ctx) =>
    ctx.step('encode', { timeoutMs: 10 * MINUTE, run: () => sleep(9 * MINUTE) }),
  );
  const [leaving, staying] = [await open([job, video]), await open([job, video])];
  await until(leaving.start(job, 'j', { tenant: 't' }));
  await until(leaving.start(video, 'v'));
  await clock.run(1_000);

  void leaving.close({ graceMs: 10 * MINUTE });
  await until(staying.signal('j', 'go'));
  await clock.run(10_000);
  expect((await until(staying.describe('j'))).ending).toBe('completed');
});

it('the marks, the changed queue and the abandoned parent of the golden copy keep their meaning', async () => {
  const golden = readFileSync(new URL('../golden/admission-1.json', import.meta.url), 'utf8');
  const { open, until, clock, journal } = await deployment('shared');
  for (const write of JSON.parse(golden)) await journal.append([write]);

  const body = (ctx: SagaContext, _: Required<Job>) => ctx.receive('go');
  const second = saga('job', { version: 2, concurrency: { limit: 1, per: 'account' } }, body);
  const worker = await open([saga('job', PER_TENANT, body), second]);
  await clock.run(3_000);
  const statusOf = (id: string) => until(worker.describe(id));
  expect(await statusOf('child')).toMatchObject({ ending: 'compensated' });
  expect((await statusOf('moved')).waitingForPlace).toMatchObject({ key: 'x', ahead: 1 });

  await until(worker.signal('holder', 'go'));
  await clock.run(3_000);
  expect(await statusOf('moved')).not.toHaveProperty('waitingForPlace');
});
