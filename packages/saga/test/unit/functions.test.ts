/** Sagas that are written as async functions. */
import { describe, expect, expectTypeOf, it } from 'vitest';
import {
  type Definition,
  type HistoryEntry,
  NonRetryableError,
  replayFunction,
  type SagaContext,
  saga,
  toMermaid,
} from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

const DAY = 86_400_000;
const refuse = (message: string) => () => Promise.reject(new NonRetryableError(message));

/** Starts `definition` as 's' in a worker that can be restarted, also with other code. */
async function started(definition: Definition, input?: unknown, ...others: Definition[]) {
  const place = new Fixture({ sagas: [definition, ...others] });
  let sagas = await place.open();
  await place.until(sagas.start(definition as never, 's', input as never));
  await place.clock.run(0);
  return {
    place,
    get sagas() {
      return sagas;
    },
    restart: async (...listed: Definition[]) => {
      sagas = await place.open(listed.length > 0 ? { sagas: listed } : {});
    },
    signal: (name: string, payload?: unknown) => place.until(sagas.signal('s', name, payload)),
    result: (id = 's') => place.until(sagas.result(id)),
    failure: (id = 's') => errorOf(place.until(sagas.result(id))),
    status: (id = 's') => place.until(sagas.describe(id)),
  };
}

function logged(log: string[], name: string, run: () => unknown = () => name) {
  return {
    run: () => {
      log.push(name);
      return run();
    },
    compensate: ({ result }: { result: unknown }) => void log.push(`undo ${name}: ${result}`),
    retry: { attempts: 2 },
  };
}

describe('an order that allows three cards', () => {
  const shop = () => {
    const log: string[] = [];
    const order = saga('order', { signals: { card: String } }, async (ctx, item: string) => {
      await ctx.step(
        'reserve',
        logged(log, 'reserve', () => item),
      );
      for (let tries = 0; tries < 3; tries++) {
        ctx.progress({ tries });
        const card = await ctx.receive('card', { timeoutMs: DAY });
        expectTypeOf(card).toEqualTypeOf<string | undefined>();
        if (card === undefined) break;
        if (await ctx.step('charge', { run: () => log.push(card) > 0 && card === 'good' }))
          return ctx.pivot('ship', { run: () => `${item} shipped` });
      }
      throw new Error('not paid');
    });
    return { log, order };
  };

  it('runs each step once across restarts, and resolves with what it returns', async () => {
    const { log, order } = shop();
    const run = await started(order, 'tea');
    await run.signal('card', 'bad');
    await run.restart();
    expect(await run.status()).toMatchObject({ state: 'waiting', progress: { tries: 1 } });
    await run.signal('card', 'good');
    expect(await run.result()).toBe('tea shipped');
    expect(log).toEqual(['reserve', 'bad', 'good']);
    const status = await run.status();
    expect(status).toMatchObject({ output: 'tea shipped', results: { 'charge#2': true } });
    expect(toMermaid(order, status)).toContain('"charge#35;2"');
  });

  it('compensates after a timeout, with the closures of a replay', async () => {
    const { log, order } = shop();
    const run = await started(order, 'tea');
    await run.restart();
    await run.place.clock.run(DAY);
    expect((await run.failure()).message).toBe("saga 's' was undone: not paid");
    expect(log).toEqual(['reserve', 'undo reserve: tea']);
  });

  it('rejects a signal that it does not declare', async () => {
    const run = await started(shop().order, 'tea');
    expect((await errorOf(run.signal('cash'))).message).toMatch(/has no signal 'cash'/);
  });
});

