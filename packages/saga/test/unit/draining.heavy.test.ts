/** A worker holds a saga only while it runs a call of it. All workers have the default lease. */
import type { Journal } from '@ds/journal';
import { describe, expect, it } from 'vitest';
import { type Definition, type SagaContext, type SagasOptions, saga } from '../../src/index.ts';
import { SharedIndex } from '../shared-index.ts';
import { distant } from '../simulation/distant-journal.ts';
import { deployment } from './limit-deployment.ts';

const ONCE = { retry: { attempts: 1 } } as const;
const LEASE_MS = 15_000;
const LONG_GRACE = { graceMs: 600_000 };
/** From the start of a saga until its timer or its retry is due. */
const DELAY_MS = 4_000;

/** Workers on a journal that has transactions, and a step that keeps one of them busy for ten minutes. */
async function workers() {
  const place = await deployment('shared');
  const { clock, journal, sleep } = place;
  const index = new SharedIndex(place.store);
  const encode = { timeoutMs: 3_600_000, run: () => sleep(590_000) };
  const video = saga('video', (ctx) => ctx.step('encode', encode));
  const connect = () => distant(journal, { clock, random: () => 0.2 });
  const open = (sagas: Definition[], options?: Partial<SagasOptions>) =>
    place.open(sagas, { journal: connect(), index, random: () => 0.99, ...options } as never);
  return { ...place, open, connect, video };
}

type Call = (name: string, failures?: number) => () => void;
type Need = (ctx: SagaContext, call: Call, part: Definition) => Promise<unknown>;

const retrying = { retry: { initialMs: DELAY_MS } };

/** What a saga needs next, and all of the calls that it then makes. */
const NEEDS: Record<string, readonly [calls: string, Need]> = {
  'a step': [
    'a',
    (ctx, call) => ctx.receive('go').then(() => ctx.step('a', { ...ONCE, run: call('a') })),
  ],
  'a transaction': [
    'a',
    (ctx, call) => ctx.receive('go').then(() => ctx.transaction('a', { run: call('a') })),
  ],
  'a retry': ['a a', (ctx, call) => ctx.step('a', { ...retrying, run: call('a', 1) })],
  'a retry beside a step': [
    'a b c a',
    (ctx, call) =>
      Promise.all([
        ctx.step('a', { ...retrying, run: call('a', 1) }),
        ctx.step('b', { run: call('b') }).then(() => ctx.step('c', { run: call('c') })),
      ]).then(() => 'done'),
  ],
  'a compensation': [
    'undo',
    (ctx) => ctx.receive('go').then(() => Promise.reject(new Error('no'))),
  ],
  'a cancellation': ['undo', (ctx) => ctx.receive('never')],
  'a cancellation before a retry': [
    'a undo-a undo',
    (ctx, call) => ctx.step('a', { ...retrying, run: call('a', 1), compensate: call('undo-a') }),
  ],
  'a timer': ['', (ctx) => ctx.sleep(DELAY_MS)],
  'a signal': ['', (ctx) => ctx.receive('go')],
  'a child': [
    'part',
    (ctx, _, part) => ctx.receive('go').then(() => ctx.child('part', part, null)),
  ],
  'a new round': ['round', (ctx) => ctx.receive('go').then(() => ctx.continueAsNew(true))],
};

describe.each([
  'is closing',
  'began to close during its step',
  'is full',
  'has crashed',
  'is closing, and the next worker is full',
  'has crashed, and the next worker is full',
  'has crashed, and the next worker is closing',
])('beside a free worker, a saga whose owner %s', (state) => {
  it.each(Object.keys(NEEDS))('continues with %s', async (name) => {
    const { open, until, clock, sleep, crash, video } = await workers();
    const [expected, need] = NEEDS[name]!;
    const calls: string[] = [];
    const call: Call =
      (what, failures = 0) =>
      () => {
        if (calls.push(what) && calls.filter((each) => each === what).length <= failures)
          throw new Error('503');
      };
    const part = saga('part', (ctx) => ctx.step('part', { ...ONCE, run: call('part') }));
    const job = saga('job', async (ctx, isSecondRound?: boolean) => {
      if (isSecondRound) return ctx.step('round', { ...ONCE, run: call('round') });
      await ctx.step('first', { ...ONCE, run: () => sleep(500), compensate: call('undo') });
      return need(ctx, call, part);
    });
    const sagas = [job, part, video];

    const owner = await open(sagas, { maxRunning: 1 });
    if (state.includes('next worker')) {
      const next = await open(sagas, { maxRunning: 1 });
      await until(next.start(video, 'next'));
      if (state.endsWith('next worker is closing')) void next.close(LONG_GRACE);
    }
    await clock.run(1_000);
    const free = await open(sagas);
    await until(owner.start(job, 'j'));

    if (state.startsWith('began')) void owner.close(LONG_GRACE);
    await clock.run(1_000);
    if (!state.startsWith('began')) await until(owner.start(video, 'own'));
    if (state.startsWith('is closing')) void owner.close(LONG_GRACE);
    if (state.startsWith('has crashed')) await crash(owner);
    await clock.run(500);

    // A saga that has no wait for this signal leaves it unread.
    await until(name.includes('cancellation') ? free.cancel('j') : free.signal('j', 'go'));
    await clock.run(15_000 + (state.startsWith('has crashed') ? LEASE_MS : 0));
    expect(await until(free.describe('j'))).toMatchObject({ state: 'ended' });
    expect(calls.join(' ')).toBe(expected);
  });
});

