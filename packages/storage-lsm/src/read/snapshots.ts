/**
 * The object that a snapshot's owner gets. It can be read until it is released or the store closes.
 */
import { type Bounds, type Entry, type Snapshot, StorageError } from '@ds/storage';

export interface SnapshotSource {
  /** @throws {StorageError} `STORAGE_CLOSED` once reading is over. */
  check(): void;
  get(key: Uint8Array): Uint8Array | undefined;
  /** `check` throws as above, and when the snapshot has been released. */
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

/** The sequences of the snapshots that are held, ascending. Merges have to keep what they see. */
export interface HeldSnapshot {
  readonly sequence: number;
}

export class Snapshots {
  /** Taken in order, so ascending. */
  readonly #held: HeldSnapshot[] = [];

  get count(): number {
    return this.#held.length;
  }

  /** The highest sequence held, 0 for none. */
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
