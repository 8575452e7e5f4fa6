/**
 * DotMap: a dot store that maps keys to nested dot stores. The OR-Set and the OR-Map are built on it.
 *
 * A *dot* is the id of one change: a replica id and a counter. A *dot store* holds the dots of the
 * changes that are still in effect. Beside its store, each state has a *causal context*: every dot
 * that it has ever seen. A dot that is in the context but not in the store was therefore removed.
 *
 * A map joins key by key, and the nested store decides which dots survive. This file decides only
 * which keys to visit and which to keep. Both depend on what kind of state a map belongs to:
 *
 * |                | In a full state            | In a delta                               |
 * |----------------|----------------------------|------------------------------------------|
 * | An absent key  | has no dots in effect      | is not affected by the delta             |
 * | An empty key   | is deleted, to save memory | is kept: it says where dots were removed |
 *
 * For example, let a set be { milk: [A1], tea: [A2] }. The delta that removes milk is { milk: [] }
 * with the context {A1}. Joining it visits only milk, drops A1, and deletes the emptied key. The
 * remover's full state, { tea: [A2] } with the context {A1, A2}, has the same effect. But it does not
 * mention milk, so joining it must visit every key.
 *
 * Source: P. Almeida et al., "Delta state replicated data types", 2018, section 7.
 */

import type { ByteReader } from '../encoding/bytes.ts';
import {
  checkLegacyDuplicate,
  compareKeys,
  type Key,
  readKey,
  writeKey,
} from '../encoding/keys.ts';
import { malformed } from '../errors.ts';
import { type Joining, type StoreType, unionOf } from './causal.ts';

/** Bounds the recursion of `read`, so that crafted input cannot overflow the stack. */
const MAX_DEPTH = 32;

/** Returns the operations on a map whose values are dot stores of the type `inner`. */
export function dotMap<Name extends Key, Store>(
  inner: StoreType<Store>,
): StoreType<Map<Name, Store>> {
  const type: StoreType<Map<Name, Store>> = {
    empty: () => new Map(),

    copy(map) {
      const copied = new Map<Name, Store>();
      for (const [key, store] of map) copied.set(key, inner.copy(store));
      return copied;
    },

    // The size does not tell, because a delta keeps its empty keys.
    isEmpty(map) {
      for (const store of map.values()) if (!inner.isEmpty(store)) return false;
      return true;
    },

    // The same keys without their dots: the store of a delta that removes everything in `map`.
    hollow(map) {
      const emptied = new Map<Name, Store>();
      for (const [key, store] of map) emptied.set(key, inner.hollow(store));
      return emptied;
    },

    each(map, visit) {
      for (const store of map.values()) inner.each(store, visit);
    },

    absorb: joinMaps,

    // The keys are sorted, so that equal maps have equal bytes.
    write(writer, map) {
      writer.integer(map.size);
      for (const key of [...map.keys()].sort(compareKeys)) {
        writeKey(writer, key);
        inner.write(writer, map.get(key) as Store);
      }
    },

    read: readMap,
  };

  /** Joins `theirs` into `mine`, in place. If `theirs` is a delta, only its keys are visited. */
  function joinMaps(
    mine: Map<Name, Store>,
    theirs: Map<Name, Store>,
    joining: Joining,
  ): Map<Name, Store> {
    const { partial: isTheirsDelta } = joining;

    // Step 1: join the keys that they list.
    let unvisitedKeys = mine.size;
    for (const [key, theirStore] of theirs) {
      const myStore = mine.get(key);
      if (myStore !== undefined) unvisitedKeys -= 1;
      joinKey(mine, key, myStore, theirStore, joining);
    }

    // A delta affects no other key. The count only saves a second pass that would find nothing.
    if (isTheirsDelta || unvisitedKeys === 0) return mine;

    // Step 2: a full state omits a key that it has removed, and also one that it has never seen.
    // A join with an empty store handles both, because it drops only the dots in their context.
    for (const [key, myStore] of mine) {
      if (!theirs.has(key)) joinKey(mine, key, myStore, inner.empty(), joining);
    }
    return mine;
  }

  /** Joins the two stores of one key, and updates that key in `mine`. */
  function joinKey(
    mine: Map<Name, Store>,
    key: Name,
    myStore: Store | undefined,
    theirStore: Store,
    joining: Joining,
  ): void {
    // The join of two deltas is a delta. Without its empty keys, its receiver would miss the removals.
    const { keep: isResultDelta } = joining;
    const joined = inner.absorb(myStore ?? inner.empty(), theirStore, joining);

    if (!isResultDelta && inner.isEmpty(joined)) mine.delete(key);
    // A store that was joined in place is in the map already.
    else if (joined !== myStore) mine.set(key, joined);
  }

  /** Decodes what `write` appended. `depth` is the number of maps around this one. */
  function readMap(reader: ByteReader, depth: number): Map<Name, Store> {
    if (depth > MAX_DEPTH) throw malformed('maps nested too deep');

    const map = new Map<Name, Store>();
    const legacyDuplicates: Map<Name, Store>[] = [];
    // Every entry takes at least one byte, which bounds a corrupt size.
    const size = reader.atMost(reader.remaining, 'a length');
    for (let index = 0; index < size; index += 1) {
      const key = readKey(reader) as Name;
      if (map.has(key)) legacyDuplicates.push(readLegacyDuplicate(reader, key, depth));
      else map.set(key, inner.read(reader, depth + 1));
    }

    return legacyDuplicates.length === 0 ? map : unionOf(type, [map, ...legacyDuplicates]);
  }

  /**
   * Stored data may have keys that differed only in lone surrogates, and were encoded as the same
   * bytes. Returns the repeated entry as a map of its own, to be merged with the others so
   * that no dot is lost. Any other repeated key is malformed.
   */
  function readLegacyDuplicate(reader: ByteReader, key: Name, depth: number): Map<Name, Store> {
    checkLegacyDuplicate(key);
    return new Map([[key, inner.read(reader, depth + 1)]]);
  }

  return type;
}
