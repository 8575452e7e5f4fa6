/**
 * Decides who may write: batches as they come, or a single transaction or load, for which all
 * others wait.
 *
 * If nobody ended a transaction, the others would wait for ever. So when nothing has happened in it
 * for a while, the waiting writers are refused with an error that says why.
 *
 * Invariants: turns are given in the order in which they were asked for; a writer keeps its turn
 * until it ends it. Cost: O(1), nothing while nobody has it.
 */
import { offAbort, onAbort } from '@ds/internal';
import { type FileSystem, StorageError } from '@ds/storage';
import { WaitingLine } from '@ds/storage/engine';

/** How long a transaction may do nothing while others wait for it. */
const PATIENCE_MS = 30_000;

interface Waiting {
  begin(): void;
  reject(error: unknown): void;
  /** Whether it still gets its turn when the store closes, so that no write is lost. */
  readonly isBatch: boolean;
}

/** Whoever writes alone. */
export interface Writer {
  /** Ends the turn: the store closes. */
  cancel(): void;
  /** Grows with everything that happens in it; absent for writers that surely end by themselves. */
  uses?(): number;
}

export class WriterTurns {
  readonly #clock: FileSystem['clock'];
  readonly #waiting = new WaitingLine<Waiting>();
  #writer: Writer | undefined;
  #timer: { cancel(): void } | undefined;

  /** Without a clock it waits for ever. */
  constructor(clock: FileSystem['clock']) {
    this.#clock = clock;
  }

  /** Whether somebody has the turn, or is waiting for it. */
  get isTaken(): boolean {
    return this.#writer !== undefined;
  }

  /** Resolves when it is the caller's turn, with the function that ends the turn. */
  async take(writer: Writer, signal?: AbortSignal): Promise<() => void> {
    signal?.throwIfAborted();
    await new Promise<void>((resolve, reject) => {
      const abort = (): void => {
        this.#keep((other) => other !== waiting);
        reject(signal?.reason);
      };
      const waiting: Waiting = {
        begin: () => {
          offAbort(signal, abort);
          this.#writer = writer;
          resolve();
        },
        reject: (error) => {
          offAbort(signal, abort);
          reject(error);
        },
        isBatch: false,
      };
      onAbort(signal, abort);
      this.#waiting.push(waiting);
      this.#next();
    });
    return () => {
      if (this.#writer !== writer) return;
      this.#writer = undefined;
      this.#next();
    };
  }

  /** Calls `write` when it is its turn, and settles as `write` does. */
  batch(write: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ begin: () => resolve(write()), reject, isBatch: true });
      this.#next();
    });
  }

  /** After a failure: rejects all who wait. */
  reject(error: StorageError): void {
    for (const { reject } of this.#waiting.takeAll()) reject(error);
  }

  /** Ends the turn under way; batches that wait are written, all others are rejected. */
  close(error: StorageError): void {
    const others = this.#keep(({ isBatch }) => isBatch);
    for (const { reject } of others) reject(error);
    this.#writer?.cancel();
  }

  /** @returns those that are kept no longer */
  #keep(isKept: (waiting: Waiting) => boolean): Waiting[] {
    const all = this.#waiting.takeAll();
    for (const waiting of all) if (isKept(waiting)) this.#waiting.push(waiting);
    return all.filter((waiting) => !isKept(waiting));
  }

  #next(): void {
    while (this.#writer === undefined && this.#waiting.length > 0) this.#waiting.shift()!.begin();
    // No timer while nobody waits: it would keep an idle process alive.
    if (this.#waiting.length === 0) this.#timer?.cancel();
    if (this.#waiting.length === 0) this.#timer = undefined;
    else if (this.#timer === undefined) this.#watch(this.#writer);
  }

  #watch(writer: Writer | undefined): void {
    const uses = writer?.uses?.();
    this.#timer = this.#clock?.setTimer(PATIENCE_MS, () => {
      this.#timer = undefined;
      const isForgotten =
        uses !== undefined && this.#writer === writer && writer?.uses?.() === uses;
      if (isForgotten) this.reject(busy());
      else if (this.#waiting.length > 0) this.#watch(this.#writer);
    });
  }
}

function busy(): StorageError {
  const message =
    `a transaction is open in which nothing has happened for ${PATIENCE_MS / 1_000} s: ` +
    'commit it or roll it back, and write what belongs to it through it';
  return new StorageError('STORAGE_BUSY', message);
}
