/**
 * Keeps the inbox short behind the jobs that a cluster's transactions add while no worker runs.
 *
 * It has the purpose of inbox-upkeep.ts. But such a job reaches the inbox only after its commit, so
 * the producer neither learns the inbox's version nor can slow its callers down. Instead, it looks at
 * the queue every second while it adds jobs. If the inbox is long and nobody has admitted any of it
 * since the last look, the producer admits it in bounded steps.
 *
 * Cost: two reads per second. While the producer keeps adding, the steps take about a tenth of its
 * time, and afterwards half. They could not keep up with a burst, so they wait for its end.
 */
import { type Clock, sleep } from '@ds/clock';
import { runDetached } from '@ds/internal';
import type { QueueLog } from './log.ts';
import { readChanges } from './records.ts';

const LOOK_EVERY_MS = 1_000;
/** An inbox is long from this many records on, or from this size of the process's own jobs. */
const LONG_RECORDS = 256;
const LONG_SIZE = 2 ** 16;
/** An inbox that grows faster than this is in a burst. */
const BURST_RECORDS_PER_SECOND = 500;
/** The rest after a step while the process adds jobs, as a multiple of the step's duration. */
const REST_FACTOR = 9;
/** The producer may lack a permission, or the journal be down. */
const REST_AFTER_FAILURE_MS = 60_000;

export interface OutboxUpkeepParts {
  readonly log: QueueLog;
  readonly clock: Clock;
  readonly closing: AbortSignal;
  /** Moves the oldest part of the inbox to the log, and keeps no backlog afterwards. */
  readonly admit: () => Promise<void>;
  readonly report: (error: unknown) => void;
}

interface Look {
  /** The inbox version up to which the log has its jobs, and the number of records after it. */
  readonly admitted: number;
  readonly waiting: number;
  readonly atMs: number;
}

export class OutboxUpkeep {
  /** It never rejects, and ends soon after `closing` aborts. */
  task: Promise<void> | undefined;
  readonly #parts: OutboxUpkeepParts;
  /** Whether this process has added a job since the last look. */
  #hasAdded = false;
  /** The size of its jobs since it last saw an admission. */
  #size = 0;

  constructor(parts: OutboxUpkeepParts) {
    this.#parts = parts;
  }

  /** Records jobs that a transaction may commit. */
  added(size: number): void {
    this.#hasAdded = true;
    this.#size += size;
    this.task ??= runDetached(() => this.#run());
  }

  async #run(): Promise<void> {
    const { clock, closing, report } = this.#parts;
    while (this.#hasAdded && !closing.aborted) {
      try {
        await this.#watch();
      } catch (error) {
        if (closing.aborted) break;
        report(error);
        await Promise.allSettled([sleep(clock, REST_AFTER_FAILURE_MS, closing)]);
      }
    }
    this.task = undefined;
  }

  /** Returns when the inbox is short, or when another process is admitting it. */
  async #watch(): Promise<void> {
    const { clock, closing, admit } = this.#parts;
    await sleep(clock, LOOK_EVERY_MS, closing);
    let last = await this.#look();
    for (let restMs = LOOK_EVERY_MS; this.#isLong(last.waiting);) {
      await sleep(clock, restMs, closing);
      const before = last;
      const wasAdding = this.#hasAdded;
      last = await this.#look();
      if (last.admitted !== before.admitted) {
        this.#size = 0;
        return;
      }
      const maxGrowth = (BURST_RECORDS_PER_SECOND * (last.atMs - before.atMs)) / 1_000;
      restMs = LOOK_EVERY_MS;
      if (last.waiting - before.waiting > maxGrowth) continue;
      const startMs = last.atMs;
      this.#size = 0;
      await admit();
      last = await this.#look();
      // Inbox records without jobs are not worth an append, so the step may have changed nothing.
      if (last.admitted === before.admitted) return;
      restMs = Math.ceil((wasAdding ? REST_FACTOR : 1) * (last.atMs - startMs));
    }
  }

  #isLong(waiting: number): boolean {
    return waiting >= (this.#size >= LONG_SIZE ? 1 : LONG_RECORDS);
  }

  async #look(): Promise<Look> {
    const { log, clock } = this.#parts;
    this.#hasAdded = false;
    const [head, admitted] = await Promise.all([log.head(log.inbox), this.#admitted()]);
    return { admitted, waiting: head - admitted, atMs: clock.monotonic() };
  }

  async #admitted(): Promise<number> {
    const { log } = this.#parts;
    const last = await log.record({ stream: log.stream, reverse: true });
    return last ? readChanges(last).counters.admitted : 0;
  }
}
