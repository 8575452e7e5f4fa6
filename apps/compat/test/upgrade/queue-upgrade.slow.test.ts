/** Workers of a release share a queue with current ones, and stop at records they would misread. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Broker, openBroker, type Queue } from '@ds/broker';
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { beforeAll, describe, expect, it } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

/** It knows only the first format of a queue's records. */
const OLDEST = '0.3.0';
const RELEASES = [OLDEST, PREVIOUS_RELEASE];
const QUIET = { onError: () => {} };

const isSkipped = !RELEASES.every(hasRelease) && process.env.CI !== 'true';

describe.skipIf(isSkipped).each(RELEASES)('a worker of %s', (release) => {
  let released: typeof import('./released-broker.ts');
  beforeAll(async () => {
    const work = mkdtempSync(join(tmpdir(), 'ds-queue-'));
    const [checkout, file] = [join(work, release), join(work, 'broker.mjs')];
    extractRelease(release, checkout);
    await bundle(join(import.meta.dirname, 'released-broker.ts'), checkout, file);
    released = await import(pathToFileURL(file).href);
    return () => rmSync(work, { recursive: true, force: true });
  });

  async function setUp() {
    const clock = new ManualClock();
    const journal = await openJournal({ store: new MemoryStore(), clock });
    const broker = await openBroker({ journal, clock });
    const old = await (await released.openBroker({ journal, clock })).queue('q');
    return { clock, broker, old };
  }

  it('shares jobs with a worker that renews leases, reports progress and limits its rate', async () => {
    const { clock, broker, old } = await setUp();
    const queue = await broker.queue('q', {
      maxLeaseMs: 90_000,
      rateLimit: { max: 5, perMs: 1_000 },
    });
    const seen: unknown[] = [];
    const after = (ms: number) => new Promise<void>((resolve) => clock.setTimer(ms, resolve));
    await queue.cancel(await old.add('cancelled'));
    old.work(({ data }) => after(10_000).then(() => seen.push(data)));
    queue.work(({ data }, { progress }) =>
      progress(1)
        .then(() => after(40_000))
        .then(() => seen.push(data)),
    );
    for (let data = 0; data < 8; data += 1) await (data % 2 ? old : queue).add(data);
    await clock.run(120_000);
    expect(seen.sort()).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
    expect(await old.counts()).toEqual(await queue.counts());
    for (const each of [old, queue]) expect(each.status().acknowledged).toBeGreaterThan(0);
  });

  if (release !== OLDEST) return;
  it.each<[string, (queue: Queue, broker: Broker) => Promise<unknown>]>([
    ['a schedule', (queue) => queue.schedule('s', { everyMs: 5, data: 1 })],
    ['a pause', (queue) => queue.pause().then(() => queue.add(1))],
    ["a job's own attempts", (queue) => queue.add(1, { maxAttempts: 1 })],
    ['a promotion', async (queue) => queue.promote(await queue.add(1, { delayMs: 5 }))],
    ['a deletion', (queue, broker) => queue.add(1).then(() => broker.deleteQueue('q'))],
  ])('stops at %s and runs nothing', async (_, use) => {
    const { broker, old } = await setUp();
    await use(await broker.queue('q'), broker);
    const seen: unknown[] = [];
    const { done } = old.work((job) => seen.push(job), QUIET);
    await expect(done).rejects.toMatchObject({ code: 'BROKER_CORRUPT' });
    expect(seen).toEqual([]);
  });
});
