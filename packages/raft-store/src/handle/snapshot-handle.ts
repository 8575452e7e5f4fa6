/** The handle of `store.snapshot()`: it validates arguments, and decodes keys and values. */
import { argument, checkOptions, type Fields, integer, signal, word } from '@ds/internal';
import { type Entry, type Input, type Kv, scan } from '@ds/kv';
import type { StoreSnapshot, StoreSnapshotOptions, WaitOptions } from './api.ts';
import type { SnapshotAccess } from './open-handle.ts';

export const SNAPSHOT: Fields<StoreSnapshotOptions> = {
  lifetimeMs: integer(1, 86_400_000),
  signal,
};
export const DEFAULT_LIFETIME_MS: number = 10 * 60_000;

/** @param kv the snapshot's `kv`, in the handle's encoding */
export function snapshotHandle(
  snapshot: SnapshotAccess,
  kv: Kv<unknown, Input>,
  decode: <T extends Entry>(entry: T) => T,
): StoreSnapshot<unknown, Input> {
  const waiting = (who: string, options: WaitOptions | undefined): WaitOptions =>
    checkOptions(who, options, { signal });
  return {
    takenAtMs: snapshot.takenAtMs,
    expiresAtMs: snapshot.expiresAtMs,
    get: async (key, options) => kv.get(key, waiting('get', options)),
    range: async (bounds, options) => kv.range(bounds, waiting('range', options)),
    scan: (bounds, options) => scan(kv, bounds, waiting('scan', options)),
    async query(index, query, options) {
      argument('query: the index', index, word(100));
      const page = await snapshot.query(index, query, waiting('query', options).signal);
      return { ...page, entries: page.entries.map(decode) };
    },
    close: () => kv.close(),
    [Symbol.asyncDispose]: () => kv.close(),
  };
}
