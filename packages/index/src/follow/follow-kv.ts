/**
 * Maintains an index from a `Kv`, through `watch`.
 *
 * A watch has no position to resume from: it lists all entries, says `current`, and then reports
 * changes. So the checkpoint is one record per key (see kv-checkpoint.ts), and a follower
 * 1. skips the listed entries that match their record, and reindexes the others;
 * 2. at `current`, removes the keys that the listing did not show;
 * 3. applies changes until `reset`, and then starts again at step 1.
 *
 * A change feed has positions, so follow-store.ts can begin at step 3.
 */
import {
  argument,
  callable,
  checkOptions,
  crc32,
  type Fields,
  object,
  offAbort,
  onAbort,
  required,
  textOrBytes,
  type Validator,
} from '@ds/internal';
import { type Change, type Entry, type Kv, KvError } from '@ds/kv';
import { borrow, commitWrites } from '../commit.ts';
import { utf8 } from '../encoding.ts';
import { invalidValue } from '../errors.ts';
import type { IndexChange } from '../stored-index.ts';
import {
  type AnyIndex,
  FOLLOWER_FIELDS,
  type FollowerOptions,
  mapped,
  prepareItem,
} from './follower.ts';
import { KvCheckpoint, type SourceChange } from './kv-checkpoint.ts';

/** The options of {@link followKv}. */
export interface FollowKvOptions<Value, Id = string, V = Uint8Array, K = Uint8Array>
  extends FollowerOptions<Value, Id, Entry<V | undefined, K>> {
  /** The keys to index. `''` is all keys. */
  readonly prefix: string | Uint8Array;
  /**
   * The value to index under the entry's key, or `undefined` for none.
   * @default the entry's value
   */
  readonly map?: ((entry: Entry<V, K>) => Value | undefined) | undefined;
  /**
   * An alternative to `map` that returns any number of values for one key, each with its id, such
   * as a vertex and its edges. An id may move from one key to another, but two keys must not keep
   * yielding the same id.
   */
  readonly flatMap?:
    | ((entry: Entry<V, K>) => Iterable<{ readonly id: Id; readonly value: Value }>)
    | undefined;
}

type Key = string | Uint8Array;
export type Options = FollowKvOptions<unknown, unknown, unknown, Key>;
type Source = Pick<Kv<unknown, Key>, 'watch'>;

/**
 * The method by which a typed view such as `jsonKv` offers a watch that reports an undecodable
 * entry as an error in the stream, instead of failing.
 */
const WITH_ERRORS = Symbol.for('@ds/kv/watch-with-errors');
type SourceEvent = Change<unknown, Key> & { readonly position?: string };
export type Watch = AsyncIterable<SourceEvent | KvError>;

/**
 * A batch of index updates ends at whichever of these limits it reaches first, because it is applied
 * in one turn of the event loop. While a full batch waits to be written, the follower stops reading
 * the watch.
 */
const BATCH_ENTRIES = 250;
const BATCH_BYTES = 256 * 1024;

const strictDecoder = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });
const lenientDecoder = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * Brings the index up to date with the keys under a prefix, and keeps it so. Runs until the signal
 * aborts, a call fails or the `Kv` closes, unless `once` is set.
 *
 * @example
 * ```ts
 * await followKv(kv, { prefix: 'note/', into: text, signal });
 * ```
 */
export async function followKv<Value, Id = string, V = Uint8Array, K = Uint8Array>(
  kv: Pick<Kv<V, K>, 'watch'>,
  options: FollowKvOptions<Value, Id, V, K>,
): Promise<void> {
  argument('followKv: the Kv', kv, object<Source>('a Kv', 'watch'));
  const given = checkKvOptions('followKv', options as unknown as Options, {
    prefix: required(textOrBytes),
  });
  async function* watch(signal: AbortSignal): Watch {
    yield { type: 'reset' };
    yield* withErrors((kv as Source).watch(given.prefix, { signal }));
  }
  const index = given.into as AnyIndex;
  await index.asFollower(() => new KvFollower(index, given).run(watch));
}

export function checkKvOptions(
  who: string,
  options: Options,
  own: { readonly prefix: Validator<Key>; readonly revision?: Validator<number> },
): Options {
  const fields = { ...FOLLOWER_FIELDS, ...own, map: callable, flatMap: callable };
  const given = checkOptions(who, options, fields as Fields<Options>);
  if (given.map && given.flatMap) throw new TypeError(`${who}: pass map or flatMap, not both`);
  return { ...given, prefix: given.prefix ?? '' };
}

export function withErrors(watch: Watch): Watch {
  return (watch as { readonly [WITH_ERRORS]?: Watch })[WITH_ERRORS] ?? watch;
}

export class KvFollower {
  readonly #index: AnyIndex;
  readonly #options: Options;
  readonly #checkpoint: KvCheckpoint;
  /** Aborted by the caller's signal, or with the failure of a commit. */
  readonly #stop = new AbortController();
  #pending: SourceChange[] = [];
  #pendingBytes = 0;
  #draining: Promise<void> | undefined;