describe('failures', () => {
  it('are thrown into the function, and only a step in doubt is compensated later', async () => {
    const log: string[] = [];
    const run = await started(
      saga('a', async (ctx) => {
        const lost = () => Promise.reject(new RangeError('lost'));
        const errors = [
          await ctx.step('one', logged(log, 'one', refuse('no'))).catch((error) => error),
          await ctx.step('two', logged(log, 'two', lost)).catch((error) => error),
        ];
        await ctx.receive('go');
        throw new Error(`${errors[0] instanceof NonRetryableError} ${errors[1]}`);
      }),
    );
    await run.place.clock.run(1_000);
    await run.restart();
    await run.signal('go');
    expect((await run.failure()).message).toMatch(/undone: true RangeError: lost/);
    expect(log).toEqual(['one', 'two', 'two', 'undo two: undefined']);
  });

  it('compensate parallel steps in the reverse order of their outcomes', async () => {
    const log: string[] = [];
    const place = { after: (_: number) => Promise.resolve() };
    const run = await started(
      saga('a', async (ctx) => {
        await ctx.receive('go');
        const slow = (name: string, ms: number) =>
          ctx.step(
            name,
            logged(log, name, () => place.after(ms).then(() => ms)),
          );
        await Promise.all([slow('x', 30), slow('y', 10), slow('z', 20)]);
        await ctx.step('last', { run: refuse('no') });
      }),
    );
    place.after = (ms) => new Promise((resolve) => run.place.clock.setTimer(ms, resolve));
    await run.signal('go');
    await run.failure();
    expect(log.slice(3)).toEqual(['undo x: 30', 'undo z: 20', 'undo y: 10']);
  });

  it('after the pivot park the saga at the step, unless that has a catch', async () => {
    const run = await started(
      saga('a', async (ctx) => {
        await ctx.pivot('pay', { run: () => 1 });
        const mail = await ctx.step('mail', { run: refuse('no'), catch: () => 'no mail' });
        return [mail, await ctx.step('ship', { run: refuse('no van') })];
      }),
    );
    expect(await run.failure()).toMatchObject({ code: 'SAGA_PARKED', step: 'ship' });
    await run.place.until(run.sagas.skip('s', 'ship', 'by hand'));
    expect(await run.result()).toEqual(['no mail', 'by hand']);
  });

  it('of a parallel step come before the pivot, which then never runs', async () => {
    const log: string[] = [];
    const failing = logged(log, 'check', () => Promise.reject(new Error('down')));
    const run = await started(
      saga('a', (ctx) =>
        Promise.all([ctx.pivot('pay', { run: () => log.push('pay') }), ctx.step('check', failing)]),
      ),
    );
    expect((await run.failure()).code).toBe('SAGA_COMPENSATED');
    expect(log).not.toContain('pay');
  });

  it('of a refused pivot can be caught, and another pivot tried', async () => {
    const run = await started(
      saga('a', (ctx) =>
        ctx
          .pivot('pay', { run: refuse('declined') })
          .catch(() => ctx.pivot('pay', { run: () => 2 })),
      ),
    );
    expect(await run.result()).toBe(2);
  });
});

it('a transaction commits once, and is compensated', async () => {
  const key = Uint8Array.of(1);
  const run = await started(
    saga('a', async (ctx) => {
      await ctx.transaction('put', {
        run: ({ tx }) => {
          tx.put(key, Uint8Array.of((tx.get(key)?.[0] ?? 0) + 1));
          return 7;
        },
        compensate: ({ tx, result }) => tx.put(key, Uint8Array.of(tx.get(key)![0]! + result!)),
      });
      await ctx.receive('never');
    }),
  );
  await run.restart();
  await run.place.until(run.sagas.cancel('s'));
  await run.failure();
  expect([...run.place.store.get(key)!]).toEqual([8]);
});

it('a cancellation runs no finally block, and refuses the unread signals', async () => {
  const log: string[] = [];
  const run = await started(
    saga('a', async (ctx) => {
      try {
        await ctx.receive('go');
      } finally {
        log.push('finally');
      }
    }),
  );
  await run.signal('other');
  expect((await run.status()).unreadSignals).toEqual([{ name: 'other', count: 1 }]);
  await run.place.until(run.sagas.cancel('s', 'enough'));
  const status = await run.status();
  expect(status.refusedSignals).toEqual([
    { name: 'other', count: 1, reason: expect.stringMatching(/cancelled .*: enough/) },
  ]);
  expect([status.ending, status.unreadSignals, log]).toEqual(['compensated', undefined, []]);
});

it('continueAsNew keeps unread signals, and gives each round new keys', async () => {
  const keys: string[] = [];
  const run = await started(
    saga('a', async (ctx, seen: unknown[] = []) => {
      await ctx.sleep(10);
      const { name, payload } = await ctx.receive(['add', 'stop']);
      if (name === 'stop') return seen;
      await ctx.step('note', { run: ({ idempotencyKey }) => keys.push(idempotencyKey) });
      seen.push(payload);
      return ctx.continueAsNew(seen);
    }),
  );
  await Promise.all([run.signal('add', 1), run.signal('add'), run.signal('stop')]);
  expect(await run.result()).toEqual([1, null]);
  expect([new Set(keys).size, (await run.status()).round]).toEqual([2, 3]);
});