it('a free worker repeats the step of a crashed worker whose successor is full', async () => {
  const { open, until, clock, sleep, crash, video } = await workers();
  const job = saga('job', (ctx) =>
    ctx.step('copy', { run: ({ attempt }) => sleep(1_000).then(() => attempt) }),
  );
  const [owner, full] = [await open([job]), await open([job, video], { maxRunning: 1 })];
  await until(Promise.all([full.start(video, 'v'), owner.start(job, 'j')]));
  await crash(owner);
  await clock.run(LEASE_MS + 6_000);

  const free = await open([job]);
  await clock.run(10_000);
  expect(await until(free.describe('j'))).toMatchObject({ output: 2 });
});

describe('a closing worker', () => {
  it.each([
    ['can list', 3],
    ['cannot list', 700],
  ])('keeps the running sagas that it %s, and their signals', async (_, count) => {
    const { open, until, clock, sleep } = await workers();
    let calls = 0;
    const charge = { ...ONCE, run: () => sleep(++calls && 12_000) };
    const order = saga('order', (ctx) => ctx.step('charge', charge).then(() => ctx.receive('go')));
    const [leaving, staying] = [await open([order], { maxRunning: count }), await open([order])];
    // JSON doubles the length of these ids.
    const ids = Array.from({ length: count }, (_, at) => `${at}`.padEnd(190, '"'));
    await until(Promise.all(ids.map((id) => leaving.start(order, id))));

    void leaving.close(LONG_GRACE);
    await clock.run(1_000);
    await until(staying.signal(ids[0]!, 'go', 'paid'));
    expect(await until(staying.result(ids[0]!))).toBe('paid');
    expect(calls).toBe(count);
  });

  it('gets no new saga, and its version is not chosen', async () => {
    const { open, until, clock, video } = await workers();
    const [kept, withdrawn] = [1, 2].map((version) => saga('order', { version }, () => version));
    const leaving = await open([kept!, withdrawn!, video]);
    const [, client] = [await open([kept!]), await open([])];
    await until(leaving.start(video, 'v'));
    void leaving.close(LONG_GRACE);
    await clock.run(1_000);
    expect(await until((await until(client.startByName('order', 'o'))).result())).toBe(1);
  });
});

/** Delays the reads that `isLate` selects, after they have read their records. */
function late(
  journal: Journal,
  sleep: (ms: number) => Promise<void>,
  isLate: (options: ReturnType<typeof Object>) => boolean,
): Journal {
  const delayed = async <T>(value: T, options: unknown) =>
    isLate(options) ? sleep(1_500).then(() => value) : value;
  const read: Journal['read'] = async function* (options) {
    const pages = [];
    for await (const page of journal.read(options)) {
      if (options?.follow) yield await delayed(page, options);
      else pages.push(page);
    }
    yield* await delayed(pages, options);
  };
  return { ...journal, read };
}

it.each([1, 2])(
  'a late view leaves its saga of version %i to a worker that has just joined',
  async (version) => {
    const { open, connect, until, clock, sleep } = await workers();
    const orderOf = (version: number) =>
      saga('order', { version }, async (ctx) => {
        await ctx.step('charge', { ...ONCE, run: () => sleep(3_000) });
        return ctx.receive('go');
      });
    let isLate = false;
    const older = await open([orderOf(1)], {
      journal: late(connect(), sleep, ({ follow }) => isLate && follow),
    });
    // By now it takes a worker that it has never heard of for long gone.
    await clock.run(6 * LEASE_MS + 100);

    isLate = true;
    const order = orderOf(version);
    const newer = await open([order]);
    await until(newer.start(order, 'o'));
    await until(older.signal('o', 'go', 'paid'));
    isLate = false;
    expect(await until(newer.result('o'))).toBe('paid');
  },
);

