/** Workers of the previous release share a queue with current ones. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { openBroker } from '@ds/broker';
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { beforeAll, describe, expect, it } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { asRemote } from './as-remote.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

const isSkipped = !hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true';

describe.skipIf(isSkipped)(`a worker of ${PREVIOUS_RELEASE}`, () => {
  let released: typeof import('./released-broker.ts');
  beforeAll(async () => {
    const work = mkdtempSync(join(tmpdir(), 'ds-queue-'));
    const [checkout, file] = [join(work, 'release'), join(work, 'broker.mjs')];
    extractRelease(PREVIOUS_RELEASE, checkout);
    await bundle(join(import.meta.dirname, 'released-broker.ts'), checkout, file);
    released = await import(pathToFileURL(file).href);
    return () => rmSync(work, { recursive: true, force: true });
  });

  async function setUp() {
    const clock = new ManualClock();
    const journal = await openJournal({ store: new MemoryStore(), clock });
    const broker = await openBroker({ journal, clock });
    const old = await (await released.openBroker({ journal: asRemote(journal), clock })).queue('q');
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
});
