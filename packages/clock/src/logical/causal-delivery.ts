/**
 * Causal delivery: buffers each message until all its causal dependencies have been delivered,
 * regardless of network reordering and duplication.
 *
 * Each message carries a vector. The sender's entry is the message's sequence number, and the other
 * entries are the messages that the sender had delivered. A buffered message is indexed by one
 * missing dependency, and is re-examined when that one is delivered.
 *
 * Invariant: each message is delivered at most once, after everything in its vector. Memory: at
 * most `maxHeld` messages, and `maxHeldPerSender` per sender. Cost for n senders: O(n) per missing
 * dependency, of which a message has at most n.
 *
 * Source: K. Birman, A. Schiper, P. Stephenson, "Lightweight Causal and Atomic Group Multicast",
 * 1991.
 */
import { assertArgument, checkNames } from '@ds/internal';
import { MAX_REPLICAS } from '../replica-id.ts';
import type { DotRange } from './version-vector.ts';
import { checkVector, VersionVector } from './version-vector.ts';

/** `held` means buffered. `full` and `invalid` mean rejected; after `full`, resend the message. */
export type Receipt = 'delivered' | 'held' | 'duplicate' | 'full' | 'invalid';

/** Options of {@link CausalDelivery}. */
export interface CausalDeliveryOptions<M> {
  /**
   * Called for each message in causal order. If it throws, `receive` rethrows. The message still
   * counts as delivered, and its dependents are delivered along with the next message.
   */
  readonly deliver: (message: M, sender: string, vector: VersionVector) => void;
  /** The messages delivered before a restart. @default none */
  readonly delivered?: VersionVector;
  /** Maximum number of buffered messages. Beyond it, `receive` returns `'full'`. @default 10,000 */
  readonly maxHeld?: number;
  /** Maximum number of buffered messages per sender. @default a tenth of `maxHeld` */
  readonly maxHeldPerSender?: number;
}

interface Held<M> {
  readonly sender: string;
  readonly number: number;
  readonly vector: VersionVector;
  readonly message: M;
}

/**
 * Buffers each message until its causal dependencies have been delivered, and delivers it once. In
 * a message's vector, the sender's entry is the message's sequence number, and the other entries
 * are the messages that the sender had delivered.
 *
 * @example
 * ```ts
 * const inbox = new CausalDelivery<string>({ deliver: (text) => console.log(text) });
 * inbox.receive('a', VersionVector.from([['a', 2]]), 'second'); // 'held'
 * inbox.receive('a', VersionVector.from([['a', 1]]), 'first'); // delivers both
 * ```
 */
export class CausalDelivery<M> {
  readonly #deliver: CausalDeliveryOptions<M>['deliver'];
  readonly #delivered: VersionVector;
  readonly #maxHeld: number;
  readonly #maxHeldPerSender: number;
  // Buffered messages by the dot of a missing dependency, and their sequence numbers by sender.
  readonly #waiting = new Map<string, Held<M>[]>();
  readonly #held = new Map<string, Set<number>>();
  #heldCount = 0;
  readonly #ready: Held<M>[] = [];
  #isDelivering = false;

  constructor(options: CausalDeliveryOptions<M>) {
    checkNames('CausalDelivery', options, 'deliver delivered maxHeld maxHeldPerSender');
    const { deliver, delivered = new VersionVector(), maxHeld = 10_000 } = options;
    assertArgument(typeof deliver === 'function', 'deliver must be a function');
    checkLimit(maxHeld);
    const { maxHeldPerSender = Math.ceil(maxHeld / 10) } = options;
    checkLimit(maxHeldPerSender);
    this.#deliver = deliver;
    this.#delivered = checkVector(delivered).clone();
    this.#maxHeld = maxHeld;
    this.#maxHeldPerSender = maxHeldPerSender;
  }

  /** Number of buffered messages. */
  get held(): number {
    return this.#heldCount;
  }

  /** A copy of the delivered vector, to persist or to attach to the next message. */
  get delivered(): VersionVector {
    return this.#delivered.clone();
  }

