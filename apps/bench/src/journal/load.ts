/** The shared workload: closed-loop callers with one append in flight each. */
import type { RoundReport } from '../bench.ts';
import { type Measurements, runContender } from '../contender.ts';
import { cpuUsSince, perSecond } from '../timing.ts';

export const COUNTED_APPENDS = 6_400;

/** More events than any cache of a processor holds. */
const READ_EVENTS = 500_000;
const STREAMS = 1_000_000;

export interface OrderEvent {
  readonly order: number;
  readonly product: string;
  readonly amount: number;
  readonly note: string;
}

const FIRST = { order: 1_000_000, product: 'a book', amount: 40, note: '' };
const note = 'n'.repeat(100 - JSON.stringify(FIRST).length);

/** Takes 100 bytes as JSON. Cheap, since it runs in the process that is measured. */
export function eventOf(order: number): OrderEvent {
  return { order: FIRST.order + (order % FIRST.order), product: 'a book', amount: 40, note };
}

export interface EventLog {
  /** Resolves when the event would survive a power cut. */
  append(stream: string, event: OrderEvent): unknown;
  /** Appends with a sync that blocks the thread. @default `append` */
  appendBlocking?(stream: string, event: OrderEvent): unknown;
  /** Appends with hand-written group commit. @default `append` */
  appendInGroup?(stream: string, event: OrderEvent): unknown;
  /** Appends a batch, to prepare a read measurement. */
  appendMany?(stream: string, events: readonly OrderEvent[]): Promise<unknown>;
  /** Reads all events that there are, in order, and returns the sum of their amounts. */
  sumOfAmounts?(): Promise<number>;
}

export const BLOCKING = 'h. durable appends, 1 in flight, blocking sync';

type Name = 'appends' | 'blocking' | 'bare groups' | 'reading' | 'many streams';

/** @param only the measures that this program supports */
export async function measure(
  about: Omit<RoundReport, 'figures'>,
  log: EventLog,
  only: readonly Name[],
): Promise<void> {
  if (process.argv.includes('--only=counted')) {
    await appendAll(log, 64, () => 'orders', COUNTED_APPENDS);
    console.log(JSON.stringify({ ...about, figures: {} }));
    return;
  }
  const figures: Record<Name, Measurements> = {
    appends: {
      'a. durable appends, 1 in flight': appends(log, 1),
      'b. durable appends, 64 in flight': appends(log, 64),
      'c. durable appends, 1,024 in flight': appends(log, 1_024),
    },
    blocking: { [BLOCKING]: appends({ append: log.appendBlocking ?? log.append }, 1) },
    'bare groups': {
      'd. 1,024 in flight, beside bare groups': appends(
        { append: log.appendInGroup ?? log.append },
        1_024,
      ),
    },
    reading: { 'e. reading all events': reading(log) },
    'many streams': { 'f. a million streams, of one': manyStreams(log) },
  };
  const measurements = Object.assign({}, ...only.map((name) => figures[name])) as Measurements;
  await runContender(about, measurements, { warmUpMs: 700, durationMs: 2_000 });
}

function appends(log: EventLog, inFlight: number): Measurements[string] {
  return async (durationMs) => {
    let order = 0;
    const append = (): unknown => log.append('orders', eventOf(order++));
    return (await perSecond(inFlight, durationMs, append)) / 1_000;
  };
}

/** Appends so many events, so many of them at a time. */
async function appendAll(
  log: EventLog,
  inFlight: number,
  streamOf: (event: number) => string,
  count: number,
): Promise<void> {
  let next = 0;
  const follow = async (): Promise<void> => {
    while (next < count) {
      const event = next;
      next += 1;
      await log.append(streamOf(event), eventOf(event));
    }
  };
  await Promise.all(Array.from({ length: inFlight }, follow));
}

/** Repeatedly reads the appended events, which are still in the page cache. */
function reading(log: EventLog): Measurements[string] {
  let isFilled = false;
  return async (durationMs) => {
    const events = Array.from({ length: 1_000 }, (_, order) => eventOf(order));
    for (let at = 0; !isFilled && at < READ_EVENTS; at += events.length) {
      await log.appendMany!('orders', events);
    }
    isFilled = true;
    const startMs = performance.now();
    let read = 0;
    while (performance.now() - startMs < durationMs) read += (await log.sumOfAmounts!()) / 40;
    return read / (performance.now() - startMs);
  };
}

/**
 * The process CPU time of an append to a new stream, as a multiple of an append to a single stream.
 * Only the second call measures.
 */
function manyStreams(log: EventLog): Measurements[string] {
  let calls = 0;
  const cpuOf = async (streamOf: (event: number) => string): Promise<number> => {
    const before = process.cpuUsage();
    await appendAll({ append: log.appendInGroup ?? log.append }, 1_024, streamOf, STREAMS);
    return cpuUsSince(before);
  };
  return async () => {
    calls += 1;
    if (calls === 1) return 0;
    const one = await cpuOf(() => 'orders');
    return (await cpuOf((event) => `order-${event}`)) / one;
  };
}
