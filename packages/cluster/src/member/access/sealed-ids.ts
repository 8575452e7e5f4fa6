/**
 * Hides the ids of Raft sessions and leases from a client with a named token.
 *
 * Those ids derive from log indexes, so one client could guess another's, and end its locks or suppress its
 * writes. Members therefore encrypt each id that they hand out, and decrypt each that they receive,
 * under a key of the token that its clients never see. A guessed or stolen id decrypts to a random
 * number, which names one of 10,000 live sessions with a probability of 2e-11. Every member has the
 * key, so this needs no replicated table of owners, and survives failover.
 *
 * The cipher is a four-round Feistel network over 50 bits, with HMAC-SHA-256 as its round function
 * (Luby and Rackoff, 1988). It is repeated until the result is a valid id, which is called cycle
 * walking. Cost: about eight HMACs per id, and a map lookup when it is used again.
 */
import { createHmac } from 'node:crypto';

const HALF = 2 ** 25;
/** The largest number that the client protocol of Raft carries. An invalid id decrypts to it. */
const MAX_ID = 2 ** 49;
const MAX_CACHED = 4_096;

export class SealedIds {
  readonly #key: string;
  readonly #unsealed = new Map<string, number>();

  constructor(key: string) {
    this.#key = key;
  }

  /** An id and its result are both from 1 to `MAX_ID`. */
  seal(scope: string, id: number): number {
    return this.#walk(scope, id, [0, 1, 2, 3]);
  }

  unseal(scope: string, sealed: number): number {
    if (sealed < 1 || sealed > MAX_ID) return MAX_ID;
    const name = `${scope} ${sealed}`;
    let id = this.#unsealed.get(name);
    if (id === undefined) {
      if (this.#unsealed.size >= MAX_CACHED) this.#unsealed.clear();
      id = this.#walk(scope, sealed, [3, 2, 1, 0]);
      this.#unsealed.set(name, id);
    }
    return id;
  }

  #walk(scope: string, id: number, rounds: readonly number[]): number {
    if (id < 1 || id > MAX_ID) throw new RangeError(`an id must be from 1 to 2^49, got ${id}`);
    let block = this.#permute(scope, id, rounds);
    while (block < 1 || block > MAX_ID) block = this.#permute(scope, block, rounds);
    return block;
  }

  /** The final swap of the halves makes the reverse order of rounds the inverse. */
  #permute(scope: string, block: number, rounds: readonly number[]): number {
    let [left, right] = [Math.floor(block / HALF), block % HALF];
    for (const round of rounds) {
      const mac = createHmac('sha256', this.#key).update(`${round} ${right} ${scope}`).digest();
      [left, right] = [right, left ^ (mac.readUInt32BE(0) % HALF)];
    }
    return right * HALF + left;
  }
}
