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
 */
import type { DocumentSchema } from '../../document/options.ts';
import type { DraftOf } from '../../document/schema.ts';
import type { HostedRoom } from '../hosted-room.ts';
import type { JournalLog } from './journal-log.ts';
import { StaleRoom } from './stream-cursor.ts';

export class JournalChange<S extends DocumentSchema> {
  readonly #schema: S;
  readonly #edit: (draft: DraftOf<S>) => unknown;
  /** For each run whose append has an unknown outcome: the count that its replica would reach. */
  readonly #inDoubt: Map<number, number> = new Map();
  /** Whether the callback changed anything. */
  hasChanged = false;

  constructor(schema: S, edit: (draft: DraftOf<S>) => unknown) {
    this.#schema = schema;
    this.#edit = edit;
  }

  /** Returns false if the room went stale. The caller must then load it, and call this again. */
  async runIn(room: HostedRoom, log: JournalLog): Promise<boolean> {
    try {
      while (!this.#isIn(log)) {
        if (!(await this.#run(room, log))) return true;
      }
      this.hasChanged = true;
      room.pruneIfDue();
      return true;
    } catch (error) {
      room.discardView();
      if (error instanceof StaleRoom) return false;
      throw error;
    }
  }

  #isIn(log: JournalLog): boolean {
    return [...this.#inDoubt].some(([replica, count]) => log.durableOf(replica) >= count);
  }

  /** Returns false if the callback changed nothing. */
  async #run(room: HostedRoom, log: JournalLog): Promise<boolean> {
    const { changes } = log;
    const view = room.view(this.#schema);
    const { replica, edits: before } = view;
    const update = view.change(this.#edit);
    if (update.length > 0) room.prepareFor(update);
    const { edits: after } = view;
    await room.flush();
    if (update.length === 0) return false;
    this.#inDoubt.set(replica, after);
    // The second condition also fails if a client has taken the replica's id.
    await log.appendChange(
      update,
      () => log.changes === changes && log.durableOf(replica) === before,
    );
    if (this.#isIn(log)) return true;
    // The stream has moved on without the update, so it can never land and its ids are free again.
    // A new replica id for each rerun would stay in every version vector permanently.
    this.#inDoubt.delete(replica);
    room.discardView(replica);
    return true;
  }
}