it('users choose the names of steps', async () => {
  const names = ['__proto__', 'constructor', 'a/b', 'a', 'a', 'a#2', 'a#start', 'continue as new'];
  const run = await started(
    saga('a', async (ctx) => {
      const results = await Promise.all(names.map((name, at) => ctx.step(name, { run: () => at })));
      await ctx.receive('__proto__');
      return results;
    }),
  );
  await run.restart();
  await run.signal('__proto__');
  expect(await run.result()).toEqual(names.map((_, at) => at));
  expect(Object.keys((await run.status()).results)).toHaveLength(names.length);
});

describe('no signal is swallowed, because a receive waits alone', () => {
  type Body = (ctx: SagaContext) => Promise<unknown>;
  const wrapped = async (promise: () => Promise<unknown>) => await promise();
  const parcel = saga('parcel', (ctx) => ctx.receive('release'));
  const others: [string, Body][] = [
    ['a sleep', (ctx) => ctx.sleep(DAY)],
    ['a step', (ctx) => ctx.step('quick', { run: () => 1 })],
    ['a child', (ctx) => ctx.child('parcel', parcel, undefined)],
    ['another receive', (ctx) => ctx.receive('b')],
  ];
  const ways: [string, (ctx: SagaContext, other: Body) => Promise<unknown>][] = [
    ['a race', (ctx, other) => Promise.race([ctx.receive('a'), other(ctx)])],
    ['Promise.all', (ctx, other) => Promise.all([other(ctx), ctx.receive('a')])],
    [
      'a race of helpers',
      (ctx, other) => Promise.race([wrapped(() => ctx.receive('a')), wrapped(() => other(ctx))]),
    ],
  ];
  const expectParked = async (body: Body) => {
    const run = await started(saga('a', body), undefined, parcel);
    expect((await run.failure()).message).toMatch(/ctx\.receive\(name, \{ timeoutMs \}\)/);
    await run.signal('a', 1);
    expect((await run.status()).unreadSignals).toEqual([{ name: 'a', count: 1 }]);
  };

  describe.each(ways)('%s', (_, combine) => {
    it.each(others)('with %s parks at its first run, and names the right call', (_, other) =>
      expectParked((ctx) => combine(ctx, other)),
    );
  });

  it('a race with a child that began earlier parks too', () =>
    expectParked(async (ctx) => {
      const child = ctx.child('parcel', parcel, undefined);
      await ctx.step('label', { run() {} });
      return Promise.race([child, ctx.receive('a')]);
    }));

  it.each(others.slice(0, 3))('so does one with a helper that awaits %s', (_, other) =>
    expectParked(async (ctx) => {
      const helper = wrapped(() =>
        other(ctx)
          .then(() => other(ctx))
          .then(() => other(ctx)),
      );
      await ctx.step('label', { run() {} });
      return Promise.race([helper, ctx.receive('a')]);
    }),
  );

  it.each([
    ['a signal', 'hello'],
    ['its timeout', 'none'],
  ])('beside a child and a sleep that nothing awaits, it ends with %s', async (_, expected) => {
    const order = saga('order', async (ctx) => {
      await Promise.race([ctx.sleep(30 * DAY), ctx.sleep(1)]);
      const child = ctx.child('parcel', parcel, undefined);
      ctx.progress((await ctx.receive('note', { timeoutMs: DAY })) ?? 'none');
      return child;
    });
    const run = await started(order, undefined, parcel);
    await run.place.clock.run(100);
    await run.restart();
    await (expected === 'none' ? run.place.clock.run(DAY) : run.signal('note', expected));
    expect((await run.status()).progress).toBe(expected);
    await run.place.until(run.sagas.signal('s/parcel', 'release', 7));
    expect(await run.result()).toBe(7);
  });
});

it.each<[string, (ctx: SagaContext) => Promise<unknown>, RegExp]>([
  ['awaits a foreign promise', () => new Promise(() => {}), /something other than its context/],
  [
    'continues after continueAsNew',
    async (ctx) => [ctx.continueAsNew(), await ctx.sleep(1), ctx.continueAsNew()],
    /has not returned the result/,
  ],
  [
    'drops the result of continueAsNew',
    async (ctx) => ctx.continueAsNew() && 'done',
    /has not returned the result/,
  ],
  ['returns what JSON cannot hold', async () => new Map(), /what its function returned/],
  [
    'throws after its pivot',
    (ctx) => ctx.pivot('p', { run() {} }).then(() => Promise.reject(new Error('oops'))),
    /after the pivot: oops/,
  ],
])('a function that %s is parked', async (_, body, message) => {
  const failure = await (await started(saga('a', body))).failure();
  expect([failure.code, failure.message]).toEqual(['SAGA_PARKED', expect.stringMatching(message)]);
});

