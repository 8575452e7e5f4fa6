/** Moves the jobs in the inbox to the log, where they are ordered and deduplicated. */
import { BrokerError } from '../errors.ts';
import { codeOf } from '../session.ts';
import type { Excerpt } from './backlog-excerpt.ts';
import { BATCH_SIZE, type Decision, type Policy } from './job-transitions.ts';
import { missingRecord, type QueueLog, UNRELAYED } from './log.ts';
import { deduplicationTerms, idTerm } from './log-index.ts';
import {
  type Completion,
  readCompletions,
  readSubmissions,
  type Submission,
  sizeOf,
} from './records.ts';

/** Commits or previews the decision that `fill` makes. */
export type Admit = (fill: (decision: Decision) => void) => Promise<void>;

/** The share of a batch that the new state of a completed job may take. */
const COMPLETION_SIZE = 2_000;

function removed(jobs: string, options?: ErrorOptions): BrokerError {
  const message = `retention or deletion has removed ${jobs}; stop applying it to the queue's streams, and pass whenRemoved: 'skip' to continue without those jobs`;
  return new BrokerError('BROKER_OFFSET_REMOVED', message, options);
}

export class Admission {
  /** One drain stops after the record with which its jobs reach this size. */
  maxSize: number = Number.POSITIVE_INFINITY;
  readonly #log: QueueLog;
  readonly #policy: Policy;
  readonly #excerpt: Excerpt;
  readonly #onYield: () => void;
  /** Whether the preview has jobs that the cursor does not cover. */
  #hasUnrelayed = false;

  /** @param onYield called when another process has asked for a turn */
  constructor(log: QueueLog, policy: Policy, excerpt: Excerpt, onYield: () => void) {
    this.#excerpt = excerpt;
    this.#log = log;
    this.#policy = policy;
    this.#onYield = onYield;
  }

  /** The inbox version up to which nothing is left to admit. */
  get cursor(): number {
    const { counters, scanned } = this.#log.backlog;
    return Math.max(counters.admitted, scanned);
  }

  /** Catches up with the log, and checks that no job is missing from it. */
  async catchUp(): Promise<void> {
    await this.#log.catchUp();
    const { jobs, counters, isExcerpt } = this.#log.backlog;
    if (!isExcerpt && jobs.size < counters.live && this.#policy.whenRemoved === 'fail') {
      throw removed(`${counters.live - jobs.size} unfinished jobs of '${this.#log.stream}'`);
    }
  }

  /** Continues a preview of the inbox, and writes nothing. */
  async preview(admit: Admit): Promise<void> {
    if (this.#hasUnrelayed) await this.#log.endPreview();
    this.#hasUnrelayed = false;
    await this.#drain(admit, true);
  }

  drain(admit: Admit): Promise<void> {
    return this.#drain(admit, false);
  }

  async #drain(admit: Admit, isPreview: boolean): Promise<void> {
    for (let isSkipping = false; ;) {
      try {
        return await this.#drainFrom(isSkipping ? undefined : this.cursor, admit, isPreview);
      } catch (error) {
        if (codeOf(error) !== 'JOURNAL_REMOVED') throw error;
        // Normally another process has admitted and trimmed those records.
        const known = this.cursor;
        const { inbox } = this.#log;
        await this.catchUp();
        if (this.cursor > known) isSkipping = false;
        else if (isSkipping) throw missingRecord(inbox, known, error);
        else if (await this.#hasGapAfter(known)) throw missingRecord(inbox, known, error);
        else if (this.#policy.whenRemoved === 'skip') isSkipping = true;
        else throw removed(`the jobs after version ${known} of '${inbox}'`, { cause: error });
      }
    }
  }

  /** Retention removes a prefix. Skipping a later gap would admit the jobs before it again. */
  async #hasGapAfter(version: number): Promise<boolean> {
    const log = this.#log;
    const first = await log.record({ stream: log.inbox }).catch((error: unknown) => {
      throw codeOf(error) === 'JOURNAL_REMOVED' ? missingRecord(log.inbox, version, error) : error;
    });
    if (!first || first.version > version + 1) return false;
    return (await log.head(log.inbox)) > version;
  }

  async #drainFrom(after: number | undefined, admit: Admit, isPreview: boolean): Promise<void> {
    const log = this.#log;
    let jobs: Submission[] = [];
    let completions: Completion[] = [];
    let size = 0;
    let total = 0;
    let version = after ?? 0;
    const flush = async (): Promise<void> => {
      if (log.backlog.isExcerpt) {
        const ids = completions.map(({ id }) => idTerm(id));
        await this.#excerpt.load([...deduplicationTerms(jobs), ...ids]);
      }
      await admit((decision) => {
        for (const completion of completions) decision.noteCommitted(completion);
        for (const job of jobs) decision.admit(job);
        decision.counters.admitted = version;
      });
      jobs = [];
      completions = [];
      size = 0;
    };
    if (after === undefined) log.backlog.scanned = 0;
    for await (const page of isPreview ? log.peekInbox(after) : log.read(log.inbox, after)) {
      for (const record of page) {
        if (record.type === 'yield' && !record.id?.startsWith(log.instance)) this.#onYield();
        const submissions = readSubmissions(record);
        const completed = readCompletions(record);
        const added = submissions.reduce(
          (sum, job) => sum + sizeOf(job),
          completed.reduce((sum, { result = '' }) => sum + COMPLETION_SIZE + 2 * result.length, 0),
        );
        if (size > 0 && size + added > BATCH_SIZE) await flush();
        jobs.push(...submissions);
        completions.push(...completed);
        size += added;
        if (record.version === UNRELAYED) this.#hasUnrelayed = true;
        else version = record.version;
        total += added;
        if (total >= this.maxSize) return flush();
      }
    }
    if (jobs.length + completions.length > 0 || after === undefined) await flush();
    // Records without jobs need no append of their own: the next one passes them.
    else if (!log.backlog.isPreviewing) log.backlog.scanned = version;
  }
}
