/** Access to stored records and their attachments, for builds, queries and verification. */

import { hasCode } from '../errors.ts';
import { decodeRecord, type StoredRecord } from '../format/envelope.ts';
import { successor } from '../format/keys.ts';
import { DATA_START } from '../format/layout.ts';
import { read, readRecord } from '../routing/reads.ts';
import type { Route, RoutedCall, Router } from '../routing/router.ts';
import type { Shard } from '../shards.ts';

/** Also the number of concurrent calls that a build, query or verification makes. */
export const PAGE_RECORDS = 128;

export interface RecordPage {
  readonly shard: Shard;
  /** Includes tombstones. May be empty. */
  readonly records: readonly StoredRecord[];
  /** The placement key at which the scan continues; undefined after the last page. */
  readonly next: Uint8Array | undefined;
}

/** Scans all records from a placement key on, following them through moves. */
export async function* recordPages(
  router: Router,
  call: RoutedCall,
  from: Uint8Array = DATA_START,
): AsyncGenerator<RecordPage> {
  for (let start: Uint8Array | undefined = from; start;) {
    const gte: Uint8Array = start;
    const page = await router.run(call, async (): Promise<RecordPage> => {
      const route = await router.route(gte, call);
      const { shard, end } = route;
      const { entries, more } = await read(router, [route], call, (options) =>
        shard.kv.range({ gte, lt: end, limit: PAGE_RECORDS }, options),
      );
      const records = entries.map((entry) => decodeRecord(shard, entry));
      return { shard, records, next: more ? successor(entries.at(-1)!.key) : end };
    });
    yield page;
    start = page.next;
  }
}

/**
 * Reads a record, and calls `use` with it and its route. If `use` fails on a condition or fence,
 * the record is read again and `use` is repeated. A caller that already has the record passes it as
 * `scanned`, which saves the first read unless the record has moved.
 */
export function withRecord<T>(
  router: Router,
  placed: Uint8Array,
  call: RoutedCall,
  use: (record: StoredRecord | undefined, route: Route) => Promise<T>,
  scanned?: { readonly shard: Shard; readonly record: StoredRecord },
): Promise<T> {
  let known = scanned;
  return router.run(call, async () => {
    const route = await router.route(placed, call);
    for (;;) {
      const record =
        known?.shard === route.shard
          ? known.record
          : await readRecord(router, [route], placed, call);
      known = undefined;
      try {
        return await use(record, route);
      } catch (error) {
        if (!hasCode(error, 'KV_CONFLICT', 'KV_FENCED')) throw error;
      }
    }
  });
}

/** Like `Promise.all`, but rejects only after every task has ended, with the first task's error. */
export async function settled<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  return (await Promise.allSettled(tasks)).map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}
