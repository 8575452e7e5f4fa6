import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { Lanes, laneOf, receiptAfter } from '../../src/store/request-receipts.ts';

it("a wait for a lane ends with this worker's own receipt, while the clock stands still", async () => {
  const clock = new ManualClock();
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const lanes = new Lanes(journal, clock, async () => {}, new AbortController().signal);
  const handle = (position: number) =>
    lanes.run(laneOf('a'), async (lane) => {
      await journal.append([receiptAfter(lane, position)]);
      return position;
    });

  let isHandled = false;
  const waiting = lanes.untilHandled(laneOf('a'), 2).then(() => (isHandled = true));
  await handle(1);
  expect(isHandled).toBe(false);
  await handle(2);
  await waiting;
  expect(clock.nextDeadline).toBe(Number.POSITIVE_INFINITY);
});
