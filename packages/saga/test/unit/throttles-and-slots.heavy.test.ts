/** A tenant whose throttled sagas wait for slots, behind its own backlog, holds up no other tenant. */
import { sleep } from '@ds/clock';
import { expect, it } from 'vitest';
import { type SagaContext, saga, throttle } from '../../src/index.ts';
import { Fixture } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

type Kind = 'work' | 'shared' | 'keyed';

const SHARED = throttle('api', { limit: 10, per: 'second' });
const KEYED = throttle('mail', { limit: 1, windowMs: 4_000 });
/** More keys than a worker has busy counts. */
const KEYS = 270;

async function fullWorker() {
  const called: string[] = [];
  const job = saga('job', (ctx: SagaContext, [kind, user]: [Kind, string]) => {
    if (kind === 'work') return ctx.step('work', { run: () => sleep(place.clock, 1_000) });
    const limited = kind === 'keyed' ? KEYED.for(user) : SHARED;
    return ctx.step('call', { throttle: limited, run: () => void called.push(ctx.sagaId) });
  });
  const place = new Fixture({ sagas: [job], maxRunning: 2 });
  const sagas = await place.open();

  let started = 0;
  const start = async (tenant: string, count: number, kind: Kind): Promise<string[]> => {
    const ids = Array.from({ length: count }, () => `job ${++started}`);
    for (const [n, id] of ids.entries()) {
      await sagas.start(job, id, [kind, tenant + n], { tenant });
      if (n % 100 === 0) await place.clock.run(10);
    }
    await place.clock.run(10);
    return ids;
  };
  /** The backlog of 40 jobs lasts for 20 seconds. */
  const expectOnlySmallFirst = async (big: string[], small: string[]): Promise<void> => {
    called.length = 0;
    await place.clock.run(8_000);
    expect(called.toSorted()).toEqual(small.toSorted());
    await place.clock.run(30_000);
    expect(called.toSorted()).toEqual([...big, ...small].sort());
  };
  return { start, expectOnlySmallFirst };
}

it.each([
  ['shared', 20],
  ['keyed', KEYS],
] as const)('at a %s throttle', async (kind, count) => {
  const { start, expectOnlySmallFirst } = await fullWorker();
  await start('big', 40, 'work');
  await expectOnlySmallFirst(await start('big', count, kind), await start('small', 3, kind));
});

it('at keys that had no room when their sagas started', async () => {
  const { start, expectOnlySmallFirst } = await fullWorker();
  // As many again may stay open, without being busy, until they have room.
  await start('big', 2 * KEYS, 'keyed');
  await start('small', 3, 'keyed');
  await start('big', 40, 'work');
  await expectOnlySmallFirst(
    await start('big', 2 * KEYS, 'keyed'),
    await start('small', 3, 'keyed'),
  );
});

it('at a shared throttle, while the keys of another wait too', async () => {
  const { start, expectOnlySmallFirst } = await fullWorker();
  await start('big', 40, 'work');
  const big = [...(await start('big', 20, 'shared')), ...(await start('big', KEYS, 'keyed'))];
  // After its first grant, the count would make way for the keys.
  await expectOnlySmallFirst(big, await start('small', 3, 'shared'));
});

it('at a free worker, although many tenants wait for the slots of a full one', async () => {
  let calls = 0;
  const job = saga('job', (ctx: SagaContext, ms: number) => {
    const run = (): Promise<void> => {
      calls += 1;
      return sleep(place.clock, ms);
    };
    return ctx.step('call', { throttle: SHARED, run });
  });
  const { place, join } = await sharedJournal();
  const { clock } = place;
  const full = await join([job], { maxRunning: 10 });
  const free = await join([job], { maxRunning: 10 });

  for (let n = 0; n < 120; n += 1) {
    await place.until(full.start(job, `long ${n}`, 5_000 + 83 * n, { tenant: `t${n % 30}` }));
  }
  await clock.run(5_000);
  for (let n = 0; n < 250; n += 1) await place.until(free.start(job, `short ${n}`, 10));
  await clock.run(5_000);
  calls = 0;
  await clock.run(20_000);
  expect(calls).toBeGreaterThan(0.9 * 200);
});
