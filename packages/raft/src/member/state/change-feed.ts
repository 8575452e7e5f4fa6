/**
 * Tells a member's subscribers what each entry has changed, once the entry's batch has been written.
 *
 * A *reset* says that the whole state has been replaced. A subscriber reads the state when it gets one,
 * so a reset is delivered only between batches, when the state is the one that later changes build on.
 */
import { invokeSafely } from '@ds/internal';
import type { Unsubscribe } from '@ds/transport';
import { Listeners } from '@ds/transport/internal';

/** An object's patches as one JSON text, or a store's keys and values in turn. */
export type EncodedChanges = readonly Uint8Array[];

export interface EntryChanges {
  readonly index: number;
  /** Undefined for a reset. */
  readonly changes: EncodedChanges | undefined;
}

interface AppliedState {
  readonly appliedIndex: number;
  readonly isRestoring: boolean;
}

export class ChangeFeed {
  readonly #state: AppliedState;
  readonly #listeners = new Listeners<[EntryChanges]>();
  #unpublished: EntryChanges[] = [];
  #publishedIndex = 0;
  /** Whether a batch has run, and has not been written yet. */
  #isMidBatch = false;
  /** Starts the subscribers whose first reset waits for the end of a batch or a restore. */
  readonly #waitingStarts: (() => void)[] = [];

  constructor(state: AppliedState) {
    this.#state = state;
  }

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  listen(listener: (changes: EntryChanges) => void): Unsubscribe {
    return this.#listeners.add(listener);
  }

  /** As `listen`, but the listener first gets a reset. */
  listenFromReset(listener: (changes: EntryChanges) => void): Unsubscribe {
    let stop: Unsubscribe | undefined;
    let isStopped = false;
    const start = (): void => {
      if (isStopped) return;
      stop = this.listen(listener);
      invokeSafely('@ds/raft: a subscriber', listener, this.#reset());
    };
    void Promise.resolve().then(() => {
      if (this.#isMidBatch || this.#state.isRestoring) this.#waitingStarts.push(start);
      else start();
    });
    return () => {
      isStopped = true;
      stop?.();
    };
  }

  /** Keeps the changes of an entry until `publish`. */
  add(index: number, changes: EntryChanges['changes']): void {
    this.#unpublished.push({ index, changes });
  }

  /** A snapshot at `index` is about to replace the state. */
  stateWillBeReplaced(index: number): void {
    this.#unpublished = this.hasListeners ? [{ index, changes: undefined }] : [];
  }

  batchHasRun(): void {
    this.#isMidBatch = true;
  }

  /** Call it when a batch has been written, or a snapshot restored. */
  publish(): void {
    const { appliedIndex } = this.#state;
    // A repair may go back to an earlier entry. Its reset waits, so that no command is published twice.
    if (this.#unpublished.length > 0 && appliedIndex >= this.#publishedIndex) {
      const all = this.#unpublished;
      this.#unpublished = [];
      this.#publishedIndex = appliedIndex;
      // The state that a listener reads on a reset has the later changes too.
      const hasReset = all.some(({ changes }) => changes === undefined);
      for (const each of hasReset ? [this.#reset()] : all) this.#listeners.emit(each);
    }

    this.#isMidBatch = false;
    while (this.#waitingStarts.length > 0) this.#waitingStarts.shift()!();
  }

  #reset(): EntryChanges {
    return { index: this.#state.appliedIndex, changes: undefined };
  }
}
