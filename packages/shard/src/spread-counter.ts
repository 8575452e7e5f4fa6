/**
 * A counter whose value is the sum of several keys, so that its increments spread over shards and
 * rarely conflict. It is also known as a sharded counter.
 *
 * Part N is the key `counter-N/NAME`: the number comes first, so that neither a range boundary nor
 * a partition key has to keep the parts together. Its value is the JSON array `[count, parts]`.
 *
 * Invariant: part 0 records the largest number of parts that any writer uses, before that writer
 * adds to another part. Readers therefore find every part, whatever their own setting.
 */
import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  integer,
  MONOTONIC_CLOCK,
  name,
  object,
  signal,
} from '@ds/internal';
import { type Kv, KvError, textKv, update } from '@ds/kv';

/** Options of {@link SpreadCounter}. */
export interface SpreadCounterOptions {
  /**
   * Over how many keys this process spreads its increments, from 1 to 1,024. Processes may use
   * different numbers, and you can raise the number at any time.
   *
   * @default 16
   */
  readonly parts?: number | undefined;
  /** Times the backoff after a conflict. @default systemClock */
  readonly clock?: Clock | undefined;
  /** Chooses the part to add to. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** Options of {@link SpreadCounter.get}. */
export interface CounterCallOptions {
  /** Rejects the call with `signal.reason`. */
  readonly signal?: AbortSignal | undefined;
}

type Part = readonly [count: number, parts: number];

const MAX_PARTS = 1_024;
const FIELDS: Fields<SpreadCounterOptions> = {
  parts: integer(1, MAX_PARTS),
  clock: MONOTONIC_CLOCK,
  random: callable,
};
const AMOUNT = integer(-Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);

/**
 * A counter that many writers can increment without a hot key. It sums the keys `counter-N/NAME`,
 * each a JSON array `[count, parts]`, which hashing or the balancer spreads over the shards.
 *
 * @example
 * ```ts
 * const likes = new SpreadCounter(kv, 'likes/17');
 * await likes.add();
 * await likes.get(); // 1
 * ```
 */
export class SpreadCounter {
  readonly #kv: Kv<string, string>;
  readonly #name: string;
  readonly #parts: number;
  readonly #retry: { readonly clock: Clock; readonly random: () => number };
  #isRegistered = false;
  /** The write in flight, and the sum of the increments that wait for it. */
  #writing: Promise<unknown> = Promise.resolve();
  #next: { amount: number; readonly written: Promise<void> } | undefined;

  /** @param kv a store with conditional writes */
  constructor(kv: Kv, counter: string, options: SpreadCounterOptions = {}) {
    argument('SpreadCounter: the store', kv, object<Kv>('a Kv', 'get', 'put'));
    this.#name = argument('SpreadCounter: the name', counter, name);
    const given = checkOptions('SpreadCounter', options, FIELDS);
    const { parts = 16, clock = systemClock, random = Math.random } = given;
    if (!kv.guarantees.conditions) {
      const message = 'a counter needs conditional writes; use a counter of @ds/crdt with merge';
      throw new KvError('KV_UNSUPPORTED', message);
    }
    this.#kv = textKv(kv);
    this.#parts = parts;
    this.#retry = { clock, random };
  }

  /**
   * Adds an integer. Concurrent calls share one write.
   * @throws {KvError} `KV_UNCERTAIN` if it was added either once or not at all
   */
  async add(amount = 1): Promise<void> {
    argument('add: the amount', amount, AMOUNT);
    if (this.#next === undefined) {
      const written = this.#writing.then(() => {
        const sum = this.#next!.amount;
        this.#next = undefined;
        return this.#write(sum);
      });
      this.#next = { amount: 0, written };
      // Each caller receives the failure of its own write.
      this.#writing = Promise.allSettled([written]);
    }
    this.#next.amount = exactSum(this.#next.amount, amount);
    return this.#next.written;
  }

  /**
   * The sum of all parts. It includes every earlier `add`, and some of the concurrent ones. It is
   * not a snapshot, so do not base a limit such as stock on it.
   */
  async get(options: CounterCallOptions = {}): Promise<number> {
    const given = checkOptions('get', options, { signal });
    const read = async (part: number): Promise<Part> => {
      const key = this.#keyOf(part);
      return decodePart(key, (await this.#kv.get(key, given))?.value);
    };
    const [first, parts] = await read(0);
    const others = Array.from({ length: parts - 1 }, (_, index) => read(index + 1));
    return (await Promise.all(others)).reduce((sum, [count]) => exactSum(sum, count), first);
  }

  async #write(amount: number): Promise<void> {
    const part = this.#isRegistered ? Math.floor(this.#retry.random() * this.#parts) : 0;
    const key = this.#keyOf(part);
    const change = (text: string | undefined): string => {
      const [count, parts] = decodePart(key, text);
      return JSON.stringify([exactSum(count, amount), Math.max(parts, this.#parts)]);
    };
    await update(this.#kv, key, change, this.#retry);
    this.#isRegistered = true;
  }

  #keyOf(part: number): string {
    return `counter-${part}/${this.#name}`;
  }
}

function decodePart(key: string, text = '[0,1]'): Part {
  const [, count, parts] = (/^\[(-?\d{1,16}),(\d{1,4})\]$/.exec(text) ?? []).map(Number);
  if (count !== undefined && parts && parts <= MAX_PARTS) return [count, parts];
  const message = `the key '${key}' does not hold part of a counter; choose another name`;
  throw new KvError('KV_INVALID_VALUE', message);
}

function exactSum(a: number, b: number): number {
  if (Number.isSafeInteger(a + b)) return a + b;
  throw new RangeError(`a counter must stay a safe integer, got ${a} + ${b}`);
}
