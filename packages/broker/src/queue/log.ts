/** The journal streams of one queue, and the backlog that mirrors them. */
import type { Clock } from '@ds/clock';
import type { Journal, JournalRecord, NewRecord } from '@ds/journal';
import type { KeyValueStore } from '@ds/storage';
import { BrokerError } from '../errors.ts';
import { withoutContexts } from '../stored-contexts.ts';
import { Backlog, type Instant } from './backlog.ts';
import { type Changes, inboxStream, logStream, readChanges } from './records.ts';
import { SpillArea } from './spill.ts';

export interface QueuePorts {
  /** `with` is never used, so any transaction type fits. */
  readonly journal: Pick<Journal<never>, 'append' | 'read' | 'retain'>;
  readonly store: KeyValueStore;
  /** The heap cache in front of `store`. */
  readonly cacheBytes: number;
  readonly clock: Clock;
  readonly random: () => number;
}

/** Finished records kept for readers that are slightly behind, and the interval of trimming. */
const KEPT_RECORDS = 128;
const MAX_UNCERTAIN = 16;

export const codeOf = (error: unknown): unknown => (error as { code?: unknown } | null)?.code;

export class QueueLog {
  readonly stream: string;
  readonly inbox: string;
  backlog: Backlog;
  /** How often the backlog has been discarded. */
  rebuilds = 0;
  readonly #ports: QueuePorts;
  readonly #timeoutMs: number;
  readonly #area: SpillArea;
  /** False before the first use, and after a failure that may have left a record half applied. */
  #isValid = false;
  #isUsed = false;
  /** Appends with an unknown outcome. They compete for one version, so the next record decides. */
  #uncertain: { readonly id: string; readonly onCommit: () => void }[] = [];
  #uncertainVersion = 0;
  readonly #trimmed = new Map<string, number>();

  constructor(name: string, ports: QueuePorts, timeoutMs: number) {
    this.stream = logStream(name);
    this.inbox = inboxStream(name);
    this.#ports = ports;
    this.#timeoutMs = timeoutMs;
    this.#area = new SpillArea(ports.store, name, ports.cacheBytes);
    this.backlog = new Backlog(this.#area);
  }

  now(): Instant {
    const { clock } = this.#ports;
    return { wallMs: clock.now(), monotonicMs: clock.monotonic() };
  }

  /** Applies the records that other processes have appended. */
  async catchUp(): Promise<void> {
    for (;;) {
      if (!this.#isValid) {
        this.#isUsed = true;
        await this.#area.clear();
        this.backlog = new Backlog(this.#area);
        this.rebuilds += 1;
        this.#isValid = true;
      }
      try {
        for await (const page of this.read(this.stream, this.backlog.version || undefined)) {
          for (const record of page) await this.#replay(record);
        }
        this.backlog.isReplaying = false;
        return;
      } catch (error) {
        if (codeOf(error) !== 'JOURNAL_REMOVED') throw error;
        this.#isValid = false;
      }
    }
  }

  /**
   * Appends the changes unless the log has grown since the backlog was updated.
   * @param id makes the append idempotent
   * @param onCommit called once the append is known to be committed, possibly by a later `catchUp`
   */
  async commit(id: string, changes: readonly Changes[], onCommit: () => void): Promise<void> {
    const { version } = this.backlog;
    const records = changes.map((data, i) => ({ type: 'changes', id: `${id}.${i}`, data }));
    try {
      if (records.length > 0) await this.append(this.stream, records, version);
    } catch (error) {
      if (codeOf(error) !== 'JOURNAL_CONFLICT') {
        this.#uncertain = [{ id: `${id}.0`, onCommit }, ...this.#uncertain].slice(0, MAX_UNCERTAIN);
        this.#uncertainVersion = version + 1;
      }
      throw error;
    }
    onCommit();
    for (const [i, data] of changes.entries()) await this.#apply(version + i + 1, data);
  }

  async append(
    stream: string,
    records: readonly NewRecord[],
    expectedVersion?: number,
  ): Promise<void> {
    const writes = [{ stream, records, expectedVersion }];
    try {
      await this.#bounded(this.#ports.journal.append(writes));
    } catch (cause) {
      const [smaller] = withoutContexts(writes, cause) ?? [];
      if (smaller) return this.append(stream, smaller.records, expectedVersion);
      // The arguments are valid, so this is one of the journal's size limits.
      if (!(cause instanceof RangeError)) throw cause;
      const message = `the journal rejected an append to '${stream}' (${cause.message}); add fewer jobs per call, and let the journal accept appends of 1 MB`;
      throw new BrokerError('BROKER_TOO_LARGE', message, { cause });
    }
  }

  /** Reads with a timeout for each page. */
  async *read(stream: string, after: number | undefined): AsyncIterable<readonly JournalRecord[]> {
    const pages = this.#ports.journal.read({ stream, after })[Symbol.asyncIterator]();
    try {
      for (;;) {
        const page = await this.#bounded(pages.next());
        if (page.done) return;
        yield page.value;
      }
    } finally {
      // Not awaited: after a timeout it would wait for the read that hangs. That error is reported.
      pages.return?.().catch(() => {});
    }
  }

  /** Removes the records that no replay needs. Returns `undefined` if too few have accumulated. */
  trim(): Promise<unknown> | undefined {
    const { version, counters, copies } = this.backlog;
    const needed = Math.min(copies.first(1)[0]?.rank ?? version, version - KEPT_RECORDS);
    const calls = [
      ...this.#retain(this.stream, needed),
      ...this.#retain(this.inbox, counters.admitted - KEPT_RECORDS),
    ];
    return calls.length > 0 ? Promise.all(calls) : undefined;
  }

  invalidate(): void {
    this.#isValid = false;
  }

  async close(): Promise<void> {
    try {
      if (this.#isUsed) await this.#area.clear();
    } finally {
      this.#area.release();
    }
  }

  #retain(stream: string, fromVersion: number): Promise<number>[] {
    if (fromVersion < (this.#trimmed.get(stream) ?? 0) + KEPT_RECORDS) return [];
    this.#trimmed.set(stream, fromVersion);
    return [this.#bounded(this.#ports.journal.retain(stream, { fromVersion }))];
  }

  async #replay(record: JournalRecord): Promise<void> {
    const changes = readChanges(record);
    this.#uncertain.find(({ id }) => id === record.id)?.onCommit();
    await this.#apply(record.version, changes);
  }

  async #apply(version: number, changes: Changes): Promise<void> {
    if (version >= this.#uncertainVersion) this.#uncertain.length = 0;
    this.#isValid = false;
    this.backlog.apply(version, changes, this.now());
    await this.backlog.flush();
    this.#isValid = true;
  }

  #bounded<T>(call: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = this.#ports.clock.setTimer(this.#timeoutMs, () => {
        const message = `the journal did not answer a call for '${this.stream}' within ${this.#timeoutMs} ms; a write may still take effect, so retry it with a deduplicationId`;
        reject(new BrokerError('BROKER_TIMEOUT', message));
      });
      call.then(resolve, reject).finally(() => timer.cancel());
    });
  }
}
