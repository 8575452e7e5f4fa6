/**
 * The buckets of one name and period on one node: those of its own keys, and copies of other nodes'.
 *
 * Several nodes may have a count for one key, and the highest need not be the latest, because refunds
 * lower it. So each count of a long period has a *version*: the epoch in which its owner changed it, and
 * a Lamport clock, which orders the changes within that epoch. A later version replaces an earlier one.
 *
 * After a move, a node that was a key's owner or successor still has its copy, which no longer gets
 * changes. If a refund then empties the count, and the owner forgets the key, the next pull would bring the
 * refunded usage back. So a count is *kept*, with its version, until all its copies have refilled.
 *
 * The counts of short periods have no version, and are sent only when their key moves. Of two, the
 * higher one stays, which at worst denies some calls for the rest of a minute.
 */
import type { Clock } from '@ds/clock';
import { grown } from '@ds/internal';
import type { Counts } from '../counts.ts';
import { NO_SLOT } from '../key-table.ts';
import type { CountCopy } from './handover-messages.ts';

/** A crash may forget the counts of periods up to this, which are not worth a message every second. */
export const MAX_UNCOPIED_MS = 60_000;

export class CountTable {
  readonly name: string;
  readonly windowMs: number;
  readonly counts: Counts;
  /** Whether each key's successor keeps a copy. */
  readonly isCopied: boolean;
  readonly #clock: Clock;
  #epochs = new Float64Array(0);
  #serials = new Float64Array(0);
  /** 1 where this node made the latest change. */
  #isOwn = new Uint8Array(0);
  #keptUntilMs = new Float64Array(0);
  #lastSerial = 0;

  constructor(name: string, windowMs: number, counts: Counts, isCopied: boolean, clock: Clock) {
    this.name = name;
    this.windowMs = windowMs;
    this.counts = counts;
    this.isCopied = isCopied;
    this.#clock = clock;
    if (isCopied) counts.slots.isKept = (slot) => this.#isKept(slot);
  }

  /** Gives a key a new version, because this node has granted tokens as its owner in `epoch`. */
  granted(key: string, epoch: number): CountCopy | undefined {
    const slot = this.counts.slots.find(key);
    this.#setVersion(slot, epoch, this.#lastSerial + 1, true);
    return this.copyAt(slot);
  }

  /**
   * Likewise for a returned lease, unless a later owner has changed the count since. The count is copied
   * even without a new version, because a penalty may have created it after the lease was granted.
   */
  returned(key: string): CountCopy | undefined {
    const slot = this.counts.slots.find(key);
    return this.#isOwn[slot] === 1 ? this.granted(key, this.#epochs[slot]!) : this.copyAt(slot);
  }

  /** Undefined for a free slot. */
  copyAt(slot: number): CountCopy | undefined {
    const key = this.counts.slots.keyAt(slot);
    if (key === undefined) return undefined;
    const { used, pace } = this.counts.bucketAt(slot);
    const [epoch = 0, serial = 0] = [this.#epochs[slot], this.#serials[slot]];
    const keepMs = this.#keep(slot, (used / pace) * this.windowMs);
    return [this.name, this.windowMs, key, used, pace, epoch, serial, keepMs];
  }

  /** Takes over another node's count, unless this node has a later one. */
  merge([, , key, used, pace, epoch, serial, keepMs]: CountCopy): void {
    const { counts } = this;
    this.#lastSerial = Math.max(this.#lastSerial, serial);

    const known = counts.slots.find(key);
    const usedHere = known === NO_SLOT ? 0 : counts.bucketAt(known).used;
    const isLater = this.isCopied
      ? (epoch - (this.#epochs[known] ?? 0) || serial - (this.#serials[known] ?? 0)) > 0
      : used > usedHere;
    // The slot of an unused bucket may still have the version of an earlier key.
    if ((usedHere > 0 || this.#isKept(known)) && !isLater) return;

    const slot = counts.setBucket(key, { used, pace });
    if (this.isCopied) this.#setVersion(slot, epoch, serial, false);
    this.#keep(slot, keepMs);
  }

  #isKept(slot: number): boolean {
    return this.#clock.monotonic() < (this.#keptUntilMs[slot] ?? Number.NEGATIVE_INFINITY);
  }

  /** Keeps a count for at least `forMs`, and returns for how long it is kept. */
  #keep(slot: number, forMs: number): number {
    if (!this.isCopied) return forMs;
    this.#makeRoom(slot);
    const nowMs = this.#clock.monotonic();
    const keepMs = Math.max(forMs, this.#keptUntilMs[slot]! - nowMs);
    this.#keptUntilMs[slot] = nowMs + keepMs;
    return keepMs;
  }

  #setVersion(slot: number, epoch: number, serial: number, isOwn: boolean): void {
    this.#makeRoom(slot);
    this.#epochs[slot] = epoch;
    this.#serials[slot] = serial;
    this.#isOwn[slot] = isOwn ? 1 : 0;
    this.#lastSerial = Math.max(this.#lastSerial, serial);
  }

  #makeRoom(slot: number): void {
    if (slot < this.#epochs.length) return;
    this.#epochs = grown(this.#epochs, 2 * slot);
    this.#serials = grown(this.#serials, 2 * slot);
    this.#isOwn = grown(this.#isOwn, 2 * slot);
    this.#keptUntilMs = grown(this.#keptUntilMs, 2 * slot);
  }
}
