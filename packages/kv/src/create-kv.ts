/** The part of a `Kv` that all topologies share: validation, defaults, abort and close. */
import {
  signal as abortSignal,
  argument,
  checkOptions,
  object,
  offAbort,
  onAbort,
  runOperation,
} from '@ds/internal';
import type { CheckedWrite, KvBackend, ReadCall, WriteCall } from './backend.ts';
import { type CallFacts, calls } from './diagnostics.ts';
import { closed } from './errors.ts';
import { checkedGets, checkedPuts } from './forward.ts';
import { isAsStored } from './intents/as-stored.ts';
import type {
  Change,
  Entry,
  HealthOptions,
  Kv,
  Page,
  SnapshotOptions,
  Version,
  WatchOptions,
  WriteOptions,
} from './kv.ts';
import { Snapshots } from './snapshots.ts';
import {
  BATCH_OPTIONS,
  checkBatch,
  checkBounds,
  checkGuarantees,
  checkKey,
  checkOneKey,
  checkPrefix,
  checkWrite,
  readCall,
  TTL_PUT_OPTIONS,
  unsupported,
  WRITE_OPTIONS,
  writeCall,
} from './validate.ts';

const NO_OPTIONS = {};

/**
 * Builds a `Kv` on a backend. It validates and copies arguments, fills in the default levels,
 * enforces the declared guarantees and limits, and handles `close`. Methods reject and never throw.
 * The result is a plain object, which `Object.assign` may extend. [Implementing a
 * `Kv`](../docs/implementing.md) has a complete backend.
 */
