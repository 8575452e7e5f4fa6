/** Workers of the previous release and of this checkout share one stream job. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { openBroker } from '@ds/broker';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import * as current from '@ds/streams';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { asRemote } from './as-remote.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

const KEYS = [...'abcd'];

describe.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
  `jobs and ${PREVIOUS_RELEASE}`,
  () => {
    let work: string;
    let released: typeof current;

    beforeAll(async () => {
      work = mkdtempSync(join(tmpdir(), 'ds-stream-jobs-'));
      const [checkout, file] = [join(work, 'release'), join(work, 'streams.mjs')];
      extractRelease(PREVIOUS_RELEASE, checkout);
      await bundle(join(checkout, 'packages/streams/src/index.ts'), checkout, file);
      released = await import(pathToFileURL(file).href);
    });
    afterAll(() => rmSync(work, { recursive: true, force: true }));

    test('a job of the release survives a rolling upgrade, a rollback, a filter and a rescale', async () => {
      const journal = asRemote(await openJournal({ store: new MemoryStore() }));
      const broker = await openBroker({ journal });
      onTestFinished(() => broker.close());
      const input = await broker.topic('in', { partitions: 2 });
      const out = await broker.topic<current.Windowed<number>>('out');
      const open = (version: typeof current, owned: number[], options = {}, hasFilter = false) => {
        const pipeline = new version.Pipeline();
        const events = pipeline.stream('in');
        (hasFilter ? events.filter(() => true) : events)
          .window(version.tumbling(20))
          .count()
          .to('out');
        const groups: current.Groups = {
          assign: async ({ signal }, run) =>
            void (await Promise.all(owned.map((it) => run(it, signal)))),
        };
        const ports = { journal, sources: { in: input }, sinks: { out }, groups };
        return version.openJob({ name: 'job', pipeline, ...ports, ...options });
      };
      let timestamp = 0;
      /** Every window gets two rounds, and so stays open from one set of workers to the next. */
      const round = async (...opening: Promise<current.Job>[]) => {
        const jobs = await Promise.all(opening);
        timestamp += 10;
        const messages = KEYS.flatMap((key) => [0, 1].map((partition) => ({ key, partition })));
        await input.publish(messages.map((message) => ({ ...message, value: 1, timestamp })));
        for (const job of jobs) await job.caughtUp();
        for (const job of jobs) await job.close();
      };
      await round(open(released, [0, 1]));
      await round(open(released, [0]), open(current, [1]));
      await round(open(current, [0]), open(released, [1]));
      await round(open(released, [0, 1]));
      await round(open(current, [0, 1], {}, true));
      expect(await broker.streamJobs()).toMatchObject([{ name: 'job', lag: 0 }]);
      await round(open(current, [0, 1], {}, true));
      await using last = await open(current, [0, 1], {}, true);
      await last.savepoint('s', { stop: true });
      const rescaled = { name: 'rescaled', savepoint: 's', partitions: 3 };
      await round(open(current, [0, 1, 2], rescaled));
      await round(open(current, [0, 1, 2], rescaled));
      const counts: Record<string, number[]> = {};
      for await (const page of out.read(0)) {
        for (const { key, value } of page) counts[key!] = [...(counts[key!] ?? []), value.value];
      }
      expect(counts).toEqual(Object.fromEntries(KEYS.map((key) => [key, [2, 4, 4, 4]])));
    });
  },
);
