/**
 * One watch against the real held requests of three members that lag behind the log. Each request goes to
 * a random member. The network delays, reorders and repeats messages, and the client gives requests up.
 *
 * There is no Raft here: the state is the index of the last entry. So a run has hundreds of changes, and
 * far more failovers than a real group could have.
 */
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { Waiters } from '@ds/internal';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { createWatch, type WatchedAnswer } from '../../src/clients/watch.ts';
import { CODECS } from '../../src/member/codec.ts';
import { HeldRequests } from '../../src/member/queries/held-requests.ts';
import { WatchedQueries } from '../../src/member/queries/watched-queries.ts';

const ENTRIES = 300;

/** @throws if the watch goes back in time, or misses the last change */
export async function runWatch(seed: number): Promise<{ events: number }> {
  const random = seededRandom(seed);
  const clock = new ManualClock();
  const delay = (maxMs = 10) => sleep(clock, drawInteger(random, 1, maxMs));
  const answerAt = (index: number) => new Uint8Array(CODECS.json.encode('', index));
  let committed = 1;

  const members = [2, 20, 100].map((maxLagMs) => {
    const held = new HeldRequests(clock, () => true);
    const reads = new Waiters();
    let applied = committed;
    const watches = new WatchedQueries({
      held,
      readIndex() {
        const index = committed;
        return reads.until(() => applied >= index);
      },
      appliedIndex: () => applied,
      isApplying: () => false,
      runQuery: () => answerAt(applied),
      isReady: () => true,
    });
    async function apply(index: number): Promise<void> {
      await delay(maxLagMs);
      applied = Math.max(applied, index);
      reads.check();
      held.checkSoon();
    }
    return { watches, apply };
  });

  const watch = createWatch({
    ...CODECS.json,
    clock,
    closed: new AbortController().signal,
    query: () => delay().then(() => answerAt(committed)),
    hold(query, known, signal, onPush) {
      const { watches } = drawOne(random, members);
      const push = (answer: WatchedAnswer): boolean => {
        if (random() < 0.2) return false;
        void delay().then(() => onPush(answer));
        return true;
      };
      const send = async (): Promise<WatchedAnswer | undefined> => {
        await delay();
        const response = await watches.next(query, known, signal, push);
        await delay(30);
        return response;
      };
      const duplicate = random() < 0.5 ? [send()] : [];
      return Promise.race([send(), ...duplicate, delay(100).then(() => undefined)]);
    },
  });

  const seen: number[] = [];
  const stop = new AbortController();
  const reading = (async () => {
    for await (const index of watch('', { signal: stop.signal })) seen.push(index as number);
  })();
  while (committed < ENTRIES) {
    committed += 1;
    for (const { apply } of members) void apply(committed);
    await clock.run(5);
  }
  await clock.run(1_000);
  stop.abort();
  await reading.catch((error: unknown) => {
    if (error !== stop.signal.reason) throw error;
  });

  const at = seen.findIndex((index, place) => place > 0 && index <= seen[place - 1]!);
  if (at > 0) throw new Error(`the watch went back from ${seen[at - 1]} to ${seen[at]}`);
  if (seen.at(-1) !== ENTRIES) throw new Error(`the watch is stuck at ${seen.at(-1)}`);
  return { events: seen.length };
}