  constructor(index: AnyIndex, options: Options) {
    this.#index = index;
    this.#options = options;
    this.#checkpoint = new KvCheckpoint(index, bytesOf(options.prefix));
  }

  /** @param watch yields `reset` before each listing; `position` is where the last run stopped */
  async run(
    watch: (signal: AbortSignal, position: () => string | undefined) => Watch,
  ): Promise<void> {
    const { once, onCurrent, signal } = this.#options;
    signal?.throwIfAborted();
    const abort = (): void => this.#stop.abort(signal?.reason);
    onAbort(signal, abort);
    let isCurrent = false;
    try {
      for await (const change of watch(this.#stop.signal, () => this.#checkpoint.position())) {
        if (!('type' in change)) {
          await this.#skipUndecodable(change);
          continue;
        }
        await this.#receive(change);
        if (change.type === 'reset') isCurrent = false;
        // A feed repeats `current` to renew its position.
        if (change.type !== 'current' || isCurrent) continue;
        isCurrent = true;
        onCurrent?.();
        if (once) return;
      }
      await this.#drained();
      if (once) throw new KvError('KV_CLOSED', 'the Kv closed before the index had caught up');
    } finally {
      offAbort(signal, abort);
      // A listing that fails keeps the entries that it has received.
      this.#startDraining();
      await this.#draining;
    }
  }

  forgetPosition(): Promise<void> {
    return this.#checkpoint.savePosition(undefined);
  }

  async #receive(change: SourceEvent): Promise<void> {
    const { position } = change;
    if (change.type === 'put') return this.#enqueue(...this.#prepare(change, position));
    if (change.type === 'delete') {
      return this.#enqueue({ key: bytesOf(change.key), changes: [], position });
    }
    await this.#drained();
    if (change.type === 'reset') {
      await this.forgetPosition();
      return this.#checkpoint.beginListing();
    }
    for await (const key of this.#checkpoint.endListing()) {
      await this.#enqueue({ key, changes: [] });
    }
    await this.#drained();
    await this.#checkpoint.savePosition(position);
  }

  #skipUndecodable(error: KvError): Promise<void> {
    const { onInvalid } = this.#options;
    if (onInvalid === undefined) throw error;
    const { key, version } = error;
    // Without a version, it is the deletion of a key that is not UTF-8.
    if (version !== undefined)
      onInvalid(error, { key: lenientDecoder.decode(key), value: undefined, version });
    return this.#enqueue({ key: key!, changes: [] });
  }

  #prepare(
    entry: Entry<unknown, Key>,
    position: string | undefined,
  ): [SourceChange, bytes: number] {
    let content: Uint8Array = new Uint8Array();
    const changes = prepareItem(entry, this.#options.onInvalid, () => {
      const prepared = this.#index.prepare(this.#map(entry));
      content = utf8(JSON.stringify(prepared));
      return prepared;
    });
    // The checksum also notices a changed mapping, and another store that reuses a version.
    const stamp = changes.length > 0 ? `${crc32(content)}:${entry.version}` : undefined;
    return [{ key: bytesOf(entry.key), stamp, changes, position }, content.length];
  }

  #map(entry: Entry<unknown, Key>): IndexChange<unknown, unknown>[] {
    const { map, flatMap } = this.#options;
    if (flatMap) return Array.from(mapped(flatMap(entry)), (each) => ({ ...each, type: 'put' }));
    const value = map ? mapped(map(entry)) : entry.value;
    return value === undefined ? [] : [{ type: 'put', id: idOf(entry.key), value }];
  }

  /**
   * Changes accumulate while a commit is in flight, so batches grow with the load. A listing waits
   * for a full batch, because a store in memory would otherwise commit each entry on its own.
   */
  async #enqueue(change: SourceChange, bytes = 0): Promise<void> {
    this.#stop.signal.throwIfAborted();
    this.#pending.push(change);
    this.#pendingBytes += bytes;
    if (!this.#checkpoint.isListing) this.#startDraining();
    if (this.#pending.length >= BATCH_ENTRIES || this.#pendingBytes >= BATCH_BYTES) {
      await this.#drained();
    }
  }

  #startDraining(): void {
    if (this.#pending.length === 0 || this.#stop.signal.aborted) return;
    this.#draining ??= this.#drain();
  }

  async #drain(): Promise<void> {
    try {
      while (this.#pending.length > 0) {
        const batch = this.#pending;
        this.#pending = [];
        this.#pendingBytes = 0;
        const { store } = this.#index;
        await commitWrites(store, true, (tx) => this.#checkpoint.apply(tx, batch), borrow);
      }
    } catch (error) {
      this.#stop.abort(error);
    }
    this.#draining = undefined;
  }

  async #drained(): Promise<void> {
    this.#startDraining();
    await this.#draining;
    this.#stop.signal.throwIfAborted();
  }
}

function bytesOf(key: Key): Uint8Array {
  return typeof key === 'string' ? utf8(key) : key;
}

function idOf(key: Key): string {
  try {
    return typeof key === 'string' ? key : strictDecoder.decode(key);
  } catch {
    throw invalidValue('a key that is not UTF-8 cannot be an id; choose one with flatMap');
  }
}