export function createKv(backend: KvBackend): Kv {
  argument(
    'createKv: the backend',
    backend,
    object<KvBackend>('a KvBackend', 'get', 'range', 'write', 'close'),
  );
  const guarantees = checkGuarantees(backend.guarantees);
  if (guarantees.watch && typeof backend.watch !== 'function') {
    throw new TypeError('createKv: a backend that declares watch must implement watch()');
  }
  const isPerKey = guarantees.atomic === 'key';
  const putOptions = backend.acceptsTtl ? TTL_PUT_OPTIONS : WRITE_OPTIONS;
  const defaultRead = Object.freeze(readCall(guarantees, NO_OPTIONS));
  const defaultWrite = Object.freeze(writeCall(guarantees, NO_OPTIONS, BATCH_OPTIONS));
  const watches = new Set<AbortController>();
  const snapshots = backend.snapshot && new Snapshots(guarantees);
  let isClosed = false;
  let closing: Promise<void> | undefined;

  function admit(signal: AbortSignal | undefined): void {
    if (isClosed) throw closed();
    if (signal?.aborted) throw signal.reason;
  }

  /** A separate function, because a closure in the caller would allocate on every call. */
  function observe<Input, Call, Result>(
    facts: CallFacts,
    method: (input: Input, call: Call) => Promise<Result>,
    input: Input,
    call: Call,
  ): Promise<Result> {
    const { namespace } = backend;
    const named = namespace === undefined ? facts : { ...facts, namespace };
    return runOperation(calls, named, () => method.call(backend, input, call));
  }

  function write(
    method: 'put' | 'delete' | 'batch',
    writes: readonly CheckedWrite[],
    call: WriteCall,
  ): Promise<Version> {
    if (isPerKey) {
      checkOneKey(writes[0]!.key, writes);
      checkOneKey(writes[0]!.key, call.fence);
    }
    admit(call.signal);
    if (!calls.hasSubscribers) return backend.write(writes, call);
    const facts =
      method === 'batch' ? { method, count: writes.length } : { method, key: writes[0]!.key };
    return observe(facts, backend.write, writes, call);
  }

  function writeOne(type: 'put' | 'delete', key: unknown, value: unknown, options: WriteOptions) {
    try {
      const names = type === 'put' ? putOptions : WRITE_OPTIONS;
      const call = options === NO_OPTIONS ? defaultWrite : writeCall(guarantees, options, names);
      return write(type, [checkWrite(guarantees, type, key, value, options)], call);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** A range without keys still checks its fence and bookmark, by a read of one key. */
  async function emptyPage(call: ReadCall): Promise<Page> {
    if (call.fence.length > 0 || call.bookmark) {
      await backend.get(call.fence[0]?.key ?? Uint8Array.of(0), call);
    }
    return { entries: [], more: false };
  }

  async function* changes(
    start: () => { prefix: Uint8Array; signal: AbortSignal | undefined; isStored: boolean },
    stop: AbortController,
  ): AsyncGenerator<Change> {
    const { prefix, signal, isStored } = start();
    admit(signal);
    const abort = () => stop.abort(signal?.reason);
    if (signal) onAbort(signal, abort);
    watches.add(stop);
    try {
      for await (const change of backend.watch!(prefix, stop.signal, isStored)) {
        if (stop.signal.aborted) break;
        yield change;
        if (stop.signal.aborted) break;
      }
    } catch (error) {
      // After an abort, a backend may either return or throw.
      if (!stop.signal.aborted) throw error;
    } finally {
      watches.delete(stop);
      if (signal) offAbort(signal, abort);
      stop.abort();
    }
    if (signal?.aborted) throw signal.reason;
  }

  function close(): Promise<void> {
    isClosed = true;
    closing ??= (async () => {
      for (const stop of watches) stop.abort(closed());
      snapshots?.close();
      await backend.close();
    })();
    return closing;
  }

  function get(key: Uint8Array, call: ReadCall): Promise<Entry | undefined> {
    if (isPerKey) checkOneKey(key, call.fence);
    admit(call.signal);
    if (calls.hasSubscribers) return observe({ method: 'get', key }, backend.get, key, call);
    return backend.get(key, call);
  }

  const kv: Kv = {
    guarantees,
    get(input, options) {
      try {
        const key = checkKey(guarantees, input);
        const call = options === undefined ? defaultRead : readCall(guarantees, options);
        return get(key, call);
      } catch (error) {
        return Promise.reject(error);
      }
    },
    async range(bounds = {}, options = NO_OPTIONS) {
      const page = checkBounds(guarantees, bounds);
      const call = readCall(guarantees, options);
      if (isPerKey) checkOneKey(undefined, call.fence);
      admit(call.signal);
      if (!page) return emptyPage(call);
      if (calls.hasSubscribers) return observe({ method: 'range' }, backend.range, page, call);
      return backend.range(page, call);
    },
    put: (key, value, options = NO_OPTIONS) => writeOne('put', key, value, options),
    async delete(key, options = NO_OPTIONS) {
      await writeOne('delete', key, undefined, options);
    },
    async batch(writes, options = NO_OPTIONS) {
      return write(
        'batch',
        checkBatch(guarantees, writes, backend.acceptsTtl),
        writeCall(guarantees, options, BATCH_OPTIONS),
      );
    },
    watch(input, options) {
      // The arguments are copied now, but an error is thrown by the first `next()`.
      let start: Parameters<typeof changes>[0];
      try {
        const prefix = checkPrefix(guarantees, input);
        const { signal } = checkOptions<WatchOptions>('watch', options, { signal: abortSignal });
        if (!guarantees.watch) throw unsupported('watch', 'poll with range()');
        const isStored = isAsStored(options);
        start = () => ({ prefix, signal, isStored });
      } catch (error) {
        start = () => {
          throw error;
        };
      }
      return {
        [Symbol.asyncIterator]() {
          const stop = new AbortController();
          const iterator = changes(start, stop);
          return {
            next: () => iterator.next(),
            // A generator queues `return` behind a waiting `next`, so abort that one first.
            return() {
              stop.abort();
              return iterator.return(undefined);
            },
          };
        },
      };
    },
    async health(options) {
      const { signal } = checkOptions<HealthOptions>('health', options, { signal: abortSignal });
      admit(signal);
      const declared = guarantees.lossyFailover ? { lossyFailover: true } : {};
      return { ...declared, ...(await backend.health?.(signal)) };
    },
    ...(snapshots && {
      async snapshot(options?: SnapshotOptions) {
        const { signal } = checkOptions('snapshot', options, { signal: abortSignal });
        admit(signal);
        return snapshots.wrap(await backend.snapshot!({ ...defaultRead, signal }));
      },
    }),
    close,
    [Symbol.asyncDispose]: close,
  };
  checkedGets.set(kv.get, get);
  checkedPuts.set(kv.put, (put, call) => write('put', [put], call));
  return kv;
}
