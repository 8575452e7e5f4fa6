import { sleep } from '@ds/clock';
import { describe, expect, it } from 'vitest';
import {
  choreography,
  type SagaContext,
  type Sagas,
  type StepCall,
  saga,
  throttle,
} from '../../src/index.ts';
import { Fixture } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

const tenant = 'Åcme #1';
const range = (length: number): number[] => Array.from({ length }, (_, n) => n);

describe('a saga has its tenant', () => {
  const idle = saga('idle', (ctx) => ctx.receive('stop'));
  const parent = saga('parent', (ctx) => ctx.child('kid', idle, undefined));
  const rounds = saga('rounds', (ctx: SagaContext, isLater?: boolean): unknown =>
    isLater ? ctx.receive('stop') : ctx.continueAsNew(true),
  );
  const limited = saga('limited', { concurrency: { limit: 1 } }, (ctx) => ctx.receive('stop'));
  const whole = choreography('whole', { timeoutMs: 60_000 }).service('mail', {
    on: 'started',
    emits: 'sent',
    run() {},
    compensate: null,
  });

  it.each<[string, (sagas: Sagas, nowMs: number) => Promise<unknown>, string[]]>([
    ['from start', (sagas) => sagas.start(idle, 'a', undefined, { tenant }), ['idle']],
    ['from startByName', (sagas) => sagas.startByName('idle', 'a', null, { tenant }), ['idle']],
    [
      'from signalWithStart',
      (sagas) => sagas.signalWithStart(idle, 'a', { name: 'stop', tenant }),
      ['idle'],
    ],
    [
      'from schedule',
      (sagas, nowMs) =>
        sagas.schedule(idle, 'a', (ms) => (ms < nowMs + 50 ? nowMs + 50 : ms + 1e9), undefined, {
          tenant,
        }),
      ['idle'],
    ],
    [
      'from its parent',
      (sagas) => sagas.start(parent, 'a', undefined, { tenant }),
      ['parent', 'idle'],
    ],
    ['from its last round', (sagas) => sagas.start(rounds, 'a', false, { tenant }), ['rounds']],
    ['under a limit', (sagas) => sagas.start(limited, 'a', undefined, { tenant }), ['limited']],
    [
      'from its choreography',
      (sagas) => sagas.start(whole, 'a', undefined, { tenant }),
      ['whole', 'whole-mail'],
    ],
    [
      'from the signal that starts its next run',
      async (sagas) => {
        await sagas.start(idle, 'a');
        await Promise.all([
          sagas.signal('a', 'stop'),
          sagas.signalWithStart(idle, 'a', { name: 'stop', reuseId: true, tenant }),
        ]);
      },
      ['idle'],
    ],
  ])('%s', async (_, start, names) => {
    const place = new Fixture({ sagas: [idle, parent, rounds, limited, whole] });
    const sagas = await place.open();
    await sagas.start(idle, 'of none');
    await sagas.start(idle, 'of another', undefined, { tenant: 'Åcme' });
    await place.until(start(sagas, place.clock.now()));
    await place.clock.run(100);

    const found = (await sagas.find({ tenant })).sagas;
    expect(found).toMatchObject(names.map((name) => ({ saga: name, tenant })));
    expect((await sagas.describe(found.at(-1)!.id)).tenant).toBe(tenant);
  });

  it.each(['', 'x'.repeat(65), 7])('unless that is %o, which is rejected', async (invalid) => {
    const sagas = await new Fixture({ sagas: [idle] }).open();
    await expect(sagas.start(idle, 'a', undefined, { tenant: invalid as string })).rejects.toThrow(
      'tenant',
    );
  });
});

it('a search for an undefined tenant is rejected, and does not list all', async () => {
  const sagas = await new Fixture({ sagas: [] }).open();
  await expect(sagas.find({ tenant: undefined as never })).rejects.toThrow('tenant is undefined');
});

