/** Writes queued engine operations in order, with one atomic, durable batch in flight. */
import { type Clock, sleep } from '@ds/clock';
import { isResourceExhausted, type KeyValueStore, type Operation } from '@ds/storage';
import { publish } from '../diagnostics.ts';

const RETRY_MS = 500;

export interface GroupCommitOptions {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  /** Adds the last operations of a group. */
  readonly onSeal: () => void;
  readonly onDurable: () => void;
  /** Called once; nothing is written afterwards. */
  readonly onFailure: (cause: unknown) => void;
}

export class GroupCommit {
  /** The number of the open group, and of the last durable one. */
  open = 1;
  durable = 0;
  readonly #options: GroupCommitOptions;
  readonly #closing = new AbortController();
  #operations: Operation[] = [];
  #isRequested = false;
  #draining: Promise<void> | undefined;

  constructor(options: GroupCommitOptions) {
    this.#options = options;
  }

  add(operation: Operation): void {
    this.#operations.push(operation);
  }

  /** Requests that the open group be written. */
  schedule(): void {
    this.#isRequested = true;
    this.#draining ??= this.#drain();
  }

  /** Waits for the requested groups, but no longer for disk space. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#draining;
  }

  async #drain(): Promise<void> {
    const { onSeal, onDurable, onFailure } = this.#options;
    try {
      while (this.#isRequested) {
        // Lets the other callers of this turn join the group.
        await undefined;
        onSeal();
        const operations = this.#operations;
        this.#operations = [];
        this.#isRequested = false;
        this.open += 1;
        await this.#write(operations);
        this.durable += 1;
        onDurable();
      }
      this.#draining = undefined;
    } catch (cause) {
      onFailure(cause);
    }
  }

  /** Retries while the disk is full, because other replicas may already hold the entries. */
  async #write(operations: Operation[]): Promise<void> {
    const { store, clock } = this.#options;
    const { signal } = this.#closing;
    for (;;) {
      try {
        return await store.write(operations, { durable: true });
      } catch (error) {
        if (!isResourceExhausted(error) || signal.aborted) throw error;
        publish('error', { error });
        await sleep(clock, RETRY_MS, signal);
      }
    }
  }
}
