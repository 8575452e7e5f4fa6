/** Follows a queue's two streams, to learn of other processes' records without polling. */
import { sleep } from '@ds/clock';
import type { JournalRecord } from '@ds/journal';
import { codeOf } from '../session.ts';
import type { Admission } from './inbox-admission.ts';
import type { QueueLog, QueuePorts } from './log.ts';
import type { InboxJobs } from './records.ts';

const RETRY_MS = 100;

export interface FollowerHost {
  /**
   * Called when the log or the inbox has a record that this process has not applied yet. `jobs` is
   * the number of new jobs in the inbox, or 0 for the log.
   */
  onRecord(jobs: number): void;
  /** Called when following has failed. The loop then reads the streams itself. */
  onFailure(error: unknown): void;
  /** Resolves when the loop has stopped. */
  idle(): Promise<void> | undefined;
}

/** An estimate: the loop validates the records when it admits them. */
function countJobs(page: readonly JournalRecord[]): number {
  return page.reduce((sum, { data }) => sum + ((data as InboxJobs | null)?.jobs?.length ?? 0), 0);
}

export class Follower {
  /** The latest versions that have been seen, and not yet read by the loop. */
  logHead = 0;
  inboxHead = 0;
  readonly #log: QueueLog;
  readonly #admission: Admission;
  readonly #ports: QueuePorts;
  readonly #host: FollowerHost;
  #following: AbortController | undefined;

  constructor(log: QueueLog, admission: Admission, ports: QueuePorts, host: FollowerHost) {
    this.#log = log;
    this.#admission = admission;
    this.#ports = ports;
    this.#host = host;
  }

  get isFollowing(): boolean {
    return this.#following !== undefined;
  }

  start(): void {
    if (this.#following) return;
    this.#following = new AbortController();
    void this.#follow(this.#log.stream, this.#following.signal);
    void this.#follow(this.#log.inbox, this.#following.signal);
  }

  stop(): void {
    this.#following?.abort();
    this.#following = undefined;
  }

  async #follow(stream: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      let failure: unknown;
      try {
        if (await this.#watch(stream, signal)) continue;
      } catch (error) {
        if (codeOf(error) !== 'JOURNAL_REMOVED') failure = error;
      }
      if (signal.aborted) return;
      this.#host.onFailure(failure);
      // Rejects only when following stops.
      await sleep(this.#ports.clock, RETRY_MS, signal).catch(() => {});
    }
  }

  /** Returns true to restart behind this process's own appends. */
  async #watch(stream: string, signal: AbortSignal): Promise<boolean> {
    const log = this.#log;
    const isLog = stream === log.stream;
    const known = (): number => (isLog ? log.backlog.version : this.#admission.cursor);
    const options = { stream, after: known(), follow: true, signal };
    for await (const page of this.#ports.journal.read(options)) {
      const last = page.at(-1);
      if (!last) continue;
      const isOwn = last.id?.startsWith(log.instance);
      if (isLog) this.logHead = last.version;
      else this.inboxHead = last.version;
      if (last.version > known()) this.#host.onRecord(isLog ? 0 : countJobs(page));
      if (!isLog || !isOwn) continue;
      // This record is our own. Pause reading while the dispatcher is busy, so as not to read back
      // each of its commits. It still learns of other processes' records, because its appends
      // conflict with them.
      await this.#host.idle();
      if (log.backlog.version > last.version) return true;
    }
    return false;
  }
}
