/**
 * The way of every write into an engine, and the queue of the few that cannot be applied yet.
 *
 * A write is normally applied before its call returns, so `put(key, get(key) + 1)` is atomic. Only a
 * full disk or a bulk load makes a write wait. Reads cannot see it meanwhile, because it may yet be
 * rejected. A caller who reads during that wait gets an outdated value, and a write that it computes
 * from that value would undo the waiting one. Three rules prevent that:
 *
 * 1. A write is rejected if it follows a read that may have missed a waiting write. We cannot know
 *    which reads a write depends on, so every read of the store counts.
 * 2. A transaction waits before its function runs, so its reads miss nothing.
 * 3. A deletion does not wait behind puts that lack space. They are rejected, and it is applied, so
 *    that a full disk refuses growth and not the cure. Only its promise waits, because deletions
 *    would otherwise use up the space in which the engine reclaims theirs.
 *
 * Invariants: writes are applied in call order; the queue is empty unless there is an obstacle.
 * Cost: one comparison for a write that need not wait.
 */
import { bindContext, offAbort, onAbort } from '@ds/internal';
import { StorageError } from '../errors.ts';
import type { Batch, WriteOptions } from '../key-value-store.ts';
import { isDeletion } from './deletion.ts';
import { FifoQueue } from './fifo-queue.ts';
import type { StoreState } from './store-state.ts';

/** What a write can lack. */
export type Shortage = 'STORAGE_FULL' | 'STORAGE_TOO_MANY_FILES';

/** The engine behind a {@link WriteQueue}. */
export interface WriteTarget {
  /**
   * Applies a batch, and returns the promise for its caller. Returns `undefined` if the batch has
   * changed nothing and must wait for `makeRoom`. The engine has then released its space reserve.
   * @param hasWaited whether room has just been made for this batch
   * @throws {StorageError} if the batch is rejected
   */
  tryApply(batch: Batch, options: ApplyOptions, hasWaited: boolean): Promise<void> | undefined;
  /** Reclaims space for `batch`. If there is none for puts, it rejects with the error for them. */
  makeRoom(batch: Batch): Promise<void>;
  /** What `makeRoom` is short of. @default 'STORAGE_FULL' */
  shortage?(): Shortage;
}

/** The validated options of a write. */
export type ApplyOptions = Pick<WriteOptions, 'durable' | 'blockingSync'> | undefined;

interface WaitingWrite {
  /** A `sync` is an empty batch. A `transaction` has yet to run its function. */
  kind: 'put' | 'deletion' | 'sync' | 'transaction';
  /** Returns the batch in the write's turn, or throws its rejection. */
  prepare: () => Batch;
  readonly options: ApplyOptions;
  resolve(outcome: Promise<void>): void;
  reject(error: unknown): void;
}

interface WaitingLoad {
  readonly kind: 'load';
  run(): Promise<number>;
  resolve(outcome: Promise<number>): void;
  reject(error: unknown): void;
}

/** What the queue waits for. */
interface Obstacle {
  /** It is `overtaken` if room is being made for a write that no longer waits. */
  kind: 'room' | 'overtaken' | 'load';
  /** Resolves when the writes behind it have had their turn. */
  readonly passed: Promise<void>;
}

const AWAITED = {
  STORAGE_FULL: 'disk space',
  STORAGE_TOO_MANY_FILES: 'file descriptors',
  STORAGE_BUSY: 'a bulk load',
} as const;

export class WriteQueue {
  readonly #state: StoreState;
  readonly #target: WriteTarget;
  readonly #waiting = new FifoQueue<WaitingWrite | WaitingLoad>();
  #obstacle: Obstacle | undefined;
  /** Whether a read may miss a change that has been requested. */
  #hidesChanges = false;

  constructor(state: StoreState, target: WriteTarget) {
    this.#state = state;
    this.#target = target;
  }

  /** The number of waiting writes. */
  get length(): number {
    return this.#waiting.length;
  }