it('a history that was read before a ticket does not hide that its new round waits', async () => {
  const { open, connect, until, clock, sleep, video } = await workers();
  const syncOf = (version: number, per: 'tenant' | 'region') =>
    saga(
      'sync',
      { version, concurrency: { limit: 1, per } },
      async (ctx, input: { tenant: string; region: string; isLast?: true }) => {
        if (input.isLast) return 'done';
        await ctx.step('copy', { run: () => sleep(3_000) });
        return ctx.continueAsNew({ ...input, isLast: true });
      },
    );
  const sagas = [syncOf(1, 'tenant'), syncOf(2, 'region'), video];
  let lateReads = 0;
  const journal = late(connect(), sleep, ({ stream }) => stream === 'saga:s' && lateReads-- > 0);
  const [leaving, staying] = [await open(sagas), await open(sagas, { journal })];
  await until(leaving.start(video, 'v'));
  await until(
    leaving.startByName({ name: 'sync', version: 1 }, 's', { tenant: 'acme', region: 'eu' }),
  );
  await clock.run(100);

  void leaving.close(LONG_GRACE);
  await clock.run(2_850);
  lateReads = 1;
  await until(staying.signal('s', 'refresh'));
  await clock.run(15_000);
  expect(await until(staying.describe('s'))).toMatchObject({ output: 'done' });
});

it('abandon cancels the children that are due first before they act', async () => {
  const { open, until, clock } = await workers();
  let sent = 0;
  const mail = saga('mail', async (ctx, afterMs: number) => {
    await ctx.sleep(afterMs);
    await ctx.pivot('send', { run: () => void sent++ });
  });
  const campaign = saga('campaign', async (ctx) => {
    await ctx.pivot('charge', { run() {} });
    await Promise.all(
      Array.from({ length: 100 }, (_, at) => ctx.child('mail', mail, 1_000 + 10 * at)),
    );
  });
  const sagas = await open([mail, campaign]);
  await until(sagas.start(campaign, 'c'));
  await clock.run(900);
  await until(sagas.abandon('c'));
  await clock.run(2_000);
  expect(sent).toBe(0);
});

it.each(['before', 'after'])(
  'a stuck step that is skipped %s the close holds no saga',
  async (when) => {
    const { open, until, clock } = await workers();
    const hanging = { ...ONCE, timeoutMs: 1_000, run: () => new Promise<void>(() => {}) };
    const order = saga('order', async (ctx) => {
      await ctx.pivot('pay', { run() {} });
      await ctx.step('label', hanging);
      await ctx.sleep(DELAY_MS);
      return ctx.step('ship', { run: () => 'shipped' });
    });
    const [leaving, staying] = [await open([order]), await open([order])];
    await until(leaving.start(order, 'o'));
    await clock.run(5_000);

    if (when === 'before') await until(staying.skip('o', 'label'));
    void leaving.close(LONG_GRACE);
    await clock.run(1_000);
    if (when === 'after') await until(staying.skip('o', 'label'));
    await clock.run(LEASE_MS);
    expect(await until(staying.describe('o'))).toMatchObject({ output: 'shipped' });
  },
);

it('the history of parallel retries grows in proportion to their attempts', async () => {
  async function lengthPerAttempt(count: number): Promise<number> {
    const { open, until, clock } = await workers();
    let attempts = 0;
    const mail = saga('mail', (ctx) =>
      Promise.all(
        Array.from({ length: count }, (_, nth) => {
          const run = (): string => {
            attempts += 1;
            if (clock.now() < upAtMs) throw 'the service is down';
            return 'sent';
          };
          return ctx.step(`send ${nth}`, { retry: { initialMs: 1_000 + 20 * nth }, run });
        }),
      ),
    );
    const upAtMs = clock.now() + 3_000;
    const sagas = await open([mail]);
    await until(sagas.start(mail, 'm'));
    await clock.run(LEASE_MS);
    await until(sagas.result('m'));
    let length = 0;
    const read = async (): Promise<void> => {
      for await (const event of sagas.history('m')) length += JSON.stringify(event).length;
    };
    await until(read());
    return length / attempts;
  }
  expect(await lengthPerAttempt(100)).toBeLessThan(await lengthPerAttempt(10));
});
