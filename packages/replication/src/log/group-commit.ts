/**
 * Writes queued engine operations in order, with one atomic, durable batch in flight.
 *
 * A group cannot be dropped when the disk is full, because other replicas may already hold its
 * entries. Groups of deletes and control records use the engine's reserve. So do the first few
 * rejected groups of puts, which were in flight before the leader could learn of the full disk and
 * would otherwise block the deletes behind them. Any other group waits for space.
 *
 * The shared `CommitQueue` does not fit, because a group here is never split or rejected.
 *
 * Invariant: groups become durable in order, and none is skipped.
 */
import { type Clock, sleep } from '@ds/clock';
import { DiskSpace } from '@ds/kv';
import type { KeyValueStore, Operation } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';
import { publish } from '../diagnostics.ts';

const RETRY_MS = 500;
/** Groups of puts may use the reserve until both limits are reached. */
const OVERDRAFT = { groups: 3, bytes: 16 * 1024 };

export interface GroupCommitOptions {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  /** Adds the last operations of a group. */
  readonly onSeal: () => void;
  readonly onDurable: () => void;
  /** Called after `space.isFull` or `isStalled` has changed. */
  readonly onSpace: () => void;
  /** Called once; nothing is written afterwards. */
  readonly onFailure: (cause: unknown) => void;
}

export class GroupCommit {
  /** The number of the open group, and of the last durable one. */
  open = 1;
  durable = 0;
  /** Whether a group is waiting for disk space. */
  isStalled = false;
  readonly space: DiskSpace;
  readonly #options: GroupCommitOptions;
  readonly #closing = new AbortController();
  #operations: Operation[] = [];
  /** The bytes of user data that the open group adds. */
  #growth = 0;
  /** The puts that have used the reserve since the disk last accepted growth. */
  #overdraft = { groups: 0, bytes: 0 };
  #isRequested = false;
  #draining: Promise<void> | undefined;

  constructor(options: GroupCommitOptions) {
    const { store, clock, onSpace } = options;
    this.#options = options;
    this.space = new DiskSpace({ store, clock, onChange: onSpace });
  }

  add(operation: Operation): void {
    this.#operations.push(operation);
  }

  /** Declares that the open group adds user data, and so has no claim to the reserve. */
  grow(bytes: number): void {
    this.#growth += bytes;
  }

  /** Requests that the open group be written. */
  schedule(): void {
    this.#isRequested = true;
    this.#draining ??= this.#drain();
  }

  /** Waits for the requested groups, but no longer for disk space. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.space.close();
    await this.#draining;
  }

  async #drain(): Promise<void> {
    const { onSeal, onDurable, onFailure } = this.#options;
    try {
      while (this.#isRequested) {
        // Lets the other callers of this turn join the group.
        await undefined;
        onSeal();
        const [operations, growth] = [this.#operations, this.#growth];
        this.#operations = [];
        this.#growth = 0;
        this.#isRequested = false;
        this.open += 1;
        await this.#write(operations, growth);
        this.durable += 1;
        onDurable();
      }
      this.#draining = undefined;
    } catch (cause) {
      this.space.close();
      onFailure(cause);
    }
  }

  async #write(operations: Operation[], growth: number): Promise<void> {
    const { signal } = this.#closing;
    let useReserve = growth === 0;
    for (;;) {
      try {
        await this.space.write(operations, { durable: true, useReserve });
        break;
      } catch (error) {
        if (!isResourceExhausted(error)) throw error;
        const { groups, bytes } = this.#overdraft;
        if (!useReserve && (groups < OVERDRAFT.groups || bytes < OVERDRAFT.bytes)) {
          useReserve = true;
          continue;
        }
        if (signal.aborted) throw error;
        publish('error', { error });
        this.#setStalled(true);
        await sleep(this.#options.clock, RETRY_MS, signal);
        useReserve = growth === 0;
      }
    }
    this.#setStalled(false);
    if (growth === 0) return;
    const overdraft = this.#overdraft;
    overdraft.groups = useReserve ? overdraft.groups + 1 : 0;
    overdraft.bytes = useReserve ? overdraft.bytes + growth : 0;
  }

  #setStalled(isStalled: boolean): void {
    if (isStalled === this.isStalled) return;
    this.isStalled = isStalled;
    this.#options.onSpace();
  }
}
