import { ManualClock } from '@ds/clock/memory';
import { type Journal, openJournal, type ReadOptions } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openBroker } from '../../src/index.ts';

it('a busy worker does not read its own records back, and follows the log again when idle', async () => {
  const clock = new ManualClock();
  const journal = await openJournal({ store: new MemoryStore(), clock });
  let followed = 0;
  async function* read(options: ReadOptions) {
    for await (const page of journal.read(options)) {
      if (options.follow) followed += page.length;
      yield page;
    }
  }
  const counting: Journal = new Proxy(journal, {
    get: (target, name) => (name === 'read' ? read : Reflect.get(target, name).bind(target)),
  });
  await using working = await openBroker({ journal: counting, clock });
  await using adding = await openBroker({ journal, clock });
  const [queue, other] = [await working.queue('q'), await adding.queue('q')];
  const seen: unknown[] = [];
  await queue.addMany(Array.from({ length: 100 }, (_, data) => ({ data })));
  queue.work((job) => seen.push(job.data));
  await clock.run(1);
  expect(seen).toHaveLength(100);
  expect(followed).toBeLessThan(10);
  // A deduplicated job goes to the log, not to the inbox.
  await other.add('last', { deduplicationId: 'last' });
  await clock.run(1);
  expect(seen.at(-1)).toBe('last');
});
