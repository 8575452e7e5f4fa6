// A function that returns while its steps or children are still running.
import { setTimeout as sleep } from 'node:timers/promises';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import {
  NonRetryableError,
  openMemorySagas,
  openSagas,
  replayFunction,
  type SagaContext,
  saga,
} from '../../src/index.ts';

type Body = (ctx: SagaContext, log: string[]) => unknown;

const refuse = () => Promise.reject(new NonRetryableError('sold out'));
const bad = (ctx: SagaContext) => ctx.step('bad', { run: () => sleep(20).then(refuse) });
const slow = (ctx: SagaContext) => ctx.step('slow', { run: () => sleep(20) });
const quick = (ctx: SagaContext) => ctx.step('quick', { run() {} });
const failing = async (ctx: SagaContext) => void (await bad(ctx));
const ship = (ctx: SagaContext, log: string[]) => ctx.step('ship', { run: () => log.push('ship') });
const twoSteps: Body = async (ctx, log) => {
  await slow(ctx);
  await ship(ctx, log);
};
const later: Body = async (ctx, log) => {
  await ctx.sleep(1e6);
  await ship(ctx, log);
};
const child = saga('child', (ctx) => bad(ctx));

async function begin(body: Body) {
  const log: string[] = [];
  const order = saga('order', async (ctx) => {
    await body(ctx, log);
    return 'done';
  });
  const sagas = await openMemorySagas({ sagas: [order, child] });
  const run = await sagas.start(order, 'o');
  return { log, order, sagas, run, [Symbol.asyncDispose]: () => sagas.close() };
}

const GOES_ON = "a helper waits for 'sleep' and would then go on";

it.each<[string, Body, string]>([
  ['a dropped step fails', (ctx) => void bad(ctx), "'bad' has failed"],
  ['a dropped child fails', (ctx) => void ctx.child('kid', child, undefined), "'kid' has failed"],
  ['a dropped pivot is refused', (ctx) => void ctx.pivot('pay', { run: refuse }), "'pay' has"],
  ['a dropped helper fails', (ctx) => void failing(ctx), 'sold out'],
  [
    "a dropped helper's step fails together with the function's last",
    (ctx) => [quick(ctx), ctx.step('pay', { run: refuse }).then(() => 1)][0],
    'sold out',
  ],
  [
    'a dropped helper fails after a step in its finally block',
    (ctx) => void failing(ctx).finally(() => quick(ctx)),
    'sold out',
  ],
  ['a dropped helper is asleep', (ctx, log) => void later(ctx, log), GOES_ON],
  [
    'an optional helper is asleep',
    (ctx, log) => void Promise.allSettled([later(ctx, log)]),
    GOES_ON,
  ],
  [
    "a dropped helper is asleep at the function's last step",
    (ctx, log) => [later(ctx, log), slow(ctx)][1],
    GOES_ON,
  ],
  [
    'a helper has lost a race in its sleep',
    (ctx, log) => Promise.race([later(ctx, log), slow(ctx)]),
    GOES_ON,
  ],
  [
    "a helper's sleep ends while another's step holds the end",
    (ctx, log) => void [slow(ctx).then(() => 1), ctx.sleep(1).then(() => ship(ctx, log))],
    GOES_ON,
  ],
  [
    'a dropped helper checks the time after its sleep',
    (ctx, log) => {
      const dueMs = ctx.now() + 1e6;
      void ctx.sleepUntil(dueMs).then(async () => ctx.now() > dueMs && (await ship(ctx, log)));
    },
    "a helper waits for 'sleep until'",
  ],
  ['a dropped deadline throws', (ctx) => void ctx.sleep(1e6).then(refuse), 'waits were cut short'],
  [
    "a dropped helper's failure waits for a sleep in its finally block",
    (ctx) => [ctx.step('pay', { run: refuse }).finally(() => ctx.sleep(1e6)), slow(ctx)][1],
    'sold out',
  ],
  [
    "only a race's sleeping loser would notice a failure",
    (ctx) => {
      const failure = bad(ctx);
      return Promise.race([ctx.sleep(1e6).then(() => failure), quick(ctx)]);
    },
    "it must not end, because 'bad' has failed",
  ],
  [
    'a dropped helper waits for a signal',
    (ctx, log) => void ctx.receive('go').then(() => ship(ctx, log)),
    "a helper waits for 'go'",
  ],
  [
    'an optional helper waits for a signal',
    (ctx) => void ctx.receive('go').catch(() => {}),
    "a helper waits for 'go'",
  ],
])('a saga parks if %s', async (_, body, reason) => {
  await using started = await begin(body);
  await expect(started.run.result()).rejects.toMatchObject({
    code: 'SAGA_PARKED',
    message: expect.stringContaining(reason),
  });
  expect(started.log).toEqual([]);
});

