/**
 * Keeps what arrived before the events that it follows on, until those arrive.
 *
 * Each waits for one event by name, and is asked for again when that replica's events grow. How
 * much is kept is bounded: if more arrives too early, it is dropped, and the next exchange of
 * versions asks for it again.
 */
import { CrdtError } from '../errors.ts';
import type { EventId } from './update.ts';

/** What waits, and the sequence that it waits for, of the replica under which it is kept. */
type Waiting<Early> = readonly [early: Early, sequence: number];

/** What each costs besides its bytes. */
const COST = 64;

export class PendingUpdates<Early> {
  readonly #waiting: Map<number, Waiting<Early>[]> = new Map();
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

  /** Keeps `early` until `missing` is known. */
  add(early: Early, { replica, sequence }: EventId): void {
    const bytes = COST + this.#bytesOf(early);
    if (this.#bytes + bytes > this.#maxBytes) {
      throw new CrdtError(
        'CRDT_LIMIT',
        `over ${this.#maxBytes} bytes are pending: call updateSince`,
      );
    }
    const list = this.#waiting.get(replica) ?? [];
    this.#waiting.set(replica, list);
    // The least is last, where it is taken; mostly they come in descending order of urgency.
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

  /** Takes what waits for one of the first `known` events of `replica`. */
  take(replica: number, known: number): Early | undefined {
    const list = this.#waiting.get(replica) ?? [];
    const [early, sequence = known] = list.at(-1) ?? [];
    if (early === undefined || sequence >= known) return undefined;
    list.pop();
    if (list.length === 0) this.#waiting.delete(replica);
    this.#bytes -= COST + this.#bytesOf(early);
    this.#size -= 1;
    return early;
  }
}
