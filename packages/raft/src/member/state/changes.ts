/** The committed changes of a member's state, as its subscribers get them. */
import { type Key, typedReader, typedTransaction } from '@ds/storage';
import { decodePatches } from '../../state-machine/state-json.ts';

/** The value of a delete among the changes of `apply`, whose puts may be empty. Compare it by identity. */
export const DELETED: Uint8Array = /* @__PURE__ */ new Uint8Array(0);

/** One change of a plain object. A `path` has the keys and indexes that lead there from the state. */
export type ObjectChange =
  | { readonly type: 'set'; readonly path: readonly (string | number)[]; readonly value: unknown }
  | { readonly type: 'remove'; readonly path: readonly (string | number)[] }
  /** As `Array.prototype.splice`, on the array at `path`. */
  | {
      readonly type: 'splice';
      readonly path: readonly (string | number)[];
      readonly start: number;
      readonly deleteCount: number;
      readonly items: readonly unknown[];
    };

/** One change of a store. */
export type StoreChange<Value = unknown, StoreKey = Key> =
  | { readonly type: 'put'; readonly key: StoreKey; readonly value: Value }
  | { readonly type: 'delete'; readonly key: StoreKey };

export type StateChange = ObjectChange | StoreChange<unknown, unknown>;

/** What a member has applied. */
export type CommittedChanges<Change, Query = never, Answer = unknown> =
  /** The changes of one command, in the order in which they take effect. */
  | { readonly type: 'changes'; readonly index: number; readonly changes: readonly Change[] }
  /**
   * The whole state has been replaced, as by a snapshot. Call `query` before the listener returns: it
   * answers from the state on which the next changes build.
   */
  | { readonly type: 'reset'; readonly index: number; readonly query: (query: Query) => Answer };

export function objectChanges([json]: readonly Uint8Array[]): ObjectChange[] {
  return decodePatches(json!).map((patch): ObjectChange => {
    if (patch.length === 2) return { type: 'remove', path: [...patch[0], patch[1]] };
    if (patch.length === 3) return { type: 'set', path: [...patch[0], patch[1]], value: patch[2] };
    const [path, start, deleteCount, items] = patch;
    return { type: 'splice', path, start, deleteCount, items };
  });
}

/** @param changes keys and values in turn, where `DELETED` stands for a delete */
export function storeChanges(
  changes: readonly Uint8Array[],
  isTyped: boolean,
): StoreChange<unknown, unknown>[] {
  return Array.from({ length: changes.length / 2 }, (_, at) => {
    const key = changes[2 * at]!;
    const value = changes[2 * at + 1]!;
    // A typed value is never empty.
    const isDelete = isTyped ? value.length === 0 : value === DELETED;
    const entry = isTyped
      ? decoded(key, isDelete ? typedNull() : value)
      : { key: key.slice(), value: value.slice() };
    return isDelete
      ? { type: 'delete', key: entry.key }
      : { type: 'put', key: entry.key, value: entry.value };
  });
}

/** A reader decodes a key only together with a value. */
function typedNull(): Uint8Array {
  let encoded!: Uint8Array;
  const put = (_key: Uint8Array, value: Uint8Array): void => {
    encoded = value;
  };
  typedTransaction({ get: () => undefined, range: () => [], put, delete() {} }).put(0, null);
  return encoded;
}

function decoded(key: Uint8Array, value: Uint8Array): { key: unknown; value: unknown } {
  const [entry] = typedReader({ get: () => value, range: () => [{ key, value }] }).range();
  return entry!;
}