describe('changed code', () => {
  const version = (middle: (ctx: SagaContext) => unknown) =>
    saga('a', async (ctx) => {
      await ctx.step('first', { run: () => 1 });
      const extra = await middle(ctx);
      await ctx.receive('go');
      return extra ?? 'plain';
    });
  const original = version(() => undefined);
  const screen = (ctx: SagaContext) => ctx.step('screen', { run: () => 'screened' });
  const patched = version((ctx) => (ctx.patched('screening') ? screen(ctx) : undefined));

  it('parks a saga with the name of the step, and the old code resumes it', async () => {
    const run = await started(original);
    const history: HistoryEntry[] = [];
    for await (const event of run.sagas.history('s')) history.push(event);
    const mismatch = /asks for the step 'screen' where the history has the receive 'go'/;
    await expect(replayFunction(version(screen), history)).rejects.toThrow(mismatch);
    expect((await replayFunction(patched, history)).state).toBe('waiting');
    await run.restart(version(screen));
    await run.signal('go');
    expect((await run.failure()).message).toMatch(mismatch);
    await run.restart(original);
    await run.place.until(run.sagas.retry('s'));
    expect(await run.result()).toBe('plain');
  });

  it('behind a patch applies only to the sagas that have not passed it', async () => {
    const run = await started(original);
    await run.restart(patched);
    await run.place.until(run.sagas.start(patched, 'new'));
    await run.place.clock.run(0);
    await run.restart(patched);
    for (const id of ['s', 'new']) await run.place.until(run.sagas.signal(id, 'go'));
    expect([await run.result(), await run.result('new')]).toEqual(['plain', 'screened']);
  });

  it('cannot turn a builder into a function of the same version', async () => {
    const run = await started(saga('a').signal('go'));
    expect((await errorOf(run.restart(original))).code).toBe('SAGA_DEFINITION_CHANGED');
  });
});

describe('a child saga', () => {
  const family = () => {
    const log: string[] = [];
    const parcel = saga('parcel', async (ctx, item: string) => {
      await ctx.step('pack', logged(log, `pack ${item}`));
      if ((await ctx.receive('van')) === 'none') throw new Error('no van');
      return `${item} sent`;
    });
    const order = saga('order', async (ctx, items: string[]) => {
      await ctx.step('pay', logged(log, 'pay'));
      const compensate = ({ result }: { result: unknown }) => log.push(`recall: ${result}`);
      return Promise.all(items.map((item) => ctx.child(item, parcel, item, { compensate })));
    });
    return { log, parcel, order };
  };

  it('has an id of its own, and its result reaches the parent after a restart', async () => {
    const { order, parcel } = family();
    const run = await started(order, ['tea', 'pen'], parcel);
    expect(await run.status()).toMatchObject({ state: 'waiting', children: { tea: 's/tea' } });
    expect((await run.status('s/pen')).parentId).toBe('s');
    await run.restart();
    for (const id of ['s/pen', 's/tea']) await run.place.until(run.sagas.signal(id, 'van'));
    expect(await run.result()).toEqual(['tea sent', 'pen sent']);
  });

  it('that fails has its running sibling cancelled, and its completed one compensated', async () => {
    const { log, order, parcel } = family();
    const run = await started(order, ['a', 'b', 'c'], parcel);
    await run.place.until(run.sagas.signal('s/a', 'van'));
    await run.place.until(run.sagas.signal('s/b', 'van', 'none'));
    expect((await run.failure()).message).toMatch(/'s\/b' was undone: no van/);
    expect(log.filter((each) => !/^pa/.test(each))).toEqual([
      'undo pack b: pack b',
      'undo pack c: pack c',
      'recall: a sent',
      'undo pay: pay',
    ]);
  });

  it('whose id is taken throws, and leaves that saga alone', async () => {
    const { parcel } = family();
    const parent = saga('parent', async (ctx) => {
      await ctx.receive('go');
      return ctx.child('c', parcel, 'tea', { id: 'taken' }).catch((error) => error.code);
    });
    const run = await started(parent, null, parcel);
    await run.place.until(run.sagas.start(parcel, 'taken', 'tea'));
    await run.signal('go');
    expect(await run.result()).toBe('SAGA_ID_TAKEN');
    expect((await run.status('taken')).state).toBe('waiting');
  });

  it('may be a builder that runs in another service, and be abandoned by a client', async () => {
    const { join, pass, until } = await sharedJournal();
    const mail = saga<string>('mail')
      .pivot('send', {
        run: ({ input }) => (input === 'bad' ? refuse('no')() : input),
      })
      .step('check', { run: ({ input }) => (input === 'stuck' ? refuse('no')() : 1) });
    const parent = saga('parent', (ctx) =>
      Promise.all(
        ['ok', 'bad', 'stuck'].map((to) => ctx.child(to, mail, to).catch((error) => error.code)),
      ),
    );
    const [, worker, client] = [await join([mail]), await join([parent]), await join([])];
    const run = await until(worker.start(parent, 'p'));
    await pass(1);
    await until(client.abandon('p/stuck'));
    expect(await until(run.result())).toEqual([
      { send: 'ok', check: 1 },
      'SAGA_COMPENSATED',
      'SAGA_ABANDONED',
    ]);
  });
});

