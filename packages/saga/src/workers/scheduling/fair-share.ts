/**
 * Shares the slots of a worker between its definitions, so that the backlog of one does not keep the
 * sagas of another waiting.
 *
 * The index lists due sagas by time, and does not know their definitions. So a worker whose slots are
 * all taken keeps a queue of ids for each definition. It learns them when it turns a saga away, and
 * by reading ahead in the index. A freed slot goes to the definition that has the fewest running
 * sagas, and of those to the one that was served longest ago.
 *
 * The queues are only hints. A saga that they lack is still found by the scan (due-scanner.ts).
 */
import { type Clock, sleep } from '@ds/clock';
import { NO_LONGER_NEEDED } from '../../store/constants.ts';
import type { Entry } from '../../store/run-index.ts';

export interface FairShareOptions {
  readonly clock: Clock;
  readonly isFull: () => boolean;
  /** The due sagas that are not running, oldest first. */
  readonly scan: () => AsyncIterable<Entry>;
  /** The name of a saga's definition; undefined if the saga is gone. */
  readonly nameOf: (id: string) => Promise<string | undefined>;
  readonly onError: (error: unknown) => void;
}

interface Share {
  readonly name: string;
  running: number;
  /** The number of the turn in which it last got a slot. */
  servedAt: number;
  /** Oldest first. */
  readonly waiting: Set<string>;
}

/** Bounds the memory of one definition's queue to about ten megabytes. */
const MAX_WAITING = 100_000;
const READS_PER_STEP = 100;
/** Reading ahead begins once the slots have stayed full for this long. */
const MIN_REST_MS = 250;
/** The rest between two passes over the index, as a multiple of the duration of one. */
const REST_FACTOR = 4;

export class FairShare {
  readonly #options: FairShareOptions;
  readonly #shares = new Map<string, Share>();
  readonly #closing = new AbortController();
  #turn = 0;
  #hasUnseen = false;
  #reading: Promise<void> | undefined;

  constructor(options: FairShareOptions) {
    this.#options = options;
  }

  /** A saga has got a slot. */
  admitted(name: string, id: string): void {
    const share = this.#shareOf(name);
    share.running += 1;
    share.servedAt = ++this.#turn;
    share.waiting.delete(id);
    this.#readIfFull();
  }

  released(name: string): void {
    this.#shareOf(name).running -= 1;
  }

  /** A saga is due, and has no slot. */
  waits(name: string, id: string): void {
    const { waiting } = this.#shareOf(name);
    if (waiting.size < MAX_WAITING) waiting.add(id);
    else this.readAhead();
  }

  /** Whether a definition other than this one has a better claim to one of its slots. */
  exceedsShare(name: string): boolean {
    const { running } = this.#shareOf(name);
    const neediest = this.#neediest();
    return neediest !== undefined && neediest.name !== name && neediest.running < running;
  }

  /** The saga that is to get a free slot. Undefined if the order of the index is fair. */
  next(): { readonly name: string; readonly id: string } | undefined {
    const share = this.#neediest();
    if (share === undefined) return undefined;
    const competes = (other: Share): boolean => other.running > 0 || other.waiting.size > 0;
    const isAlone = ![...this.#shares.values()].some((other) => other !== share && competes(other));
    if (isAlone && share.servedAt === this.#turn) return undefined;
    const [id] = share.waiting;
    share.waiting.delete(id!);
    return { name: share.name, id: id! };
  }

  /** The index may have due sagas that the queues lack. */
  readAhead(): void {
    this.#hasUnseen = true;
    this.#readIfFull();
  }

  async close(): Promise<void> {
    this.#closing.abort(NO_LONGER_NEEDED);
    await this.#reading;
  }

  #neediest(): Share | undefined {
    let best: Share | undefined;
    for (const share of this.#shares.values()) {
      if (share.waiting.size === 0) continue;
      if (!best || (share.running - best.running || share.servedAt - best.servedAt) < 0) {
        best = share;
      }
    }
    return best;
  }

  #readIfFull(): void {
    const shouldRead = this.#hasUnseen && this.#options.isFull() && !this.#closing.signal.aborted;
    if (shouldRead) this.#reading ??= this.#read();
  }

  async #read(): Promise<void> {
    const { clock, isFull, onError } = this.#options;
    const { signal } = this.#closing;
    try {
      for (let restMs = MIN_REST_MS; this.#hasUnseen; ) {
        await sleep(clock, restMs, signal);
        if (!isFull()) break;
        this.#hasUnseen = false;
        const startMs = clock.monotonic();
        await this.#pass(signal);
        restMs = Math.max(MIN_REST_MS, Math.ceil(REST_FACTOR * (clock.monotonic() - startMs)));
      }
    } catch (error) {
      if (!signal.aborted) onError(error);
    }
    this.#reading = undefined;
  }

  async #pass(signal: AbortSignal): Promise<void> {
    const { clock, scan, nameOf } = this.#options;
    let ids: string[] = [];
    const classify = async (): Promise<void> => {
      const names = await Promise.all(ids.map(nameOf));
      for (const [at, name] of names.entries()) if (name !== undefined) this.waits(name, ids[at]!);
      ids = [];
      await sleep(clock, 0, signal);
    };
    let seen = 0;
    for await (const { id } of scan()) {
      if (![...this.#shares.values()].some(({ waiting }) => waiting.has(id))) ids.push(id);
      if (++seen % READS_PER_STEP === 0) await classify();
    }
    await classify();
  }

  #shareOf(name: string): Share {
    let share = this.#shares.get(name);
    if (share === undefined) {
      share = { name, running: 0, servedAt: 0, waiting: new Set() };
      this.#shares.set(name, share);
    }
    return share;
  }
}
