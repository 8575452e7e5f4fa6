/** What parks a function instead of compensating it, and how it resumes. */
import { describe, expect, it } from 'vitest';
import { type Definition, NonRetryableError, type SagaContext, saga } from '../../src/index.ts';
import { sharedJournal } from './shared-journal.ts';

const done = { run: () => 'done' };
const declined = { run: () => Promise.reject(new NonRetryableError('declined')) };

/** A client starts the first of `definitions` as 's'. A deploy replaces the worker cleanly. */
async function service(...definitions: Definition[]) {
  const { join, pass, until } = await sharedJournal();
  let worker = await join(definitions);
  const client = await join([]);
  const after = async (call?: Promise<unknown>) => {
    if (call) await until(call);
    await pass(3);
    return until(client.describe('s'));
  };
  const deploy = async (...next: Definition[]) => {
    const old = worker;
    worker = await join(next);
    return after(old.close());
  };
  return {
    client,
    after,
    deploy,
    join,
    first: await after(client.startByName(definitions[0]!.name, 's')),
  };
}

describe('a bug', () => {
  const release = (place?: string, Kind: new (text: string) => Error = Error) =>
    saga('order', async (ctx) => {
      const run = () => (place === 'step' ? Promise.reject(new Kind('oops')) : 1);
      await ctx.step('reserve', { run, retry: { attempts: 1 } });
      if (place === 'function') throw new Kind('oops');
    });

  it.each([
    ['function', ReferenceError, 'completed'],
    ['function', TypeError, 'completed'],
    ['step', ReferenceError, 'completed'],
    ['function', Error, 'compensated'],
    ['step', TypeError, 'compensated'],
  ])('in a %s (%o) ends as %s after a rollback', async (place, Kind, ending) => {
    const { deploy, after, client } = await service(release(place, Kind));
    const { state } = await deploy(release());
    const needsRetry = place === 'step' && state === 'parked';
    expect(await after(needsRetry ? client.retry('s') : undefined)).toMatchObject({ ending });
  });

  it('that has run a cleanup step can be compensated after the rollback', async () => {
    const log: string[] = [];
    const code = (hasBug: boolean) =>
      saga('order', async (ctx) => {
        await ctx.step('reserve', { ...done, compensate: () => log.push('released') });
        try {
          if (hasBug) throw new ReferenceError('oops');
          await ctx.pivot('ship', done);
        } finally {
          await ctx.step('cleanup', done);
        }
      });
    const { deploy, after, client } = await service(code(true));
    await deploy(code(false));
    expect([(await after(client.compensate('s'))).ending, log]).toEqual([
      'compensated',
      ['released'],
    ]);
  });

  it('keeps its cause through any number of clean restarts', async () => {
    const faulty = release('function', ReferenceError);
    const { deploy } = await service(faulty);
    for (let restart = 0; restart < 7; restart += 1)
      expect((await deploy(faulty)).parked[0]!.error.message).toContain('oops');
    expect((await deploy(release())).ending).toBe('completed');
  });
});

it('a compensation waits for code that can replay the results that it uses', async () => {
  const released: unknown[] = [];
  const code = (name: string) =>
    saga('order', async (ctx) => {
      let seat: string | undefined;
      await ctx.step('open', { ...done, compensate: () => released.push(seat) });
      seat = await ctx.step(name, { run: () => '12A' });
      await ctx.receive('paid');
    });
  const { deploy, after, client } = await service(code('choose'));
  await deploy(code('renamed'));
  expect([(await after(client.cancel('s'))).state, released]).toEqual(['parked', []]);
  expect([(await deploy(code('choose'))).ending, released]).toEqual(['compensated', ['12A']]);
});

it('a saga with a signal that only newer code reads resumes after the deploy', async () => {
  const old = saga('account', { signals: { entry: null } }, async (ctx) => {
    await ctx.receive('entry');
    return ctx.continueAsNew(true);
  });
  const next = saga('account', async (ctx, isLater?: boolean) => {
    await ctx.receive(isLater ? 'pause' : 'entry');
    return isLater ? 'paused' : ctx.continueAsNew(true);
  });
  const { client, after, deploy, join } = await service(old);
  await after((await join([next])).signal('s', 'pause'));
  expect((await after(client.signal('s', 'entry'))).state).toBe('parked');
  expect((await deploy(next)).output).toBe('paused');
});