  /** Applies a valid batch, now if possible. Rejects and never throws. */
  write(batch: Batch, options: ApplyOptions): Promise<void> {
    if (this.#obstacle !== undefined) return this.#writeBehindObstacle(batch, options);
    try {
      const applied = this.#target.tryApply(batch, options, false);
      if (applied !== undefined) return applied;

      const inReserve = isDeletion(batch) && this.#target.tryApply(batch, options, false);
      if (inReserve) {
        this.#makeRoom(batch, 'overtaken');
        return this.#afterObstacle(inReserve);
      }
    } catch (error) {
      return Promise.reject(error);
    }

    const outcome = this.#enqueue(kindOf(batch), () => batch, options);
    this.#makeRoom(batch);
    return outcome;
  }

  /**
   * Calls `prepare` once all earlier writes are visible, and writes the batch that it returns.
   * @throws what `prepare` throws, if it need not wait
   */
  writeInTurn(prepare: () => Batch, options: ApplyOptions): Promise<void> {
    if (this.#obstacle === undefined) return this.write(prepare(), options);
    return this.#enqueue('transaction', bindContext(prepare), options);
  }

  /** Runs a bulk load in its turn. Later writes wait for its end. `signal` cancels the wait. */
  load(load: () => Promise<number>, signal: AbortSignal): Promise<number> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const abort = (): void => reject(signal.reason);
      onAbort(signal, abort);
      this.#hide();
      this.#waiting.push({
        kind: 'load',
        run: bindContext(() => {
          offAbort(signal, abort);
          // After an abort the caller has its answer already.
          return signal.aborted ? Promise.resolve(0) : load();
        }),
        resolve,
        reject: (error) => {
          offAbort(signal, abort);
          reject(error);
        },
      });
      if (this.#obstacle === undefined) this.#resume();
    });
  }

  /** Rejects all that waits, because the store has failed. */
  reject(error: StorageError): void {
    for (const waiting of this.#waiting.takeAll()) waiting.reject(error);
  }

  /** Resolves once no write waits and no room is being made, unless that is so now. Never rejects. */
  idle(): Promise<void> | undefined {
    if (this.#obstacle === undefined && this.#waiting.length === 0) return undefined;
    return Promise.resolve(this.#obstacle?.passed).then(() => this.idle());
  }

  #writeBehindObstacle(batch: Batch, options: ApplyOptions): Promise<void> {
    const kind = kindOf(batch);
    const { wasRead } = this.#state;
    const overtakes = kind === 'deletion' && this.#mayOvertake();
    if (overtakes) this.#rejectPuts();

    if (kind !== 'sync' && wasRead && this.#hidesChanges) {
      // It is rejected only in its turn, so that a caller who retries in a loop does not spin.
      const error = this.#outdatedReadError();
      const refuse = (): Batch => {
        throw error;
      };
      return this.#enqueue(kind, refuse, options);
    }

    try {
      const applied = overtakes ? this.#target.tryApply(batch, options, false) : undefined;
      if (applied !== undefined) return this.#afterObstacle(applied);
      return this.#enqueue(kind, () => batch, options);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async #afterObstacle(applied: Promise<void>): Promise<void> {
    await Promise.all([applied, this.#obstacle?.passed]);
  }

  /** Whether nothing waits that a full disk must not refuse. */
  #mayOvertake(): boolean {
    if (this.#obstacle?.kind === 'load') return false;
    for (let index = 0; index < this.#waiting.length; index += 1) {
      const { kind } = this.#waiting.at(index)!;
      if (kind === 'deletion' || kind === 'load') return false;
    }
    return true;
  }

  /** Empties the queue for a deletion. A transaction that only deletes is applied instead. */
  #rejectPuts(): void {
    this.#obstacle!.kind = 'overtaken';
    this.#hidesChanges = false;
    if (this.#waiting.length === 0) return;

    const code = this.#shortage();
    const message = `this write waited for ${AWAITED[code]}, and gave way to a later deletion, so nothing was written; write again`;
    const refusal = new StorageError(code, message, { path: this.#state.directory });
    // `#mayOvertake` has found no load among them.
    for (const write of this.#waiting.takeAll() as WaitingWrite[]) {
      if (!this.#tryTurn(write, false, refusal)) write.reject(refusal);
      // The caller's reads have missed this one.
      if (write.kind === 'deletion') this.#hidesChanges = true;
    }
  }

  #enqueue(kind: WaitingWrite['kind'], prepare: () => Batch, given: ApplyOptions): Promise<void> {
    if (kind !== 'sync') this.#hide();
    // The caller may reuse its options, and a write that has waited has no latency to save.
    const options = { durable: given?.durable === true };
    return new Promise((resolve, reject) => {
      this.#waiting.push({ kind, prepare, options, resolve, reject });
    });
  }

  /** From now on, reads may miss a change. The earlier ones have missed none. */
  #hide(): void {
    if (!this.#hidesChanges) this.#state.wasRead = false;
    this.#hidesChanges = true;
  }

  #makeRoom(batch: Batch, kind: 'room' | 'overtaken' = 'room'): void {
    const onEnd = (refusal?: unknown): void => {
      // After a deletion the outcome is out of date, so the writes that wait now try afresh.
      if (obstacle.kind === 'overtaken') this.#resume();
      else this.#resume(true, refusal);
    };
    const passed = this.#target.makeRoom(batch).then(() => onEnd(), onEnd);
    const obstacle: Obstacle = { kind, passed };
    this.#obstacle = obstacle;
  }

  /**
   * Gives the waiting writes their turns, up to the next obstacle.
   * @param hasWaited whether room has just been made for the first
   * @param refusal the error for puts, if there is no room for them
   */
  #resume(hasWaited = false, refusal?: unknown): void {
    this.#obstacle = undefined;
    for (let isFirst = true; this.#waiting.length > 0; isFirst = false) {
      const next = this.#waiting.at(0)!;
      if (next.kind === 'load') {
        this.#waiting.shift();
        this.#startLoad(next);
        return;
      }
      if (!this.#tryTurn(next, hasWaited && isFirst, refusal)) {
        this.#makeRoom(next.prepare());
        return;
      }
      this.#waiting.shift();
    }
    this.#hidesChanges = false;
  }

  #startLoad(load: WaitingLoad): void {
    // It starts later, because its source may write, and must then find this obstacle.
    const loaded = Promise.resolve().then(load.run);
    const onEnd = (): void => {
      this.#resume();
      // Only now, so that the caller's next write no longer finds the obstacle.
      load.resolve(loaded);
    };
    this.#obstacle = { kind: 'load', passed: loaded.then(onEnd, onEnd) };
  }

  /** Applies or rejects a write. Returns `false` if it must wait for room instead. */
  #tryTurn(write: WaitingWrite, hasWaited: boolean, refusal: unknown): boolean {
    try {
      const batch = write.prepare();
      // A transaction's function runs only once, even if its batch must wait again.
      write.prepare = () => batch;
      write.kind = kindOf(batch);
      if (refusal !== undefined && write.kind === 'put') throw refusal;

      const applied = this.#target.tryApply(batch, write.options, hasWaited);
      if (applied === undefined) return false;
      write.resolve(applied);
    } catch (error) {
      write.reject(error);
    }
    return true;
  }

  #shortage(): Shortage {
    return this.#target.shortage?.() ?? 'STORAGE_FULL';
  }

  #outdatedReadError(): StorageError {
    const code = this.#obstacle?.kind === 'load' ? 'STORAGE_BUSY' : this.#shortage();
    const message =
      `the store was read while writes waited for ${AWAITED[code]}, so this write may rest on ` +
      'outdated values, and nothing was written; read and write again, or use transact, which waits';
    return new StorageError(code, message, { path: this.#state.directory });
  }
}

function kindOf(batch: Batch): 'put' | 'deletion' | 'sync' {
  if (batch.length === 0) return 'sync';
  return isDeletion(batch) ? 'deletion' : 'put';
}