describe.each([
  ['slots', undefined],
  ['a throttle that leaves memory between its calls', throttle('api', { limit: 1, per: 'minute' })],
])('at %s', (_, limited) => {
  it('tenants take turns after a restart, and priorities count within each', async () => {
    const called: string[] = [];
    const run = ({ sagaId }: StepCall) => sleep(place.clock, 1_000).then(() => called.push(sagaId));
    const job = saga('job', (ctx) => ctx.step('call', { throttle: limited, run }));
    const place = new Fixture({ sagas: [job], maxRunning: 1 });
    const sagas = await place.open();
    await sagas.start(job, 'first');
    await place.clock.run(10);
    for (const name of ['a', 'b', '']) {
      for (const n of range(3)) {
        const priorityMs = 600_000 * (name === 'b' ? 2 - n : n);
        await sagas.start(job, `${name}${n}`, undefined, { tenant: name || undefined, priorityMs });
      }
    }
    const closing = sagas.close();
    await place.clock.run(1_000);
    await closing;

    await place.open();
    await place.clock.run(600_000);
    const byTenant = Object.groupBy(called.slice(1), (id) => id.slice(0, -1));
    expect(byTenant).toEqual({ '': ['2', '1', '0'], a: ['a2', 'a1', 'a0'], b: ['b0', 'b1', 'b2'] });
    // The first free slot goes to the line that is read first, so that one may be a turn ahead.
    for (const ids of Object.values(byTenant)) {
      for (const [n, id] of ids!.entries())
        expect(called.indexOf(id)).toBeLessThanOrEqual(3 * n + 4);
    }
  });
});

it("a saga that never waits gives its slot to another tenant, whatever the other's rank", async () => {
  const loop = saga('loop', async (ctx: SagaContext, isEndless: boolean): Promise<unknown> => {
    await ctx.step('work', { run: () => sleep(place.clock, 100) });
    return isEndless ? ctx.continueAsNew(true) : 'done';
  });
  const place = new Fixture({ sagas: [loop], maxRunning: 1 });
  const sagas = await place.open();
  await sagas.start(loop, 'endless', true, { tenant: 'a', priorityMs: 600_000 });
  await sagas.start(loop, 'short', false, { tenant: 'b' });
  await place.clock.run(500);
  expect((await sagas.describe('short')).ending).toBe('completed');
});

it("a tenant does not wait for another worker's older backlog of a throttle", async () => {
  const { place, join, until } = await sharedJournal();
  const called: string[] = [];
  const limited = throttle('api', { limit: 1, windowMs: 5_000 });
  const job = saga('job', (ctx) =>
    ctx.step('call', { throttle: limited, run: () => called.push(ctx.sagaId[0]!) }),
  );
  const [a, b] = [await join([job], { leaseMs: 15_000 }), await join([job], { leaseMs: 15_000 })];
  await until(Promise.all(range(10).map((n) => a.start(job, `a${n}`))));
  await place.clock.run(2_000);
  await until(Promise.all(range(3).map((n) => b.start(job, `b${n}`, undefined, { tenant }))));
  await place.clock.run(30_000);
  expect(called.join('')).toBe('abababa');
});

it("a killed worker's backlog is taken in the order of its lines, before its lease has expired", async () => {
  const { place, join, until } = await sharedJournal();
  const called: string[] = [];
  const define = (run: (call: StepCall) => unknown) =>
    saga('job', (ctx) => ctx.step('work', { run }));
  const options = { leaseMs: 15_000, maxRunning: 1 };
  const killed = await join([define(() => new Promise(() => {}))], options);
  await until(killed.startByName('job', 'running'));
  // The ids and the starts are in another order than the ranks.
  for (const n of range(60).map((n) => (n * 37) % 60)) {
    await until(killed.startByName('job', `${n}`, null, { priorityMs: (60 - n) * 60_000 }));
  }
  killed.kill();

  await join([define(({ sagaId }) => void called.push(sagaId))], options);
  await place.clock.run(1_000);
  expect(called).toEqual(range(60).map(String));
});