it('a wait does not time out while an acknowledged signal is in its inbox', async () => {
  const order = saga('order', async (ctx): Promise<unknown> => {
    await ctx.receive('paid');
    await ctx.step('screen', { run: async () => void (await client.signal('s', 'stop', 'fraud')) });
    return ctx.receive('stop', { timeoutMs: 0 });
  });
  const { client, after } = await service(order);
  expect((await after(client.signal('s', 'paid'))).output).toBe('fraud');
});

it('a replay gets the first value of ctx.now, and sleepUntil ends at its time', async () => {
  const nap = saga('nap', async (ctx) => {
    const startMs = ctx.now();
    await ctx.sleepUntil(startMs + 2_500);
    return ctx.now() - startMs;
  });
  const { deploy, after } = await service(nap);
  expect((await deploy(nap)).state).toBe('asleep');
  expect((await after()).output).toBeCloseTo(2_500, -2);
});

describe('a failure that nothing has awaited', () => {
  const failing = saga('failing', (ctx) => ctx.step('screen', declined));
  const release = (kind: string, charges: unknown[], catches = false) =>
    saga('order', async (ctx) => {
      const screening =
        kind === 'step' ? ctx.step('screen', declined) : ctx.child('screen', failing, undefined);
      if (catches) void screening.catch(() => 'ignored');
      await ctx.pivot('charge', { run: () => charges.push(1) });
    });

  it.each(['step', 'child'])(
    'of a %s keeps the pivot from starting, until it is caught',
    async (kind) => {
      const charges: unknown[] = [];
      const { first, deploy } = await service(release(kind, charges), failing);
      expect([first.parked[0]!.error.message, charges]).toEqual([
        expect.stringContaining("'screen' has failed"),
        [],
      ]);
      expect([(await deploy(release(kind, charges, true), failing)).ending, charges]).toEqual([
        'completed',
        [1],
      ]);
    },
  );

  it('lets the saga be cancelled', async () => {
    const { client, after } = await service(release('step', []));
    expect((await after(client.cancel('s'))).ending).toBe('compensated');
  });
});