async function expectCompletion(body: Body, shipped: string[]): Promise<void> {
  await using started = await begin(body);
  const { run, log, order, sagas } = started;
  expect([await run.result(), log]).toEqual(['done', shipped]);
  const history = await Array.fromAsync(sagas.history('o'));
  expect(await replayFunction(order, history)).toMatchObject({ ending: 'completed' });
}

it.each<[string, Body]>([
  ['a dropped helper', (ctx, log) => void twoSteps(ctx, log)],
  ['an optional helper', (ctx, log) => void Promise.allSettled([bad(ctx), twoSteps(ctx, log)])],
  ['a helper that lost a race', (ctx, log) => Promise.race([twoSteps(ctx, log), quick(ctx)])],
  ["a dropped step's fallback", (ctx, log) => void bad(ctx).catch(() => ship(ctx, log))],
  ['a fallback that drops it', (ctx, log) => void bad(ctx).catch(() => void ship(ctx, log))],
  [
    "a helper whose step ends together with the function's",
    (ctx, log) => [quick(ctx), quick(ctx).then(() => ship(ctx, log))][0],
  ],
  [
    'a helper with a patch',
    (ctx, log) => void slow(ctx).then(async () => ctx.patched('ship') && (await ship(ctx, log))),
  ],
  ['a microtask', (ctx, log) => void slow(ctx).then(() => queueMicrotask(() => ship(ctx, log)))],
  [
    'a helper that begins two steps at once',
    (ctx, log) => void slow(ctx).then(() => Promise.all([quick(ctx), ship(ctx, log)])),
  ],
  [
    'a dropped pivot that waits for another step',
    (ctx, log) => void [slow(ctx), ctx.pivot('ship', { run: () => log.push('ship') })],
  ],
])('the step of %s runs after the function has returned', (_, body) =>
  expectCompletion(body, ['ship']),
);

it.each<[string, Body]>([
  ['a dropped step that succeeds', (ctx) => void slow(ctx)],
  ['an optional step', (ctx) => void bad(ctx).catch(() => {})],
  ['an optional helper', (ctx) => void failing(ctx).catch(() => {})],
  ['a step that lost a race', (ctx) => Promise.race([bad(ctx), quick(ctx)])],
  ['a timeout that lost a race', (ctx) => Promise.race([ctx.sleep(1e6).then(refuse), slow(ctx)])],
  ['a helper that only sleeps after a failure', (ctx) => void bad(ctx).catch(() => ctx.sleep(10))],
  [
    'a reminder that is no longer due',
    async (ctx, log) => {
      let isDone = false;
      void ctx.sleep(1e6).then(async () => isDone || (await ship(ctx, log)));
      await slow(ctx);
      isDone = true;
    },
  ],
  [
    'a helper whose shorter sleep wins',
    (ctx, log) =>
      void Promise.race([ctx.sleep(2e6).then(() => true), ctx.sleep(1e6)]).then(
        async (isDue) => isDue && (await ship(ctx, log)),
      ),
  ],
  ['a receive that nothing awaits', (ctx) => void ctx.receive('go')],
  ['a helper that reads the time', (ctx) => void slow(ctx).then(() => ctx.now())],
  ['a sleep that nothing awaits', (ctx) => void slow(ctx).then(() => void ctx.sleep(1e6))],
])('a saga completes beside %s', (_, body) => expectCompletion(body, []));

it('a helper that goes on for long shows in the status, and is reported once', async () => {
  const [problems, last] = [[] as string[], Promise.withResolvers<void>()];
  const order = saga('order', async (ctx) => {
    void (async () => {
      for (let n = 0; n < 120; n += 1) await quick(ctx);
      await ctx.step('last', { run: () => last.promise });
    })();
  });
  const onProblem = (problem: string) => problems.push(problem);
  await using sagas = await openMemorySagas({ sagas: [order], onProblem });
  const run = await sagas.start(order, 'o');
  await vi.waitFor(
    async () => expect((await sagas.describe('o')).heldBy).toEqual(['last']),
    20_000,
  );
  last.resolve();
  await run.result();
  expect(problems).toEqual([expect.stringContaining("saga 'o' (order) has returned")]);
  expect(await sagas.describe('o')).not.toHaveProperty('heldBy');
});

