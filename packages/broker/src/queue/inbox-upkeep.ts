/**
 * Lets a producer move jobs from the inbox to the log (*admit* them) while no worker does.
 *
 * Producers append to the inbox without reading anything, and the inbox has no index. So without
 * workers, every lookup would read all waiting jobs. After a certain amount of appends (a *step*),
 * a producer therefore checks whether the log has grown. If not, no worker is running, and the
 * producer admits the inbox as a worker would, which also extends the stored index (indexer.ts).
 *
 * Cost: one `head` per step while workers run. Otherwise the admission, which the first worker is
 * then spared.
 */
import type { Clock } from '@ds/clock';
import type { QueueLog } from './log.ts';
import { readChanges } from './records.ts';

/** A producer checks whether workers are running after it has added jobs of this total size. */
const STEP_SIZE = 2 ** 16;
/**
 * A producer also checks when its append takes the inbox past a multiple of this version. That
 * covers short-lived producers, none of which adds enough jobs by itself.
 */
const STEP_RECORDS = 256;
/** A longer inbox is left to the workers, because its admission would need their memory. */
const MAX_RECORDS = 4 * STEP_RECORDS;
/** The producer's next append waits this long for an admission, which bounds the inbox. */
const MAX_WAIT_MS = 2_000;
/** The producer may lack the permission, so it rests after a failure. */
const REST_MS = 60_000;

export interface InboxUpkeepParts {
  readonly log: QueueLog;
  readonly clock: Clock;
  /** Moves the inbox to the log, and keeps no backlog afterwards. */
  readonly admit: () => Promise<void>;
  readonly report: (error: unknown) => void;
}

export class InboxUpkeep {
  /** The running check or admission. It never rejects. */
  task: Promise<void> | undefined;
  readonly #parts: InboxUpkeepParts;
  #size = 0;
  /** The inbox version at the end of a step that has not been checked yet. */
  #unchecked: number | undefined;
  /** The log's version at the end of the previous step. */
  #head: number | undefined;
  #restUntilMs = Number.NEGATIVE_INFINITY;

  constructor(parts: InboxUpkeepParts) {
    this.#parts = parts;
  }

  /**
   * Records an append of this process, and returns a promise if the next one must wait.
   * @param version of the last of its `records`
   */
  appended(version: number, records: number, size: number): Promise<void> | undefined {
    const { clock } = this.#parts;
    this.#size += size;
    const isStepOver = this.#size >= STEP_SIZE || version % STEP_RECORDS < records;
    if (!isStepOver || clock.monotonic() < this.#restUntilMs) return undefined;
    this.#size = 0;
    this.#unchecked = version;
    const task = (this.task ??= this.#run());
    return new Promise((resolve) => {
      const timer = clock.setTimer(MAX_WAIT_MS, resolve);
      void task.then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  /**
   * Runs the pending checks. If another check becomes due during an admission, it runs afterwards,
   * because the producer may append nothing more that would trigger it.
   */
  async #run(): Promise<void> {
    const { clock, report } = this.#parts;
    try {
      for (let version = this.#unchecked; version !== undefined; version = this.#unchecked) {
        this.#unchecked = undefined;
        await this.#check(version);
      }
    } catch (error) {
      this.#restUntilMs = clock.monotonic() + REST_MS;
      report(error);
    } finally {
      this.task = undefined;
    }
  }

  async #check(inboxVersion: number): Promise<void> {
    const { log, admit } = this.#parts;
    const before = this.#head;
    this.#head = await log.head(log.stream);
    const isFirst = before === undefined;
    if (isFirst ? inboxVersion < STEP_RECORDS : before !== this.#head) return;
    const last = await log.record({ stream: log.stream, reverse: true });
    const waiting = inboxVersion - (last ? readChanges(last).counters.admitted : 0);
    // On the first check, there is no earlier log version to compare with, so only a long inbox
    // shows that no worker runs. An inbox that is too long is left to the workers.
    if (waiting < (isFirst ? STEP_RECORDS : 1) || waiting > MAX_RECORDS) return;
    await admit();
    this.#head = await log.head(log.stream);
  }
}