describe('after the pivot', () => {
  type Work = (
    ctx: SagaContext,
    ship: (id?: string) => Promise<unknown>,
    label: typeof done,
  ) => Promise<unknown>;

  function shop(work: Work) {
    const carrier = { isDown: true, keys: [] as string[] };
    const run = (call?: { idempotencyKey: string }) => {
      carrier.keys.push(call!.idempotencyKey);
      if (carrier.isDown) throw new NonRetryableError('down');
      return 'shipped';
    };
    const shipment = saga('shipment', (ctx) => ctx.step('label', { run }));
    const order = saga('order', async (ctx) => {
      await ctx.pivot('charge', done);
      const result = await work(ctx, (id) => ctx.child('ship', shipment, undefined, { id }), {
        run,
      });
      await ctx.receive('end');
      return result;
    });
    return { carrier, all: [order, shipment] };
  }

  const WORK: [string, number, Work][] = [
    ['a declined pivot', 1, (ctx, _, label) => ctx.pivot('ship', label)],
    ['a child', 1, (_, ship) => ship()],
    ['a child with its own id', 1, (_, ship) => ship('parcel')],
    ['several children', 2, async (_, ship) => (await Promise.all([ship(), ship()]))[1]],
    [
      'a child that is awaited later',
      1,
      async (ctx, ship) => {
        const shipping = ship();
        await ctx.sleep(400);
        return shipping;
      },
    ],
  ];

  it.each(WORK)('retry runs %s again, and a deploy does not', async (_, width, work) => {
    const { carrier, all } = shop(work);
    const { client, after, deploy } = await service(...all);
    expect([(await deploy(...all)).state, carrier.keys.length]).toEqual(['parked', width]);
    expect([(await after(client.retry('s'))).state, carrier.keys.length]).toEqual([
      'parked',
      2 * width,
    ]);
    carrier.isDown = false;
    await after(client.retry('s'));
    await deploy(...all);
    expect((await after(client.signal('s', 'end'))).output).toBe('shipped');
    expect([carrier.keys.length, new Set(carrier.keys).size]).toEqual([3 * width, 3 * width]);
  });

  it.each(WORK.slice(0, 2))('skip gives %s a result', async (_, __, work) => {
    const { all } = shop(work);
    const { client, after, deploy, first } = await service(...all);
    await after(client.skip('s', first.parked[0]!.step, 'by hand'));
    await deploy(...all);
    expect((await after(client.signal('s', 'end'))).output).toBe('by hand');
  });

  it("retry does not replace another saga that has the child's id", async () => {
    const { all, carrier } = shop((ctx, ship) => ctx.receive('go').then(() => ship('parcel')));
    carrier.isDown = false;
    const { client, after } = await service(...all);
    await after(client.startByName('shipment', 'parcel'));
    expect((await after(client.signal('s', 'go'))).state).toBe('parked');
    expect([(await after(client.retry('s'))).state, carrier.keys.length]).toEqual(['parked', 1]);
  });

  it('retry does not repeat a child whose failure was caught', async () => {
    const { all, carrier } = shop(async (_, ship) => {
      await ship().catch(() => 'optional');
      throw new Error('another reason');
    });
    const { client, after } = await service(...all);
    expect([(await after(client.retry('s'))).state, carrier.keys.length]).toEqual(['parked', 1]);
  });

  it('an unawaited failure holds a later pivot too, until it is skipped', async () => {
    const { all } = shop(async (ctx, ship) => {
      void ship();
      await ctx.sleep(400);
      return ctx.pivot('close', done);
    });
    const { client, after } = await service(...all);
    const [parked] = (await after(client.signal('s', 'end'))).parked;
    expect(parked!.error.message).toMatch(/its pivot must not start.*abandon the saga/);
    expect((await after(client.skip('s', parked!.step))).output).toBe('done');
  });

  it('a declined pivot can be caught', async () => {
    const { all } = shop((ctx) =>
      ctx.pivot('charge', declined).catch((error) => error instanceof NonRetryableError),
    );
    const { client, after } = await service(...all);
    expect((await after(client.signal('s', 'end'))).output).toBe(true);
  });
});

it.each([false, true])(
  "a child's earlier rounds are undone, and never repeated (after the pivot: %s)",
  async (isDecided) => {
    const log: string[] = [];
    const pages = saga('pages', async (ctx, page: number) => {
      await ctx.step('hold', page === 2 ? declined : { run: () => log.push('held') });
      return ctx.continueAsNew(2);
    });
    const booking = saga('booking', async (ctx) => {
      if (isDecided) await ctx.pivot('charge', done);
      await ctx.child('seats', pages, 1, { compensate: () => log.push('released') });
    });
    const { client, after } = await service(booking, pages);
    const { state } = await after(isDecided ? client.retry('s') : undefined);
    expect([state, ...log]).toEqual(isDecided ? ['parked', 'held'] : ['ended', 'held', 'released']);
  },
);

it.each([
  ['a pivot in doubt', 'pivot', new Error('timed out')],
  ['a refused step', 'step', new NonRetryableError('declined')],
] as const)('%s after the first pivot parks, and reaches no catch', async (_, kind, error) => {
  const { first } = await service(
    saga('plan', async (ctx) => {
      await ctx.pivot('deposit', done);
      const failing = { run: () => Promise.reject(error), retry: { attempts: 1 } };
      await (kind === 'pivot' ? ctx.pivot('rest', failing) : ctx.step('rest', failing)).catch(
        () => 'caught',
      );
    }),
  );
  expect(first).toMatchObject({ state: 'parked', parked: [{ step: 'rest' }] });
});
