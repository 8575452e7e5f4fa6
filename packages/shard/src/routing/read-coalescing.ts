/**
 * Coalesces concurrent reads of one key, so that a hot key costs its shard a few reads at a time
 * however many callers want it.
 *
 * Invariant: a caller shares only a read that starts after its call, and so sees every write that
 * its consistency level promises. It never joins a read in flight, which may have been served
 * already. Reads with a bookmark or a fence depend on their caller, and are not shared.
 */

import { orAborted, xxh32 } from '@ds/internal';
import type { Entry, ReadCall } from '@ds/kv';
import { isAsStored } from '@ds/kv/internal';

/**
 * Up to `MAX_COUNTED` concurrent reads of a key are only counted, in a table indexed by the key's
 * hash, which costs far less than an entry in a `Map`. Up to `MAX_TRACKED` further reads get such
 * an entry. Both kinds go straight to the shard. Only callers beyond these wait and share a read.
 */
const MAX_COUNTED = 2;
const MAX_TRACKED = 2;
const COUNTERS = 4096;

type Result = Promise<Entry | undefined>;
type Get = (key: Uint8Array, call: ReadCall) => Result;

interface Readers {
  inFlight: number;
  /** The read that waiting callers share. It starts when one in flight ends. */
  next: SharedRead | undefined;
}

interface SharedRead {
  readonly result: Result;
  /**
   * Aborted when every caller that shares this read has given up. Otherwise a read that hangs would
   * keep using one of the few concurrent reads that its key is allowed.
   */
  readonly abandoned: AbortController;
  callers: number;
  start(): void;
}

export function coalescing(get: Get): Get {
  const counted = new Uint8Array(COUNTERS);
  const byKey = new Map<string, Readers>();

  const start = (id: string, readers: Readers, key: Uint8Array, call: ReadCall): Result => {
    const result = get(key, call);
    readers.inFlight += 1;
    const ended = (): void => {
      const { next } = readers;
      readers.inFlight -= 1;
      readers.next = undefined;
      if (next) next.start();
      else if (readers.inFlight === 0) byKey.delete(id);
    };
    result.then(ended, ended);
    return result;
  };

  return (key, call) => {
    if (call.bookmark || call.fence.length > 0) return get(key, call);
    const slot = xxh32(key, 0, key.length, call.consistency.length) % COUNTERS;
    if (counted[slot]! < MAX_COUNTED) {
      const result = get(key, call);
      const ended = (): void => void (counted[slot]! -= 1);
      counted[slot]! += 1;
      result.then(ended, ended);
      return result;
    }
    // Only a coordinator's read sets the shard's flag (transaction-flag.ts).
    const kind = isAsStored(call) ? `stored ${call.consistency}` : call.consistency;
    const id = kind + Reflect.apply(String.fromCharCode, undefined, key);
    let readers = byKey.get(id);
    if (readers === undefined) byKey.set(id, (readers = { inFlight: 0, next: undefined }));
    if (readers.inFlight < MAX_TRACKED) return start(id, readers, key, call);
    const waiting = readers;
    if (waiting.next === undefined) {
      let begin = (): void => {};
      const abandoned = new AbortController();
      const result: Result = new Promise((resolve) => {
        // One caller's signal must not cancel the read of the others.
        begin = () => resolve(start(id, waiting, key, { ...call, signal: abandoned.signal }));
      });
      waiting.next = { result, abandoned, callers: 0, start: begin };
    }
    const shared = waiting.next;
    shared.callers += 1;
    return orAborted(shared.result, call.signal).then(
      (entry) => entry && copyOf(entry),
      (error) => {
        shared.callers -= 1;
        if (shared.callers === 0 && waiting.next === shared) waiting.next = undefined;
        else if (shared.callers === 0) shared.abandoned.abort(error);
        throw error;
      },
    );
  };
}

/** Results belong to their callers. */
function copyOf({ key, value, version, siblings }: Entry): Entry {
  const copy = (bytes: Uint8Array): Uint8Array => new Uint8Array(bytes);
  const own = { key: copy(key), value: copy(value), version };
  return siblings ? { ...own, siblings: siblings.map(copy) } : own;
}
