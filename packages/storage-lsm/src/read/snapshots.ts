/**
 * Snapshots: the handle given to callers, and the registry of open snapshots. A handle is readable
 * until it is released or the store closes.
 */
import { type Bounds, type Entry, type Snapshot, StorageError } from '@ds/storage';

export interface SnapshotSource {
  /** @throws {StorageError} `STORAGE_CLOSED` if the store is closed */
  check(): void;
  get(key: Uint8Array): Uint8Array | undefined;
  /** `check` throws if the store is closed or the snapshot has been released. */
  range(bounds: Bounds, check: () => void): Iterable<Entry>;
  onRelease(): void;
}

export function snapshotHandle(source: SnapshotSource): Snapshot {
  let isReleased = false;
  const check = (): void => {
    source.check();
    if (isReleased) throw new StorageError('STORAGE_CLOSED', 'the snapshot has been released');
  };
  const release = (): void => {
    if (isReleased) return;
    isReleased = true;
    source.onRelease();
  };
  return {
    get: (key) => {
      check();
      return source.get(key);
    },
    range: (bounds = {}) => {
      check();
      return source.range(bounds, check);
    },
    release,
    [Symbol.dispose]: release,
  };
}

/** An open snapshot. Compactions must keep every entry that is visible at its sequence. */
export interface HeldSnapshot {
  readonly sequence: number;
}

export class Snapshots {
  /** In creation order, and therefore ascending by sequence. */
  readonly #held: HeldSnapshot[] = [];

  get count(): number {
    return this.#held.length;
  }

  /** Sequence of the newest open snapshot; 0 if there is none. */
  get newestSequence(): number {
    return this.#held.at(-1)?.sequence ?? 0;
  }

  take(sequence: number): HeldSnapshot {
    const snapshot = { sequence };
    this.#held.push(snapshot);
    return snapshot;
  }

  release(snapshot: HeldSnapshot): void {
    this.#held.splice(this.#held.indexOf(snapshot), 1);
  }

  sequences(): number[] {
    return this.#held.map(({ sequence }) => sequence);
  }
}