it('a function that returns nothing has a result after its id was reused', async () => {
  const nothing = saga('nothing', async () => {});
  const { place, sagas } = await started(nothing);
  const first = await place.until(sagas.start(nothing, 'n', undefined, { reuseId: true }));
  await place.until(sagas.start(nothing, 'n', undefined, { reuseId: true }));
  expect(await place.until(first.result())).toBeUndefined();
});

describe('ordinary JavaScript', () => {
  const slowly = (run: () => unknown, place: () => Fixture) => async () => {
    await new Promise<void>((resolve) => place().clock.setTimer(1_000, resolve));
    return run();
  };

  it('keeps a signal that arrives while an earlier step is failing', async () => {
    let place: Fixture | undefined;
    const order = saga('order', async (ctx) => {
      await ctx.sleep(1);
      const reminded = ctx.step('remind', { run: slowly(refuse('bounced'), () => place!) });
      await ctx.sleep(1);
      return Promise.all([ctx.receive('paid'), reminded]);
    });
    const run = await started(order);
    place = run.place;
    await place.clock.run(10);
    await run.signal('paid', 7);
    await run.failure();
    expect((await run.status()).refusedSignals).toMatchObject([{ name: 'paid' }]);
  });

  it('returns what it returns after it has caught a failure behind continueAsNew', async () => {
    const pages = saga('pages', async (ctx) => {
      const round = async () => {
        try {
          return ctx.continueAsNew();
        } finally {
          await ctx.step('unlock', { run: refuse('no') });
        }
      };
      return round().catch(() => 'stopped');
    });
    expect(await (await started(pages)).result()).toBe('stopped');
  });

  it("cancels a child whose pivot was running at its parent's cancellation, and is refused", async () => {
    let [place, charges] = [undefined as Fixture | undefined, 0];
    const payment = saga('payment', async (ctx) => {
      await ctx.sleep(1);
      await ctx.pivot('charge', { run: slowly(refuse('declined'), () => place!) }).catch(() => {});
      await ctx.pivot('charge', { run: () => ++charges });
    });
    const order = saga('order', (ctx) => ctx.child('payment', payment, undefined));
    const run = await started(order, undefined, payment);
    place = run.place;
    await place.clock.run(100);
    await place.until(run.sagas.cancel('s'));
    expect([(await run.failure('s/payment')).code, charges]).toEqual(['SAGA_COMPENSATED', 0]);
  });

  it('runs a finally block before it continues as new, and passes null on', async () => {
    const log: string[] = [];
    const pages = saga('pages', async (ctx, cursor?: null) => {
      if (cursor === null) return 'done';
      try {
        return ctx.continueAsNew(null);
      } finally {
        await ctx.step('flush', logged(log, 'flush'));
        await ctx.step('unlock', logged(log, 'unlock'));
      }
    });
    expect(await (await started(pages)).result()).toBe('done');
    expect(log).toEqual(['flush', 'unlock']);
  });

  it('times out at once after a deadline that has passed', async () => {
    const late = saga(
      'late',
      async (ctx) => (await ctx.receive('bid', { timeoutMs: -5 })) ?? 'none',
    );
    expect(await (await started(late)).result()).toBe('none');
  });

  it('compensates a step that ended while the function was parked', async () => {
    let place: Fixture | undefined;
    const log: string[] = [];
    const order = saga('order', async (ctx) => {
      await ctx.sleep(1);
      const charge = {
        ...logged(log, 'charge'),
        run: slowly(
          () => 'paid',
          () => place!,
        ),
      };
      const pack = { run: async () => ctx.progress(await 'packed') };
      await Promise.all([ctx.step('charge', charge), ctx.step('pack', pack)]);
    });
    const run = await started(order);
    place = run.place;
    await place.clock.run(2_000);
    expect((await run.status()).state).toBe('parked');
    await place.until(run.sagas.compensate('s'));
    await place.clock.run(100);
    expect(log).toEqual(['undo charge: paid']);
  });

  it('ends an endless child that is past its pivot when its parent is cancelled', async () => {
    let charges = 0;
    const billing = saga('billing', async (ctx) => {
      await ctx.pivot('charge', { run: () => ++charges });
      await ctx.sleep(DAY);
      return ctx.continueAsNew();
    });
    const account = saga('account', (ctx) => ctx.child('billing', billing, undefined));
    const run = await started(account, undefined, billing);
    await run.place.clock.run(100);
    await run.place.until(run.sagas.cancel('s'));
    await run.place.clock.run(1_000);
    await run.restart();
    run.place.clock.advance(2 * DAY);
    await run.failure();
    expect(charges).toBe(1);
    expect((await run.failure('s/billing')).message).toMatch(
      /abandoned after its pivot: its parent 's' is being undone/,
    );
  });

  it('stops a child that repeats its pivot in a loop, and compensates what it has kept', async () => {
    const log: unknown[] = [];
    const billing = saga('billing', async (ctx) => {
      for (;;) {
        await ctx.pivot('charge', { run: () => void log.push('charge') });
        await ctx.sleep(DAY);
        await ctx.step('receipt', { run: () => void log.push('receipt') });
      }
    });
    const compensate = ({ result }: { result: unknown }) => void log.push(`refund ${result}`);
    const parent = saga('parent', (ctx) =>
      ctx.child('billing', billing, undefined, { compensate }),
    );
    const run = await started(parent, undefined, billing);
    await run.place.clock.run(100);
    await run.place.until(run.sagas.cancel('s'));
    await run.place.clock.run(100);
    await run.restart();
    await run.place.clock.run(3 * DAY);
    expect((await run.failure()).code).toBe('SAGA_COMPENSATED');
    expect((await run.failure('s/billing')).code).toBe('SAGA_ABANDONED');
    expect(log).toEqual(['charge', 'receipt', 'refund undefined']);
  });

  it('lets an operator end a function that waits after its pivot, and no other', async () => {
    const billing = saga('billing', async (ctx) => {
      await ctx.receive('go');
      await ctx.pivot('charge', { run() {} });
      await ctx.sleep(DAY);
      return ctx.continueAsNew();
    });
    const { place, sagas, signal, failure } = await started(billing);
    expect((await errorOf(place.until(sagas.abandon('s')))).code).toBe('SAGA_NOT_POSSIBLE');
    await signal('go');
    await place.clock.run(100);
    await place.until(sagas.abandon('s'));
    expect((await failure()).code).toBe('SAGA_ABANDONED');
  });

  it('cancels the children of a saga that an operator abandons', async () => {
    const parcel = saga('parcel').signal('van');
    const billing = saga('billing', async (ctx) => {
      await ctx.pivot('charge', { run() {} });
      await ctx.child('parcel', parcel, undefined).catch(() => {});
      return ctx.continueAsNew();
    });
    const { place, sagas, failure } = await started(billing, undefined, parcel);
    await place.clock.run(100);
    await place.until(sagas.abandon('s'));
    expect((await failure('s/parcel')).message).toMatch(/undone: its parent 's' was abandoned/);
    expect((await failure()).code).toBe('SAGA_ABANDONED');
  });

  it("runs a caller's finally block when a helper continues as new", async () => {
    const log: string[] = [];
    const pages = saga('pages', async (ctx, page: number) => {
      const body = async () => (page < 2 ? ctx.continueAsNew(page + 1) : 'done');
      try {
        return await body();
      } finally {
        await ctx.step('unlock', logged(log, `unlock ${page}`));
      }
    });
    expect(await (await started(pages, 1)).result()).toBe('done');
    expect(log).toEqual(['unlock 1', 'unlock 2']);
  });

  it('keeps the result of a compensated transaction in a later round', async () => {
    const refunds: unknown[] = [];
    const order = saga('order', async (ctx, isLater?: boolean) => {
      if (!isLater) return ctx.continueAsNew(true);
      let price = 0;
      const compensate = ({ attempt }: { attempt: number }) => {
        if (attempt === 1) throw new Error('down');
        refunds.push(price);
      };
      await ctx.step('hold', { run() {}, compensate });
      price = await ctx.transaction('price', { run: () => 12, compensate() {} });
      throw new Error('no stock');
    });
    expect((await (await started(order)).failure()).code).toBe('SAGA_COMPENSATED');
    expect(refunds).toEqual([12]);
  });

  it('parks a function that awaits a foreign promise beside a long sleep', async () => {
    let resolve = () => {};
    const run = await started(
      saga('a', async (ctx) => {
        await Promise.race([ctx.sleep(30 * DAY), ctx.step('quick', { run() {} })]);
        await new Promise<void>((fulfil) => (resolve = fulfil));
        await ctx.step('next', { run() {} });
      }),
    );
    await run.place.clock.run(100);
    resolve();
    await run.place.clock.run(100);
    expect((await run.status()).parked[0]?.error.message).toMatch(/other than its context/);
  });
});

