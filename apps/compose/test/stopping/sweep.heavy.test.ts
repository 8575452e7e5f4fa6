/** Every component closes, and leaves no timer, with the nodes that it depends on healthy, gone or frozen. */
import { openBroker } from '@ds/broker';
import type { World } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { createWorld, DEADLINE, settle, timeout, watchedClock } from './harness.ts';
import { FLUSHING, members, REJECTING, raftJournal } from './subjects.ts';

const FAULTS: Readonly<Record<string, (world: World, id: string) => void>> = {
  healthy: () => {},
  gone: (world, id) => world.crash(id),
  frozen: (world, id) => world.pause(id),
};

const BACKGROUND_MS = 3_100;
/** These let their calls time out, where the others stop waiting for them. */
const TIMEOUTS_MS: Readonly<Record<string, number>> = {
  'a broker with a consumer': 10_500,
  'a stream job': 10_500,
  'an object store': 10_500,
};

/** How long the fault lasts before the close. The longest lets all periodic work get stuck. */
const outagesMs = process.env.DS_EXTENDED ? [0, 1_500, 12_000, 70_000] : [1_500];
const midwayMs = process.env.DS_EXTENDED ? [2, 5, 9, 14, 20, 30, 60, 120] : [14];

describe.each(Object.entries({ ...FLUSHING, ...REJECTING }))('%s', (title, open) => {
  const boundMs = TIMEOUTS_MS[title] ?? BACKGROUND_MS;

  async function start(fault: string, outageMs: number) {
    const world = createWorld();
    // A transport that reports the loss of a peer ends many waits by itself.
    world.configureNetwork({ detect: { minMs: 60_000, meanMs: 60_000, maxMs: 60_000 } });
    const nodes = members.map((id) =>
      world.addNode(id, async (host) => {
        const clock = watchedClock(host.clock);
        return { clock, ...(await open(host, clock)) };
      }),
    );
    await world.runUntil(() => nodes.every(({ state }) => state === 'running'), {
      withinMs: 30_000,
    });
    await world.runFor(1_500);

    const subject = nodes[0]!.handle;
    expect((await settle(world, subject.write?.('first'))).error).toBeUndefined();
    await world.runFor(300);
    for (const id of ['b', 'c']) FAULTS[fault]!(world, id);
    await world.runFor(outageMs);
    return { world, ...subject };
  }

  it.each(midwayMs)('closes if the other nodes freeze %i ms into a write', async (delayMs) => {
    const { world, part, clock, write } = await start('healthy', 0);
    void Promise.allSettled([write?.('second')]);
    await world.runFor(delayMs);
    for (const id of ['b', 'c']) world.pause(id);
    await world.runFor(100);

    const { error, tookMs } = await settle(world, part.close({ signal: timeout(world, 1_000) }));
    await world.runFor(100);
    expect(error?.cause ?? error ?? DEADLINE).toBe(DEADLINE);
    expect(tookMs).toBeLessThanOrEqual(title in FLUSHING ? 1_001 : boundMs);
    expect(clock.pending()).toEqual([]);
  });

  describe.each(Object.keys(FAULTS))('with the other nodes %s', (fault) => {
    it.each(fault === 'healthy' ? [0] : outagesMs)(
      'closes when idle, after %i ms',
      async (outageMs) => {
        const { world, part, clock } = await start(fault, outageMs);
        const { error, tookMs } = await settle(world, part.close());
        await world.runFor(100);

        expect(error).toBeUndefined();
        expect(tookMs).toBeLessThanOrEqual(fault === 'healthy' ? 500 : boundMs);
        expect(clock.pending()).toEqual([]);
      },
    );

    it('closes with a write in flight, and settles it', async () => {
      const { world, part, clock, write } = await start(fault, 0);
      const written = Promise.allSettled([write?.('second')]);
      await world.runFor(fault === 'healthy' ? 1 : 100);
      const { error, tookMs } = await settle(world, part.close({ signal: timeout(world, 1_000) }));
      await world.runFor(100);

      if (title in FLUSHING && fault !== 'healthy') {
        expect(error).toMatchObject({ unconfirmed: 1, cause: DEADLINE });
        expect(tookMs).toBeCloseTo(1_000);
      } else {
        expect(error).toBeUndefined();
        expect(tookMs).toBeLessThanOrEqual(boundMs);
      }
      expect(clock.pending()).toEqual([]);
      await settle(world, written);
    });
  });
});

it("a journal without a majority does not wait for a closed queue's claim", async () => {
  const world = createWorld();
  const nodes = members.map((id) =>
    world.addNode(id, async (host) => ({ host, journal: await raftJournal(host) })),
  );
  await world.runFor(1_500);
  const { host, journal } = nodes[0]!.handle;
  const opening = openBroker({ journal, clock: host.clock, random: host.random, timeoutMs: 3_000 });
  const broker = (await settle(world, opening)).value!;
  const queue = (await settle(world, broker.queue('jobs'))).value!;
  queue.work(() => {}, { onError() {} });
  await settle(world, queue.add('due in the outage', { delayMs: 1_000 }));
  await world.runFor(300);
  for (const id of ['b', 'c']) world.crash(id);
  await world.runFor(1_500);

  await settle(world, broker.close());
  expect((await settle(world, journal.close())).tookMs).toBeLessThanOrEqual(BACKGROUND_MS);
});
