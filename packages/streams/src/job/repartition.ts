/**
 * The repartition streams of one task: reading, acknowledging and removing their records, and
 * backpressure.
 *
 * A receiver publishes its committed offsets, and a sender that is too far ahead of them waits.
 * Bounded channels can deadlock a graph whose branches rejoin, because a receiver may need a later
 * item on one branch before it takes any from the other. So a sender that sees no progress raises
 * its bound, after ever longer waits (Parks, "Bounded Scheduling of Process Networks").
 */

import { sleep } from '@ds/clock';
import { backoffMs } from '@ds/internal';
import { type JobContext, lastRecord, POLL_MS, timed } from './context.ts';
import { ackStream, type Item, missing, shuffleStream, unpack } from './format.ts';
import { type Edge, inputsOf, type TaskId, taskName } from './plan.ts';
import type { Inlet, Located } from './processor.ts';

/** A receiver acknowledges after this many records, or one per input if that is more. */
const ACK_RECORDS = 16;
/**
 * How many unacknowledged records a repartition stream may hold before its sender waits, beyond the
 * number that the receiver collects before it acknowledges. A record has up to 64 KiB of items.
 */
const WINDOW_RECORDS = 64;
const FIRST_STALL_MS = 1_000;

export class RepartitionReader {
  readonly #job: JobContext;
  readonly #task: string;
  readonly #inlets: readonly Inlet[];
  readonly #acknowledged: number[];

  constructor(job: JobContext, task: string, inlets: readonly Inlet[]) {
    this.#job = job;
    this.#task = task;
    this.#inlets = inlets;
    this.#acknowledged = inlets.map(() => 0);
  }

  streamOf({ edge, partition }: Inlet): string {
    return shuffleStream(this.#job.name, edge!.id, partition, this.#task);
  }

  /** Returns a function that reads the inlet's items after its present cursor. */
  feedOf(
    inlet: Inlet,
    signal: AbortSignal,
  ): (after: number, follow: boolean) => AsyncIterable<Located[]> {
    const { journal } = this.#job;
    const stream = this.streamOf(inlet);
    const start = { ...inlet.cursor };
    return async function* (after, follow) {
      let version = after;
      for await (const page of journal.read({ stream, after, follow, signal })) {
        for (const record of page) {
          if (record.version !== ++version) throw missing(stream, version);
          const located = unpack<Item>('items', [record]).map((item, index, { length }) =>
            index === length - 1
              ? { item, offset: version, skip: 0 }
              : { item, offset: version - 1, skip: index + 1 },
          );
          yield version === start.offset + 1 ? located.slice(start.skip) : located;
        }
      }
    };
  }

  /** The number of consumed records that have not been acknowledged. */
  get unacknowledged(): number {
    return this.#inlets.reduce(
      (sum, it, at) => sum + it.cursor.offset - this.#acknowledged[at]!,
      0,
    );
  }

  /** The threshold keeps the cost of an acknowledgement constant per record. */
  get isDue(): boolean {
    return this.unacknowledged >= Math.max(ACK_RECORDS, this.#inlets.length);
  }

  /** Publishes the cursors, which must be committed, and removes the records before them. */
  async acknowledge(signal: AbortSignal): Promise<void> {
    const { journal, name } = this.#job;
    const offsets = this.#inlets.map(({ cursor }) => cursor.offset);
    const stream = ackStream(name, this.#task);
    await timed(this.#job, signal, async (limit) => {
      const records = [{ type: 'ack', data: offsets }];
      const { versions } = await journal.append([{ stream, records }], { signal: limit });
      if (versions[0]! % ACK_RECORDS === 0) await journal.retain(stream, { maxRecords: 1 });
    });
    for (const [index, inlet] of this.#inlets.entries()) {
      const fromVersion = offsets[index]! + 1;
      if (offsets[index] === this.#acknowledged[index]) continue;
      await timed(this.#job, signal, () => journal.retain(this.streamOf(inlet), { fromVersion }));
      this.#acknowledged[index] = offsets[index]!;
    }
  }
}

interface Channel {
  readonly acks: string;
  /** The sender's place among the receiver's inputs. */
  readonly index: number;
  readonly bound: number;
  /** Records written since the backlog was last within the bound. */
  unchecked: number;
  /** The deadlocks presumed since then. Each doubles the bound. */
  stalls: number;
}

export class Backpressure {
  readonly #job: JobContext;
  readonly #task: TaskId;
  readonly #channels = new Map<string, Channel>();

  constructor(job: JobContext, task: TaskId) {
    this.#job = job;
    this.#task = task;
  }

  /** Counts records for the stream to one receiver, and returns its name. */
  sending(edge: Edge, to: number, records: number): string {
    const { name } = this.#job;
    const [from, receiver] = [this.#task[1], taskName(edge.to, to)];
    const stream = shuffleStream(name, edge.id, from, receiver);
    if (!this.#channels.has(stream)) {
      const inputs = inputsOf(edge.to);
      const index = inputs.findIndex((it) => it.edge === edge && it.partition === from);
      const bound = WINDOW_RECORDS + Math.max(ACK_RECORDS, inputs.length);
      const acks = ackStream(name, receiver);
      this.#channels.set(stream, { acks, index, bound, unchecked: 0, stalls: 0 });
    }
    this.#channels.get(stream)!.unchecked += records;
    return stream;
  }

  /** Resolves when every receiver has room, or when `shouldWait` returns false. */
  async wait(signal: AbortSignal, shouldWait: () => boolean): Promise<void> {
    const { clock } = this.#job;
    for (const [stream, channel] of this.#channels) {
      let [lastAck, movedAtMs] = [-1, 0];
      for (let round = 0; channel.unchecked >= ACK_RECORDS; round += 1) {
        const measure = (limit: AbortSignal) => this.#measure(stream, channel, limit);
        const { backlog, ack } = await timed(this.#job, signal, measure);
        if (backlog <= channel.bound) channel.stalls = 0;
        if (backlog <= channel.bound * 2 ** channel.stalls) channel.unchecked = 0;
        else if (!shouldWait()) return;
        else {
          if (ack !== lastAck) [lastAck, movedAtMs] = [ack, clock.monotonic()];
          const stalledMs = clock.monotonic() - movedAtMs;
          if (stalledMs >= FIRST_STALL_MS * 3 ** channel.stalls) channel.stalls += 1;
          else await sleep(clock, backoffMs(round, 2, 5 * POLL_MS), signal);
        }
      }
    }
  }

  async #measure(
    stream: string,
    { acks, index }: Channel,
    signal: AbortSignal,
  ): Promise<{ backlog: number; ack: number }> {
    const { journal, manifest } = this.#job;
    const [head, ack] = await Promise.all([
      journal.head(stream),
      lastRecord(journal, acks, signal),
    ]);
    let consumed = (ack?.data as number[] | undefined)?.[index] ?? 0;
    if (manifest.format === 1) {
      // In this format, a stored acknowledgement may be only the removal of the records.
      for await (const [first] of journal.read({ stream, limit: 1, signal })) {
        consumed = Math.max(consumed, first!.version - 1);
      }
    }
    return { backlog: head - consumed, ack: ack?.version ?? 0 };
  }
}
