/**
 * The joins of one connection that wait for `access`, by room. A `recheck` makes their results stale,
 * and starts one more join for each member.
 *
 * Only a room's newest join calls `access` again, and the stale ones wait for it. If each did, then
 * rechecks would slow down `access`, more results would go stale, and no join would ever finish.
 *
 * Cost: at most one call of `access` per join, and one per recheck of that room.
 */

/** What a join knows of the other events in its room. */
export interface PendingJoin {
  /** Rises with each `recheck` or `delete`. A result that was requested before is stale. */
  rechecks(): number;
  /** The completion of the newest join, unless this one is the newest. */
  successor(): Promise<void> | undefined;
}

interface RoomJoins {
  started: number;
  running: number;
  rechecks: number;
  newest: Promise<void> | undefined;
}

export class PendingJoins {
  readonly #rooms: Map<string, RoomJoins> = new Map();

  /** Makes the pending results for a room, or for all rooms, stale. */
  invalidate(room: string | undefined): void {
    for (const joins of room === undefined ? this.#rooms.values() : [this.#rooms.get(room)]) {
      if (joins !== undefined) joins.rechecks += 1;
    }
  }

  async run(room: string, decide: (join: PendingJoin) => Promise<void>): Promise<void> {
    const joins = this.#rooms.getOrInsertComputed(room, () => ({
      started: 0,
      running: 0,
      rechecks: 0,
      newest: undefined,
    }));
    joins.running += 1;
    joins.started += 1;
    const number = joins.started;
    const done = decide({
      rechecks: () => joins.rechecks,
      successor: () => (number === joins.started ? undefined : joins.newest),
    });
    // `access` may have called `recheck` synchronously, which has started a newer join.
    if (number === joins.started) joins.newest = done;
    try {
      await done;
    } finally {
      joins.running -= 1;
      if (joins.running === 0) this.#rooms.delete(room);
    }
  }
}
