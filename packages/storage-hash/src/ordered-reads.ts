/**
 * Snapshots and range reads. Each uses an immutable version of the sorted tree that maps keys to
 * the locations of their values, and keeps those data files from being deleted until it ends.
 */
import {
  type Bounds,
  checkKey,
  type Entry,
  type EntryRange,
  type Limits,
  type Snapshot,
  StorageError,
} from '@ds/storage';
import {
  checkBounds,
  copyOf,
  lookUp,
  type TreeNode,
  walk,
  type Yielder,
  YieldingIterator,
} from '@ds/storage/internal';
import type { Location } from './key-table.ts';
import type { ValueReader } from './value-reader.ts';

/** The store at one point in time. */
export interface View {
  readonly root: TreeNode<Location>;
  /** Idempotent. */
  release(): void;
}

export interface ViewSource {
  readonly limits: Limits;
  readonly values: ValueReader;
  readonly yielder: Yielder;
  /** @throws {StorageError} `STORAGE_CLOSED` */
  check(): void;
  open(): View;
}

/** Each iteration opens its own view. */
export function rangeOf(source: ViewSource, bounds: Bounds): EntryRange {
  source.check();
  checkBounds(bounds);
  const start = (): Iterator<Entry> => {
    source.check();
    return entriesOf(source.open(), bounds, source);
  };
  return {
    [Symbol.iterator]: start,
    [Symbol.asyncIterator]: () => new YieldingIterator(start(), source.yielder),
  };
}

/**
 * Iterates over a view, and releases the view at the end. It is not a generator, because a
 * generator's `finally` does not run if the caller closes it before its first step.
 */
function entriesOf(view: View, bounds: Bounds, source: ViewSource): IterableIterator<Entry> {
  const locations = walk(view.root, bounds);
  let left = bounds.limit ?? Number.POSITIVE_INFINITY;
  const end = (): IteratorResult<Entry> => {
    locations.return();
    view.release();
    return { done: true, value: undefined };
  };
  return {
    next() {
      try {
        source.check();
        const step = locations.next();
        if (step.done) return end();
        const { key, value: location } = step.value;
        const entry = { key: copyOf(key, 0, key.length), value: source.values.read(location) };
        left -= 1;
        if (left === 0) end();
        return { done: false, value: entry };
      } catch (error) {
        end();
        throw error;
      }
    },
    return: end,
    [Symbol.iterator]() {
      return this;
    },
  };
}

export function snapshotOf(source: ViewSource, onRelease: () => void): Snapshot {
  let view: View | undefined = source.open();
  const held = (): View => {
    source.check();
    if (view === undefined) throw new StorageError('STORAGE_CLOSED', 'the snapshot was released');
    return view;
  };
  const release = (): void => {
    if (view === undefined) return;
    view.release();
    view = undefined;
    onRelease();
  };
  // The snapshot's own pin covers its ranges, which end when it is released.
  const open = (): View => ({ root: held().root, release: () => {} });
  return {
    get(key) {
      const { root } = held();
      checkKey(key, source.limits);
      const location = lookUp(root, key);
      return location && source.values.read(location);
    },
    range: (bounds = {}) => rangeOf({ ...source, check: held, open }, bounds),
    release,
    [Symbol.dispose]: release,
  };
}