  /**
   * Delivers or buffers a message, then delivers all messages that it unblocks. Messages that
   * `deliver` passes to `receive` are delivered after that call of `deliver` returns.
   * @param vector retained without copying, so the caller must not modify it afterwards
   */
  receive(sender: string, vector: VersionVector, message: M): Receipt {
    const number = checkVector(vector).get(sender);
    if (number === 0) return 'invalid';
    const numbers = this.#held.get(sender);
    if (this.#delivered.covers(sender, number) || numbers?.has(number)) return 'duplicate';
    // Check the replica limit now, so that delivering a buffered message cannot fail on it later.
    const isKnown = numbers || this.#delivered.get(sender);
    if (!isKnown && this.#delivered.size + this.#held.size >= MAX_REPLICAS) return 'full';
    const arrived = { sender, number, vector, message };
    const missing = this.#missing(arrived);
    if (missing === undefined) {
      this.#accept(arrived);
      this.#deliverReady();
      return 'delivered';
    }
    if (this.#heldCount >= this.#maxHeld) return 'full';
    if ((numbers?.size ?? 0) >= this.#maxHeldPerSender) return 'full';
    if (numbers) numbers.add(number);
    else this.#held.set(sender, new Set([number]));
    this.#heldCount += 1;
    this.#waitFor(missing, arrived);
    return 'held';
  }

  /** Returns the dependencies that are neither delivered nor buffered, to request from peers. */
  missing(): DotRange[] {
    const known = new VersionVector();
    for (const waiting of this.#waiting.values()) {
      for (const { vector } of waiting) known.merge(vector);
    }
    return known.since(this.#delivered).flatMap((range) => this.#withoutHeld(range));
  }

  #accept(message: Held<M>): void {
    this.#delivered.advance(message.sender, message.number);
    this.#ready.push(message);
  }

  #deliverReady(): void {
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    let done = 0;
    try {
      for (let next = this.#ready[done]; next; next = this.#ready[done]) {
        done += 1;
        this.#release(next);
        this.#deliver(next.message, next.sender, next.vector);
      }
    } finally {
      this.#ready.splice(0, done);
      this.#isDelivering = false;
    }
  }

  /** Re-examines the messages that were waiting for this one. */
  #release({ sender, number }: Held<M>): void {
    const dot = dotKey(sender, number);
    const waiting = this.#waiting.get(dot) ?? [];
    this.#waiting.delete(dot);
    for (const held of waiting) {
      const missing = this.#missing(held);
      if (missing === undefined) {
        this.#held.get(held.sender)?.delete(held.number);
        this.#heldCount -= 1;
        this.#accept(held);
      } else this.#waitFor(missing, held);
    }
  }

  #waitFor(dot: string, held: Held<M>): void {
    const waiting = this.#waiting.get(dot);
    if (waiting) waiting.push(held);
    else this.#waiting.set(dot, [held]);
  }

  /** Returns the key of one undelivered dependency of the message, if any. */
  #missing({ sender, vector }: Held<M>): string | undefined {
    for (const [id, counter] of vector) {
      const needed = id === sender ? counter - 1 : counter;
      if (!this.#delivered.covers(id, needed)) return dotKey(id, needed);
    }
    return undefined;
  }

  /** Removes the buffered messages from a range. */
  #withoutHeld({ id, from, to }: DotRange): DotRange[] {
    const numbers = [...(this.#held.get(id) ?? []), to + 1].sort((a, b) => a - b);
    const parts: DotRange[] = [];
    let start = from;
    for (const number of numbers) {
      if (number > start) parts.push({ id, from: start, to: number - 1 });
      start = number + 1;
    }
    return parts;
  }
}

function checkLimit(limit: number): void {
  if (!(Number.isFinite(limit) && limit > 0)) {
    throw new RangeError('maxHeld must be finite and > 0');
  }
}

function dotKey(id: string, counter: number): string {
  return `${counter} ${id}`;
}
