/**
 * `Rooms.change` on a shared journal, as an optimistic transaction.
 *
 * 1. Catch up with the stream, and run the callback on a side replica.
 * 2. Save the clients' commits that the callback has seen.
 * 3. Append the update. It enters the room only through the stream, so a discarded run leaves no
 *    trace.
 * 4. If another server's change comes first, discard the run and go back to step 1.
 *
 * The changes of all servers are therefore serializable, and a template is applied once. Clients'
 * edits cause no rerun: they merge as concurrent edits, like those that are still on their way.
 *
 * A deletion removes the evidence of whether an append has landed. The callback therefore runs again
 * only if the append is known to have failed. If that cannot be told any more, the call rejects.
 */
import { equalBytes } from '@ds/internal';
import type { DocumentSchema } from '../../document/api/options.ts';
import type { HostedRoom } from '../hosted-room.ts';
import type { RoomEdit } from '../room-views.ts';
import type { JournalLog } from './journal-log.ts';
import { NO_BYTES } from './records.ts';
import { factsOf } from './room-journal.ts';
import { StaleRoom } from './stream-cursor.ts';

export class JournalChange<S extends DocumentSchema> {
  readonly #schema: S;
  readonly #edit: RoomEdit<S>;
  readonly #mayCreate: boolean;
  /** For each run whose append has an unknown outcome: the count that its replica would reach. */
  readonly #inDoubt: Map<number, number> = new Map();
  /** The error of an append that may have landed, and the document that it was meant for. */
  #unanswered: { readonly error: unknown; readonly identity: Uint8Array } | undefined;
  /** The first error that left the outcome of a run unknown. It outlives a reload of the room. */
  #unknownOutcome: unknown;
  /** Whether a run's update is known to be durable. */
  hasChanged = false;

  constructor(schema: S, edit: RoomEdit<S>, mayCreate: boolean) {
    this.#mayCreate = mayCreate;
    this.#schema = schema;
    this.#edit = edit;
  }

  /** Whether the change may be durable although the call has failed. */
  get mayHaveChanged(): boolean {
    return this.hasChanged || this.#unanswered !== undefined;
  }

  /** What the call rejects with. A later failure of the journal may say that nothing has changed. */
  errorFor(error: unknown): unknown {
    return factsOf(error).code === 'JOURNAL_FAILED' ? (this.#unknownOutcome ?? error) : error;
  }

  /** Returns false if the room went stale. The caller must then load it, and call this again. */
  async runIn(room: HostedRoom, log: JournalLog): Promise<boolean> {
    try {
      while (!this.#isIn(log)) {
        this.#assertNotApplied(log);
        if (log.isEmpty && !this.#mayCreate) return true;
        if (!(await this.#run(room, log))) return true;
      }
      this.hasChanged = true;
      room.pruneIfDue();
      return true;
    } catch (error) {
      room.views.discardLatest();
      this.hasChanged = this.#isIn(log);
      if (error instanceof StaleRoom) return false;
      throw error;
    }
  }

  #isIn(log: JournalLog): boolean {
    if (this.hasChanged) return true;
    return [...this.#inDoubt].some(([replica, count]) => log.durableOf(replica) >= count);
  }

  /** That `log` lacks the update proves nothing if the room was deleted since the append. */
  #assertNotApplied(log: JournalLog): void {
    if (this.#unanswered === undefined) return;
    const { error, identity } = this.#unanswered;
    if (!equalBytes(identity, log.durableIdentity ?? NO_BYTES)) throw error;
    this.#unanswered = undefined;
  }

  /** Returns false if the callback changed nothing. */
  async #run(room: HostedRoom, log: JournalLog): Promise<boolean> {
    const { changes } = log;
    const view = room.views.latest(this.#schema);
    const { replica, edits: before } = view;
    const update = this.#edit(view);
    const { edits: after } = view;
    if (update.length === 0) {
      await room.flush();
      return false;
    }
    room.prepareFor(update);
    await room.views.whileTentative(async () => {
      await room.flush();
      this.#inDoubt.set(replica, after);
      await log.appendChange({
        body: update,
        // The second condition also fails if a client has taken the replica's id.
        isWanted: () => log.changes === changes && log.durableOf(replica) === before,
        answered: (outcome) => {
          this.hasChanged ||= outcome.state === 'acknowledged';
          if (outcome.state !== 'unknown') return;
          if (factsOf(outcome.error).isOutcomeUnknown) this.#unknownOutcome ??= outcome.error;
          this.#unanswered = { error: outcome.error, identity: log.durableIdentity ?? NO_BYTES };
        },
      });
      if (this.#isIn(log)) return;
      // The stream has moved on without the update, so it can never land and its ids are free again.
      // A new replica id for each rerun would stay in every version vector permanently.
      this.#inDoubt.delete(replica);
      room.views.discardLatest(replica);
    });
    return true;
  }
}