it("a retry parks a helper's failure again, and a skip lets the saga end", async () => {
  await using started = await begin((ctx) => void failing(ctx));
  const { run, sagas } = started;
  await expect(run.result()).rejects.toThrow('it must not end');
  await sagas.retry('o');
  await expect(sagas.result('o')).rejects.toThrow('it must not end');
  await sagas.skip('o', 'bad');
  expect(await sagas.result('o')).toBe('done');
});

/** Runs `before` until it parks, and retries the saga under `deployed`. */
async function redeployed(before: Body, deployed: Body) {
  const [store, log, outcomes] = [new MemoryStore(), [], [] as unknown[]];
  for (const body of [before, deployed]) {
    const order = saga('order', async (ctx) => (await body(ctx, log)) ?? 'done');
    await using sagas = await openSagas({ store, sagas: [order] });
    if (outcomes.length === 0) await sagas.start(order, 'o');
    else await sagas.retry('o');
    outcomes.push(await sagas.result('o').catch(({ code }) => code));
  }
  expect(outcomes[0]).toBe('SAGA_PARKED');
  return [outcomes[1], log];
}

it.each<[string, Body, string]>([
  ['the same code', (ctx) => void failing(ctx), 'SAGA_PARKED'],
  ['code that awaits the failure', failing, 'SAGA_COMPENSATED'],
  ['code that catches it', (ctx) => void failing(ctx).catch(() => {}), 'done'],
  ['code that awaits and ignores it', (ctx) => failing(ctx).catch(() => {}), 'done'],
  ['code that reacts with a step', (ctx) => failing(ctx).catch(() => quick(ctx)), 'done'],
  ['code that then sleeps', (ctx) => failing(ctx).catch(() => ctx.sleep(1)), 'done'],
  ['code that has another result', (ctx) => failing(ctx).catch(() => 'unpaid'), 'unpaid'],
])("after a helper's failure, a restart with %s decides again", async (_, deployed, expected) => {
  expect(await redeployed((ctx) => void failing(ctx), deployed)).toEqual([expected, []]);
});

const soon: Body = (ctx, log) => ctx.sleep(30).then(async () => void (await ship(ctx, log)));

it.each<[string, Body, string[]]>([
  ['awaits', soon, ['ship']],
  ['stops', (ctx) => void ctx.sleep(30).then(() => {}), []],
])('a saga ends under code that %s the sleeping helper which parked it', async (_, fixed, log) => {
  expect(await redeployed((ctx, log) => void soon(ctx, log), fixed)).toEqual(['done', log]);
});

it("newer code that awaits a saga's dropped child goes on after it", async () => {
  const store = new MemoryStore();
  const waiting = saga('waiting', (ctx) => ctx.receive('go'));
  const before = saga('order', async (ctx) => void ctx.child('kid', waiting, undefined));
  const after = saga('order', async (ctx) => {
    await ctx.child('kid', waiting, undefined);
    if (ctx.patched('survey')) return ctx.step('survey', { run: () => 'sent' });
  });
  const first = await openSagas({ store, sagas: [before, waiting] });
  await first.start(before, 'o');
  await vi.waitFor(() => first.describe('o/kid'));
  await first.close();

  await using second = await openSagas({ store, sagas: [after, waiting] });
  await second.signal('o/kid', 'go');
  expect(await second.result('o')).toBe('sent');
});

it('an operator can compensate it', async () => {
  await using started = await begin(async (ctx, log) => {
    await ctx.step('reserve', { run() {}, compensate: () => log.push('released') });
    void failing(ctx);
  });
  const { run, sagas, log } = started;
  await expect(run.result()).rejects.toThrow('compensate the saga');
  await sagas.compensate('o');
  await expect(sagas.result('o')).rejects.toMatchObject({ code: 'SAGA_COMPENSATED' });
  expect(log).toEqual(['released']);
});

it.each([
  ['parks', bad, 'SAGA_PARKED'],
  ['continues', slow, 2],
])('a saga that continues as new beside a dropped step %s', async (_, dropped, outcome) => {
  const rounds = saga('rounds', async (ctx, round: number) => {
    if (round === 2) return round;
    void dropped(ctx);
    return ctx.continueAsNew(round + 1);
  });
  await using sagas = await openMemorySagas({ sagas: [rounds] });
  const run = await sagas.start(rounds, 'r', 1);
  expect(await run.result().catch(({ code }) => code)).toBe(outcome);
});
