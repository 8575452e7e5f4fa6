/** A read-only `Kv` of the committed values: no intents, tombstones or reserved keys. */
import { sleep } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import {
  type Change,
  createKv,
  type Entry,
  type Kv,
  KvError,
  type PageRequest,
  type ReadCall,
} from '@ds/kv';
import { asStored, decodeStored, isReservedKey, readThrough } from '@ds/kv/internal';
import type { Value } from '../attempt.ts';
import { publish } from '../diagnostics.ts';
import { type Key, keyOfBytes } from '../keys.ts';
import type { Protocol } from './context.ts';
import { recordOf } from './format.ts';
import { isSameValue } from './read-set.ts';
import { inParallel } from './store.ts';

const MAX_REMEMBERED_BYTES = 4 * 1024 * 1024;
const ENTRY_OVERHEAD_BYTES = 64;

export function committedView(protocol: Protocol): Kv {
  const { store, closing } = protocol;
  const { kv } = store;

  /** Never waits for a transaction. */
  async function committed(entry: Entry | undefined, call: ReadCall): Promise<Entry | undefined> {
    if (entry === undefined || isReservedKey(entry.key)) return undefined;
    const { key, version } = entry;
    const stored = decodeStored(key, entry.value);
    if (stored.type === 'value') return { key, value: stored.value, version };
    const get = (which: Uint8Array) => store.get(which, eitherSignal(call.signal, closing));
    const found = await readThrough(entry, () => get(key), get);
    return found?.value && { key, value: found.value, version: found.version };
  }

  async function range({ gte, lt, limit, reverse }: PageRequest, call: ReadCall) {
    let bounds: object = { ...(gte.length > 0 && { gte }), lt };
    for (let size = limit; ; size = Math.max(size, 100)) {
      const page = await kv.range({ ...bounds, limit: size, reverse }, asStored({ ...call }));
      const found: (Entry | undefined)[] = [];
      await inParallel([...page.entries.entries()], async ([i, entry]) => {
        found[i] = await committed(entry, call);
      });
      const entries = found.filter((entry) => entry !== undefined);
      if (entries.length > 0 || !page.more) {
        return { entries: entries.slice(0, limit), more: page.more || entries.length > limit };
      }
      const { key } = page.entries.at(-1)!;
      bounds = reverse ? { ...bounds, lt: key } : { gt: key, lt };
    }
  }

  return createKv({
    guarantees: kv.guarantees,
    get: async (key, call) => committed(await kv.get(key, asStored({ ...call })), call),
    range,
    async write() {
      const message = 'the kv of transactions is read-only; write with run';
      throw new KvError('KV_UNSUPPORTED', message);
    },
    watch: (prefix, signal) => watchCommitted(protocol, prefix, signal),
    async close() {},
  });
}

/**
 * Watches the committed values under `prefix`. When a transaction ends, each of its intents is
 * replaced by an ordinary write of the old or new value, and the store's watch reports that write.
 * If the replacement is overdue, as after a crash, the watcher resolves the intent itself. An
 * intent also contains the key's previous value, which is yielded if a slow watcher has missed it.
 */
async function* watchCommitted(
  protocol: Protocol,
  prefix: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<Change> {
  const yielded = new YieldedValues();
  const intents = new Map<Key, { version: string; ended: AbortController }>();
  let isListing = true;
  try {
    for await (const change of protocol.store.kv.watch(prefix, asStored({ signal }))) {
      if (change.type === 'current' || change.type === 'reset') {
        isListing = change.type === 'reset';
        if (isListing) yielded.clear();
        yield change;
        continue;
      }
      if (isReservedKey(change.key)) continue;
      const key = keyOfBytes(change.key);
      const entry = change.type === 'put' ? change : undefined;
      const previous = intents.get(key);
      if (previous && previous.version === entry?.version && !isListing) continue;
      previous?.ended.abort();
      intents.delete(key);

      const stored = entry && decodeStored(entry.key, entry.value);
      let value = stored?.type === 'value' ? stored.value : undefined;
      let version = entry?.version;
      if (stored?.type === 'intent') {
        const record = isListing
          ? await protocol.records.read(recordOf(stored), signal)
          : undefined;
        const side = record?.type === 'committed' ? 'after' : 'before';
        [value, version] = [stored[side], `${version}+${side}`];
        const ended = new AbortController();
        intents.set(key, { version: entry!.version, ended });
        void resolveWhenOverdue(protocol, change.key.slice(), ended.signal);
      }
      const isNews = yielded.update(key, value);
      const isPlainPut = stored?.type === 'value' && previous === undefined;
      if (!isNews && !isPlainPut) continue;
      if (value !== undefined) yield { type: 'put', key: change.key, value, version: version! };
      // One shard of a store can report the deletion of a listed key while another is still listing.
      else if (!isListing || change.type === 'delete') yield { type: 'delete', key: change.key };
    }
  } finally {
    for (const { ended } of intents.values()) ended.abort();
  }
}

async function resolveWhenOverdue(protocol: Protocol, key: Uint8Array, ended: AbortSignal) {
  const signal = eitherSignal(ended, protocol.closing);
  while (!signal.aborted) {
    try {
      await sleep(protocol.settings.clock, protocol.recoveryMs / 4, signal);
      await protocol.intents.read(key, signal);
      return;
    } catch (error) {
      if (!signal.aborted) publish('error', { error });
    }
  }
}

/**
 * Remembers the last value that a watch has yielded for each key, so that an intent or its rollback
 * does not make the watch yield the same value again.
 */
class YieldedValues {
  readonly #values = new Map<Key, Uint8Array>();
  #bytes = 0;
  #isComplete = true;

  /** Returns false if the watcher is known to have this state already. */
  update(key: Key, value: Value): boolean {
    const known = this.#values.get(key);
    const isKnown = (known !== undefined || this.#isComplete) && isSameValue(known, value);
    this.#forget(key);
    if (value !== undefined) {
      this.#values.set(key, value.slice());
      this.#bytes += key.length + value.length + ENTRY_OVERHEAD_BYTES;
    }
    while (this.#bytes > MAX_REMEMBERED_BYTES) {
      this.#forget(this.#values.keys().next().value!);
      this.#isComplete = false;
    }
    return !isKnown;
  }

  clear(): void {
    this.#values.clear();
    this.#bytes = 0;
    this.#isComplete = true;
  }

  #forget(key: Key): void {
    const value = this.#values.get(key);
    if (value === undefined) return;
    this.#values.delete(key);
    this.#bytes -= key.length + value.length + ENTRY_OVERHEAD_BYTES;
  }
}
