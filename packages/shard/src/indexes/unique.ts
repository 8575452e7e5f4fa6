/**
 * Enforces unique indexes, in which each index key belongs to at most one record.
 *
 * No batch can check two shards, so a transaction does the check. It first writes its intent (its
 * provisional value), which adds the index entry. It then looks for other entries of that key on
 * all shards. Of two transactions that add the same key, at least one therefore sees the other.
 *
 * The router has two tasks. It accepts a new key only from a transaction that will make this check.
 * And it searches for duplicates among the records that are older than the index.
 */
import { sleep } from '@ds/clock';
import { KvError } from '@ds/kv';
import { peekStored } from '@ds/kv/internal';
import { compare, showKey, successor } from '../format/keys.ts';
import {
  definitionOf,
  type IndexDefinition,
  type ListedIndex,
} from '../index-entries/definition.ts';
import { planQuery } from '../index-entries/query.ts';
import type { RecordChange, RoutedCall, Router } from '../routing/router.ts';
import { readCommitted, storedIndexKeys } from './committed.ts';
import { PAGE_RECORDS } from './records.ts';
import { gather, type Hit } from './scatter.ts';

const POLL_MS = 20;

/** The index keys that `after` has and `before` lacks. */
export function addedKeys(
  name: string,
  definition: IndexDefinition,
  key: Uint8Array,
  before: Uint8Array | undefined,
  after: Uint8Array | undefined,
): Uint8Array[] {
  const keys = storedIndexKeys(name, definition, after, key);
  for (const id of storedIndexKeys(name, definition, before, key, true).keys()) keys.delete(id);
  return [...keys.values()].map(({ indexKey }) => indexKey);
}

/**
 * Rejects a write that adds a key to a unique index without checking for duplicates.
 *
 * @param admitted the ids of the transactions that make that check themselves
 * @throws {KvError} `KV_UNSUPPORTED` if any other write gives its record a new unique key
 */
export function checkUniqueWrite(
  router: Router,
  index: ListedIndex,
  { key, value, previous }: RecordChange,
  admitted: ReadonlySet<string>,
): void {
  const definition = router.options.definitions.get(index.name);
  if (!definition?.unique || index.state === 'dropping' || !value) return;
  const stored = peekStored(key, value);
  if (stored.type === 'intent' && admitted.has(stored.id)) return;
  if (addedKeys(index.name, definition, key, previous?.value, value).length === 0) return;
  const message =
    stored.type === 'intent'
      ? `a transaction gives ${showKey(key)} a new key of the unique index '${index.name}', but cannot check it; open the transactions on the router itself, or on a wrapper that passes on transactionHooks`
      : `only a transaction can check the unique index '${index.name}', and a plain write gives ${showKey(key)} a new key in it; write through openTransactions of @ds/txn`;
  throw new KvError('KV_UNSUPPORTED', message, { key });
}

/**
 * Yields the keys of each pair of records that it finds to share a key of a unique index. It also
 * works while the index is being built.
 */
export async function* duplicates(
  router: Router,
  index: ListedIndex,
  call: RoutedCall,
): AsyncGenerator<readonly [Uint8Array, Uint8Array]> {
  if (!definitionOf(router.options.definitions, index.name).unique) return;
  let sameKey: Hit[] = [];
  for (let rest = planQuery(index.name, { limit: PAGE_RECORDS }); ;) {
    const hits = await gather(router, index, rest, call);
    for (const hit of hits) {
      if (sameKey[0] && compare(indexKeyOf(sameKey[0]), indexKeyOf(hit)) !== 0) sameKey = [];
      for (const earlier of sameKey) {
        if (!(await shareKey(router, index, earlier, hit, call))) continue;
        yield [earlier.key, hit.key];
        break;
      }
      sameKey.push(hit);
    }
    if (hits.length < rest.limit) return;
    rest = { ...rest, gte: successor(hits.at(-1)!.position) };
  }
}

function indexKeyOf({ position, key }: Hit): Uint8Array {
  return position.subarray(0, position.length - key.length);
}

/**
 * Whether two records had the same index key at the same time. `first` is read both before and
 * after `second`, so a key that merely passes from one record to the other is not reported.
 */
async function shareKey(
  router: Router,
  { name }: ListedIndex,
  first: Hit,
  second: Hit,
  call: RoutedCall,
): Promise<boolean> {
  const { clock, options } = router;
  const definition = definitionOf(options.definitions, name);
  const deadlineMs = clock.monotonic() + options.timeoutMs;
  /** Waits for a pending transaction, which may have begun before the index was listed. */
  const versionWithKey = async (hit: Hit): Promise<string | undefined> => {
    for (; clock.monotonic() < deadlineMs; await sleep(clock, POLL_MS, call.signal)) {
      const found = await readCommitted(router, hit.placed, call);
      if (found?.isPending) continue;
      const keys = storedIndexKeys(name, definition, found?.value, hit.key);
      return keys.has(indexKeyOf(hit).toHex()) ? found!.version : undefined;
    }
    const message = `transactions kept ${showKey(hit.key)} undecided for ${options.timeoutMs} ms; call recover() of @ds/txn, and retry`;
    throw new KvError('KV_UNAVAILABLE', message, { key: hit.key });
  };
  for (let version = await versionWithKey(first); version && (await versionWithKey(second));) {
    const again = await versionWithKey(first);
    if (again === version) return true;
    version = again;
  }
  return false;
}
