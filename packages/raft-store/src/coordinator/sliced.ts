/**
 * Lets timers and sockets run while a consumer works through a feed.
 *
 * A replica in the same process answers in microtasks. Without a pause, a consumer that lists a
 * large store, such as a search index, would hold the event loop until the listing ends.
 */
import { type Clock, sleep } from '@ds/clock';

const SLICE_MS = 10;
const EVENTS_PER_CLOCK_READ = 32;

/** The time that the consumer spends on an event counts towards the slice. */
export async function* sliced<T>(events: AsyncIterable<T>, clock: Clock): AsyncGenerator<T> {
  let count = 0;
  let startMs = clock.monotonic();
  for await (const event of events) {
    yield event;
    count += 1;
    if (count % EVENTS_PER_CLOCK_READ !== 0 || clock.monotonic() - startMs < SLICE_MS) continue;
    await sleep(clock, 0);
    startMs = clock.monotonic();
  }
}