it('parks a history with a patch that the code lacks', async () => {
  const code = (isNew: boolean) =>
    saga('order', async (ctx) => {
      const unit = isNew && ctx.patched('cents') ? 100 : 1;
      const price = await ctx.step('price', { run: () => 12 * unit });
      await ctx.receive('confirm');
      return price / unit;
    });
  const run = await started(code(true));
  await run.restart(code(false));
  await run.signal('confirm');
  expect((await run.failure()).message).toContain("the patch 'cents'");
});

it('parks a history whose child is another saga than the code names', async () => {
  const [cents, euros] = [saga('cents', () => 1200), saga('euros', () => 12)];
  const code = (price: typeof cents) =>
    saga('order', async (ctx) => [
      await ctx.child('price', price, undefined),
      await ctx.receive('go'),
    ]);
  const run = await started(code(cents), undefined, cents);
  await run.place.clock.run(100);
  await run.restart(code(euros), cents, euros);
  await run.signal('go');
  expect((await run.failure()).message).toMatch(/of saga 'euros' where .* of saga 'cents'/);
});

it('parks a function that ends the process at every start, and no other', async () => {
  let [isFixed, crashes] = [false, 0];
  const booking = saga('booking', (ctx) => ctx.sleep(1_000));
  const trip = saga('trip', async (ctx, isFaulty: boolean) => {
    await ctx.child('car', booking, undefined);
    if (isFaulty && !isFixed) {
      crashes += 1;
      run.place.kill();
    }
    return 'booked';
  });
  const run = await started(trip, true, booking);
  await run.place.until(run.sagas.start(trip, 'other', false));
  await run.place.clock.run(2_000);
  for (let starts = 0; starts < Math.min(crashes, 10); starts++) {
    await run.restart();
    await run.place.clock.run(2_000);
  }
  expect((await run.failure()).message).toContain('has ended the process');
  expect([crashes < 10, await run.result('other')]).toEqual([true, 'booked']);
  isFixed = true;
  await run.place.until(run.sagas.retry('s'));
  expect(await run.result()).toBe('booked');
});

it('parks a scheduled function whose first turn crashes, until an operator retries it', async () => {
  const { join, pass, until } = await sharedJournal();
  let [crashes, kill] = [0, () => {}];
  const report = saga('report', () => {
    crashes += 1;
    kill();
  });
  const atMs = Date.UTC(2030, 0) + 500;
  for (let starts = 0; starts < 8; starts++) {
    let [worker, isKilled] = [undefined as Awaited<ReturnType<typeof join>> | undefined, false];
    kill = () => {
      isKilled = true;
      worker?.kill();
    };
    worker = await join([report]);
    if (isKilled) worker.kill();
    else void worker.schedule(report, 'report', (after) => (after < atMs ? atMs : atMs + DAY));
    await pass(8);
    worker.kill();
  }
  const [entry] = await until((await join([])).list({ state: 'parked' }));
  expect([entry?.id, crashes]).toEqual([`report/${new Date(atMs).toISOString()}`, 5]);
});
