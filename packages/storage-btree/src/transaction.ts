/** The B+tree's transaction. It adds counts and positions to the transaction of all engines. */
import type { Bounds, Entry } from '@ds/storage';
import { EngineTransaction, type Overlay } from '@ds/storage/internal';
import type { View } from './read/view.ts';
import { type BtreeReader, ViewReader, type ViewSource } from './read/view-reader.ts';

/**
 * A serializable read-write transaction. It reads its own writes, and commits them as one batch.
 */
export class Transaction extends EngineTransaction<BtreeReader> implements BtreeReader {
  has(key: Uint8Array): boolean {
    return this.reader.has(key);
  }

  getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    return this.reader.getMany(keys);
  }

  /** See {@link BtreeReader.countRange}. It also scans the transaction's own writes. */
  countRange(bounds: Bounds = {}): number {
    return this.reader.countRange(bounds);
  }

  rank(key: Uint8Array): number {
    return this.reader.rank(key);
  }

  at(position: number): Entry | undefined {
    return this.reader.at(position);
  }
}

/** Reads a transaction's writes as further memtables of the store's views, so that it can count. */
export function countingOverlay(store: ViewSource, overlay: () => Overlay): BtreeReader {
  let cached: { readonly below: View; readonly own: Overlay; readonly view: View } | undefined;
  const above = (below: View): View => {
    const own = overlay();
    if (cached?.below !== below || cached.own !== own) {
      const memtables = [...own.memtables, ...below.memtables];
      cached = { below, own, view: { ...below, memtables, sequence: Number.MAX_SAFE_INTEGER } };
    }
    return cached.view;
  };
  return new ViewReader({
    ...store,
    view: () => above(store.view()),
    countableView: () => above(store.countableView()),
    open: () => ({
      view: { ...above(store.view()), sequence: overlay().sequence },
      release: store.open().release,
    }),
  });
}
