/** What the followers of a `Kv` and of a journal share. */
import {
  type CodeVersion,
  callable,
  checksumOfCode,
  type Fields,
  flag,
  isSameCode,
  object,
  required,
  requireSync,
  signal,
} from '@ds/internal';
import { borrow, commitWrites } from '../commit.ts';
import { decodeJson, encodeJson, SPACE } from '../encoding.ts';
import type { Index, Prepared, StoredIndex } from '../stored-index.ts';

/** The options that {@link followKv} and {@link followJournal} share. */
export interface FollowerOptions<Value, Id, Item> {
  /** The index to maintain. Its checkpoint is stored with it. */
  readonly into: Index<Value, Id>;
  /** Resolve as soon as the index has caught up, instead of following further. @default false */
  readonly once?: boolean | undefined;
  /** Called when the index has caught up with its source. */
  readonly onCurrent?: (() => void) | undefined;
  /**
   * Called if the mapping throws, the index rejects its result, or a view such as `jsonKv` cannot
   * decode an entry, whose `value` is then undefined. The item is left out.
   * @default the follower rejects with the error, and meets the item again when restarted
   */
  readonly onInvalid?: ((error: unknown, item: Item) => void) | undefined;
  /** Stops the follower, which rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** The option of the followers that resume at a position, and so do not map earlier items again. */
export interface RevisionOptions {
  /**
   * Change this number when the mapping changes. 0 keeps an index that was built without one.
   * @default none: the source text of the mapping function decides
   */
  readonly revision?: number | undefined;
}

export type AnyIndex = StoredIndex<unknown, unknown, unknown>;

export const FOLLOWER_FIELDS: Fields<FollowerOptions<unknown, unknown, never>> = {
  into: required(object<AnyIndex>('an index', 'apply', 'prepare', 'asFollower')),
  once: flag,
  onCurrent: callable,
  onInvalid: callable,
  signal,
};

/**
 * Records the version of the mapping that fills the index.
 * @param onChange called first if another mapping has filled it so far. It may reject
 */
export async function recordMapping(
  { store, keys }: AnyIndex,
  { revision, map, flatMap }: RevisionOptions & { map?: unknown; flatMap?: unknown },
  onChange: () => Promise<void> | void,
): Promise<void> {
  const key = keys.of(SPACE.mapping);
  const bytes = store.get(key);
  const stored = bytes && decodeJson<{ version: CodeVersion }>(bytes).version;
  const current = revision ?? checksumOfCode([map, flatMap]);
  if (stored === current) return;
  if (!isSameCode(stored, current)) await onChange();
  await commitWrites(store, true, (tx) => tx.put(key, encodeJson({ version: current })), borrow);
}

/** Runs `prepare`, and applies the policy of `onInvalid` to its failure. */
export function prepareItem<Item>(
  item: Item,
  onInvalid: ((error: unknown, item: Item) => void) | undefined,
  prepare: () => Prepared[],
): Prepared[] {
  try {
    return prepare();
  } catch (error) {
    if (onInvalid === undefined) throw error;
    onInvalid(error, item);
    return [];
  }
}

export function mapped<T>(result: T): T {
  return requireSync('the mapping of a follower', result, 'derive the result from the item alone');
}
