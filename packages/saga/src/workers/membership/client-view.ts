/**
 * What a *client*, a process without definitions, knows of the workers.
 *
 * The rule: a client has no stream, no timer and no live read. When a call depends on the workers, the
 * client reads what they have written since its last call. So an idle client sends nothing.
 *
 * A client learns of a crash from the heartbeats and takeovers of the other workers. If all have crashed,
 * no record shows that time has passed. So when a worker seems *overdue* by the client's clock, the client
 * appends a record, and judges by the time that the journal gives it. That decides only where new sagas
 * go, and what an operator may do. The steps of an overdue worker may still be running.
 */
import type { Clock } from '@ds/clock';
import { waitUnless } from '@ds/internal';
import type { Journal, JournalRecord } from '@ds/journal';
import { isRemoved } from '../../store/journal-errors.ts';
import { lastRecord } from '../../store/newest-record.ts';
import { SharedRead } from '../../store/shared-read.ts';
import { CLIENTS, WORKERS } from '../../store/stream-names.ts';
import { parseRecord, WorkerLiveness } from './worker-liveness.ts';

export interface ClientViewOptions<Tx> {
  readonly journal: Journal<Tx>;
  readonly clock: Clock;
  readonly leaseMs: number;
  /** Returns a name that begins with the position. */
  readonly nameAt: (position: number) => string;
}

/** The workers, as of the record at `position`. */
interface View {
  readonly members: WorkerLiveness;
  position?: number;
}

/** The stream of the clients is trimmed whenever it has grown by this many records. */
const TRIM_INTERVAL = 16;

export class ClientView<Tx> {
  readonly #options: ClientViewOptions<Tx>;
  readonly #closing: AbortSignal;
  readonly #reads = new SharedRead();
  #view: View;
  /** The time of this client's last record, by the journal and by the monotonic clock. */
  #stamped = { journalMs: 0, localMs: 0 };

  constructor(options: ClientViewOptions<Tx>, closing: AbortSignal) {
    this.#options = options;
    this.#closing = closing;
    this.#view = this.#emptyView('');
  }

  get members(): WorkerLiveness {
    return this.#view.members;
  }

  /**
   * The ids of a client's requests begin with its name, and a saga drops a request whose id it knows.
   * So the name has the position of a record, which no other process gets even if `random` is a constant.
   */
  async open(): Promise<void> {
    this.#view = this.#emptyView(`client ${this.#options.nameAt(await this.#stamp())}`);
  }

  refresh(): Promise<void> {
    return this.#reads.join(this.#options.clock, () => waitUnless(this.#closing, this.#read()));
  }

  get graceMs(): number {
    const endMs = this.#stamped.localMs + this.members.overdueLeaseMs;
    return Math.max(0, Math.ceil(endMs - this.#options.clock.monotonic()));
  }

  async #read(): Promise<void> {
    await this.#catchUp();
    const { journalMs, localMs } = this.#stamped;
    const likelyMs = journalMs + this.#options.clock.monotonic() - localMs;
    if (!this.members.hasNewOverdueAt(likelyMs)) return;

    await this.#stamp();
    const confirmedMs = this.#stamped.journalMs;
    // A worker is overdue only if this client has read all of its heartbeats up to that time.
    await this.#catchUp();
    this.members.advanceTo(confirmedMs);
  }

  async #catchUp(): Promise<void> {
    for (let view = this.#view; ; view = this.#emptyView(view.members.self)) {
      try {
        const records = await this.#recordsAfter(view.position);
        // They are applied in one go, because live workers look dead in a partial view.
        for (const record of records) {
          // A concurrent read may have applied it.
          if (record.position <= (view.position ?? 0)) continue;
          view.members.apply(...parseRecord(record));
          view.position = record.position;
        }
        this.#view = view;
        return;
      } catch (error) {
        // Housekeeping has removed unread records, or a restore has removed some that were read.
        if (!isRemoved(error)) throw error;
      }
    }
  }

  async #recordsAfter(after: number | undefined): Promise<JournalRecord[]> {
    const records: JournalRecord[] = [];
    const unread = { category: WORKERS, after, signal: this.#closing };
    for await (const page of this.#options.journal.read(unread)) records.push(...page);
    return records;
  }

  /** Appends a record, and notes the journal's time. Resolves with the record's position. */
  async #stamp(): Promise<number> {
    const { journal, clock } = this.#options;
    const write = { stream: CLIENTS, records: [{ type: 'stamp', data: { format: 1 } }] };
    const { position, versions } = await journal.append([write], { signal: this.#closing });
    const { recordedAt } = (await lastRecord(journal, CLIENTS))!;
    this.#stamped = { journalMs: recordedAt, localMs: clock.monotonic() };
    if (versions[0]! % TRIM_INTERVAL === 0) await journal.retain(CLIENTS, { maxRecords: 1 });
    return position;
  }

  #emptyView(name: string): View {
    return { members: new WorkerLiveness(name, [], this.#options.leaseMs / 3) };
  }
}
