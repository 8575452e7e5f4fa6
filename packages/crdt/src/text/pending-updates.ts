/**
 * The causal buffer: holds updates until their dependencies arrive.
 *
 * Each entry waits for one event id, and is retried when that replica's count advances. The buffer
 * is bounded. An update that does not fit is dropped, and anti-entropy fetches it again.
 */
import { CrdtError } from '../errors.ts';
import type { ReplicaIdConflictDetector } from './replica-id-conflict.ts';
import type { EventId, Segment } from './update.ts';

/** A buffered update, and the sequence that it awaits from the replica under which it is stored. */
type Waiting<Early> = readonly [early: Early, sequence: number];

/** The fixed size charged per entry, in addition to its payload. */
const COST = 64;

export class PendingUpdates<Early> {
  #waiting: Map<number, Waiting<Early>[]> | undefined;
  readonly #maxBytes: number;
  readonly #bytesOf: (early: Early) => number;
  readonly #isSame: (a: Early, b: Early) => boolean;
  #bytes = 0;
  #size = 0;

  constructor(
    maxBytes: number,
    bytesOf: (early: Early) => number,
    isSame: (a: Early, b: Early) => boolean,
  ) {
    this.#maxBytes = maxBytes;
    this.#bytesOf = bytesOf;
    this.#isSame = isSame;
  }

  get size(): number {
    return this.#size;
  }

  /** Buffers `early` until the event `missing` arrives. */
  add(early: Early, { replica, sequence }: EventId): void {
    const bytes = COST + this.#bytesOf(early);
    if (this.#bytes + bytes > this.#maxBytes) {
      throw new CrdtError(
        'CRDT_LIMIT',
        `over ${this.#maxBytes} bytes are pending: call updateSince`,
      );
    }
    const list = this.#waiting?.get(replica) ?? [];
    (this.#waiting ??= new Map()).set(replica, list);
    // Keep the list in descending order of sequence, so that `take` pops the lowest.
    let at = list.length;
    for (; at > 0; at -= 1) {
      const [other, nth] = list[at - 1] as Waiting<Early>;
      if (nth > sequence) break;
      if (this.#isSame(other, early)) return;
    }
    list.splice(at, 0, [early, sequence]);
    this.#bytes += bytes;
    this.#size += 1;
  }

  /** Removes and returns an entry that awaits one of the first `known` events of `replica`. */
  take(replica: number, known: number): Early | undefined {
    const list = this.#waiting?.get(replica) ?? [];
    const [early, sequence = known] = list.at(-1) ?? [];
    if (early === undefined || sequence >= known) return undefined;
    list.pop();
    if (list.length === 0) this.#waiting?.delete(replica);
    this.#bytes -= COST + this.#bytesOf(early);
    this.#size -= 1;
    return early;
  }
}

/** A buffered text segment whose dependencies have not arrived. */

export interface PendingSegment {
  readonly segment: Segment;
  /** The conflict detector of the update that carried the segment. */
  readonly detector: ReplicaIdConflictDetector;
}

export function pendingSegments(maxBytes: number): PendingUpdates<PendingSegment> {
  return new PendingUpdates(
    maxBytes,
    ({ segment }) => 2 * segment.text.length,
    ({ segment: a }, { segment: b }) =>
      // Compare the content too, because two writers with one id give different edits equal ids.
      a.replica === b.replica &&
      a.sequence === b.sequence &&
      a.count === b.count &&
      a.offset === b.offset &&
      a.text === b.text &&
      a.checksum === b.checksum,
  );
}
