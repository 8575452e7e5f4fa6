/**
 * A file-based lock that is released when its owner dies, for hosts such as Node that lack portable
 * OS locks. It needs only files and a liveness check for owners.
 *
 * ## The medium
 *
 * The state is a number, the *floor*, and one *record* per *generation* 1, 2, 3, .... A record
 * names an owner. It is created atomically, with its full content, and only if its name is free
 * (write a temporary file, then `rename`). The floor is replaced atomically by `rename`. A record
 * is *held* if its owner may still be alive and has not released it.
 *
 * ## The protocol
 *
 * To acquire:
 * 1. Let `n` be the greater of the floor and the highest generation listed; initially 0.
 * 2. If record `n` is held, the lock is taken: fail.
 * 3. Create record `n + 1`. If it exists, another contender was faster: restart.
 * 4. Read the floor again. If it is above `n`, this contender acted on stale state: remove record
 *    `n + 1` and restart.
 * 5. The lock is acquired with generation `g = n + 1`. Set the floor to `g`, and only then remove
 *    the records below `g`.
 *
 * To release: mark record `g` as released, in place. The next owner removes it.
 *
 * ## Proof of mutual exclusion
 *
 * "Not held" is permanent: a dead owner stays dead and a released record stays released. The floor
 * never decreases while the host runs: only an owner writes it, with its own generation, which is
 * above the floor that it has just read. A dead or former owner writes nothing.
 *
 * (a) *While the floor is at most `n`, no record above `n` is removed.* Step 5 removes only records
 * below the floor; step 4 removes `n + 1` only if the floor is above `n`.
 *
 * (b) *When a contender passes step 4 with `g = n + 1`, its record is the first with that number,
 * and no higher record exists.* The floor is at most `n`, so by (a) no record from `g` up has ever
 * been removed: an earlier `g` would still exist, and the creation would have failed. Suppose that
 * a record `h > g` exists. Its creator listed `h - 1` (its floor was below `g`) and found it not
 * held. That record exists too, and so on down to `g`, which was found not held; but its owner is
 * alive and has just passed step 4. (Alternatively, a record in that chain predates a power loss
 * that rolled back the floor. Then it was unchanged while this contender listed, so `n` would not
 * be below it.)
 *
 * (c) *No contender passes step 4 while another owner holds the lock.* Let `g` be held and `g'`
 * pass. If `g' > g`: the first record above `g` was created by a contender with `n = g`, which
 * therefore saw record `g`. That record exists until the floor is above `g`, which requires a
 * winner above `g`; and it is held, so that contender failed at step 2. If `g' = g`: by (b) both
 * would be the first. If `g' < g`: by (b) no record above `g'` exists, but record `g` does, or else
 * the floor is above it and step 4 stops `g'`.
 *
 * The protocol does not assume atomic directory listings. A listing that misses concurrent changes
 * gives a contender stale state, which steps 3 and 4 detect. A listing need only find unchanging
 * records: those above a floor that a power loss rolled back. If a listed record is gone when read,
 * it was removed, so the floor has risen and step 4 detects it; if an operator removed it, the lock
 * is free.
 *
 * Progress: a contender restarts only because another made progress, so some contender acquires.
 *
 * The test explores interleavings of these steps, including crashes, and finds a violation in each
 * variant that omits one.
 */

/** The files of one lock. `Owner` is what a record holds. */
export interface LockMedium<Owner> {
  /** 0 when there is none. */
  readFloor(): number;
  writeFloor(generation: number): void;
  /** In any order; may miss those that come or go during the call. */
  listGenerations(): number[];
  readRecord(generation: number): Owner | undefined;
  /**
   * Atomically creates this contender's record; returns `false` if the generation already exists.
   */
  createRecord(generation: number): boolean;
  /** Does nothing if the record does not exist. */
  removeRecord(generation: number): void;
  /** Whether the owner may be alive and has not released the lock. */
  isHeld(owner: Owner): boolean;
}

export type LockOutcome<Owner> =
  | { readonly acquired: true; readonly generation: number }
  /** `owner` is undefined if every attempt lost to another contender. */
  | { readonly acquired: false; readonly generation: number; readonly owner: Owner | undefined };

/**
 * Each failed attempt means that another contender made progress. After this many, the lock is
 * reported as taken.
 */
const MAX_ATTEMPTS = 100;

/**
 * The protocol as a generator that yields before each access to the medium, so that tests can
 * interleave contenders.
 */
export function* acquireSteps<Owner>(
  medium: LockMedium<Owner>,
): Generator<void, LockOutcome<Owner>, void> {
  let highest = 0;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
    // Steps 1 and 2: find the latest owner.
    yield;
    const floor = medium.readFloor();
    yield;
    highest = Math.max(floor, ...medium.listGenerations());
    yield;
    const owner = highest > 0 ? medium.readRecord(highest) : undefined;
    if (owner !== undefined && medium.isHeld(owner)) {
      return { acquired: false, generation: highest, owner };
    }

    // Step 3: only one contender can create the next record.
    const generation = highest + 1;
    yield;
    if (!medium.createRecord(generation)) continue;

    // Step 4: the name may have been free only because a later owner had removed its record.
    yield;
    if (medium.readFloor() > highest) {
      yield;
      medium.removeRecord(generation);
      continue;
    }

    // Step 5: the floor rises first, so that step 4 of a slow contender notices the removals.
    yield;
    medium.writeFloor(generation);
    yield* clearBelow(medium, generation);
    return { acquired: true, generation };
  }
  return { acquired: false, generation: highest, owner: undefined };
}

/** Runs the protocol to completion. */
export function acquire<Owner>(medium: LockMedium<Owner>): LockOutcome<Owner> {
  const steps = acquireSteps(medium);
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

function* clearBelow<Owner>(medium: LockMedium<Owner>, generation: number): Generator<void> {
  yield;
  for (const lower of medium.listGenerations()) {
    if (lower >= generation) continue;
    yield;
    medium.removeRecord(lower);
  }
}
