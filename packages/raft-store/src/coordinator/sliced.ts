/**
 * Lets timers and sockets run while a consumer works through a feed.
 *
 * A replica in the same process answers in microtasks. Without a pause, a consumer that lists a
 * large store, such as a search index, would hold the event loop until the listing ends.
 *
 * A fixed slice would let writers with long event-loop turns starve the consumer. So a slice may
 * last as long as the other work took during the pause before it. The slices of other feeds do not
 * count as such work, or several feeds would lengthen each other's slices.
 */
import { type Clock, sleep } from '@ds/clock';

const MIN_SLICE_MS = 10;
const MAX_SLICE_MS = 400;
const EVENTS_PER_CLOCK_READ = 32;

/** By clock: the total length of the slices of all its feeds. */
const totals = new WeakMap<Clock, { ms: number }>();

/** The time that the consumer spends on an event counts towards the slice. */
export async function* sliced<T>(events: AsyncIterable<T>, clock: Clock): AsyncGenerator<T> {
  const total = totals.getOrInsertComputed(clock, () => ({ ms: 0 }));
  let count = 0;
  let sliceMs = MIN_SLICE_MS;
  let startMs = clock.monotonic();
  for await (const event of events) {
    yield event;
    count += 1;
    if (count % EVENTS_PER_CLOCK_READ !== 0) continue;
    const endMs = clock.monotonic();
    if (endMs - startMs < sliceMs) continue;
    total.ms += endMs - startMs;
    const totalAtEndMs = total.ms;
    await sleep(clock, 0);
    startMs = clock.monotonic();
    const othersMs = startMs - endMs - (total.ms - totalAtEndMs);
    sliceMs = Math.min(MAX_SLICE_MS, Math.max(MIN_SLICE_MS, othersMs));
  }
}
