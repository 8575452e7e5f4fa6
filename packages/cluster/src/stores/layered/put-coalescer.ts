/**
 * Queues the writes of each key, and coalesces the unconditional puts that wait in a row: only the
 * last is sent. They are concurrent, so in one valid order it overwrites the others immediately.
 *
 * Invariants:
 * - A group is sealed before its read, which therefore follows the call of each of its puts.
 * - No put resolves before the last is acknowledged at the same level.
 * - An overwritten put gets a version of its own, which the key never has (rule 6 of `Kv`).
 *
 * Cost: one read and one write per group. If its bookmarks differ, one concurrent read for each.
 */
import { byteString, offAbort, onAbort } from '@ds/internal';
import { type BatchOptions, Bookmark, KvError, type Version } from '@ds/kv';
import { KeyQueue } from './key-queue.ts';

export interface Sent {
  readonly version: Version;
  /** Under `'siblings'`: the version that the put superseded. */
  readonly replaced?: Version | undefined;
}

type Send<Options> = (options: Options) => Promise<Sent>;
type Read<Options> = (key: Uint8Array, options: Options) => Promise<unknown>;

interface Put<Options> {
  readonly options: Options;
  readonly send: Send<Options>;
  resolve(version: Version): void;
  reject(error: unknown): void;
}

interface Group<Options> {
  /** Those of the first put. */
  readonly options: Options;
  /** The unsettled puts, in call order. */
  readonly puts: Set<Put<Options>>;
  /** Aborted when every put has been. */
  readonly abandoned: AbortController;
  isSent: boolean;
}

/** The replaced version, the put's index in its group, and the version that overwrote it. */
const OVERWRITTEN = /^overwritten~([^~]*)~\d+~/;

/** For the version of an overwritten put: the version that it replaced, or '' for none. */
export function replacedBy(version: Version): Version | undefined {
  return OVERWRITTEN.exec(version)?.[1];
}

export class PutCoalescer<Options extends BatchOptions> {
  readonly #queue = new KeyQueue();
  /** For each key whose queue ends in a waiting group: that group. */
  readonly #open = new Map<string, Group<Options>>();
  readonly #read: Read<Options>;

  /** @param read reads a key with the bookmark of a put */
  constructor(read: Read<Options>) {
    this.#read = read;
  }

  /** Queues a write that cannot be coalesced. Later puts do not overtake it. */
  run<T>(key: Uint8Array, signal: AbortSignal | undefined, write: () => Promise<T>): Promise<T> {
    if (this.#open.size > 0) this.#open.delete(byteString(key));
    return this.#queue.run(key, signal, write);
  }

  /** Queues a put without a condition. */
  async put(key: Uint8Array, options: Options, send: Send<Options>): Promise<Version> {
    const { signal, fence, ack, useReserve } = options;
    if (fence?.length || !this.#queue.isBusy(key)) {
      return (await this.run(key, signal, () => send(options))).version;
    }
    signal?.throwIfAborted();
    const open = this.#open.get(byteString(key));
    const fits = open && open.options.ack === ack && open.options.useReserve === useReserve;
    return join(fits && open.puts.size > 0 ? open : this.#enqueue(key, options), options, send);
  }

  #enqueue(key: Uint8Array, options: Options): Group<Options> {
    const name = byteString(key);
    const abandoned = new AbortController();
    const group: Group<Options> = { options, puts: new Set(), abandoned, isSent: false };
    const seal = (): void => {
      if (this.#open.get(name) === group) this.#open.delete(name);
    };
    this.#open.set(name, group);
    this.#queue
      .run(key, abandoned.signal, () => {
        seal();
        return this.#send(key, group);
      })
      .catch((error) => {
        seal();
        for (const put of group.puts) put.reject(error);
      });
    return group;
  }

  async #send(key: Uint8Array, group: Group<Options>): Promise<void> {
    const isMixed = new Set([...group.puts].map(({ options }) => options.bookmark)).size > 1;
    if (isMixed) {
      // Merged unchecked, an invalid bookmark would fail the other puts, or hide behind a newer one.
      const checks = [...group.puts]
        .filter(({ options }) => options.bookmark)
        .map(({ options, reject }) => this.#read(key, options).catch(reject));
      await Promise.all(checks);
    }
    const puts = [...group.puts];
    const last = puts.at(-1);
    if (last === undefined) return;
    const sessions = isMixed ? puts.flatMap(({ options }) => options.bookmark ?? []) : [];
    const bookmark = isMixed ? new Bookmark() : last.options.bookmark;
    const advances = sessions.map((session) => mergeInto(bookmark!, session));
    group.isSent = true;
    const { signal } = group.abandoned;
    const { version, replaced = '' } = await last.send({ ...last.options, bookmark, signal });
    for (const advance of advances) advance();
    for (const [index, put] of puts.entries()) {
      put.resolve(put === last ? version : `overwritten~${replaced}~${index}~${version}`);
    }
  }
}

/** Adds a session to the bookmark of a write. Returns the function that advances it afterwards. */
function mergeInto(shared: Bookmark, session: Bookmark): () => void {
  const { store } = session;
  const merged = store === undefined ? [] : [...session.positions(store)];
  shared.merge(session);
  return () => {
    // `shared` holds or implies them. Keeping those that the store dropped would grow the session.
    for (const [source, at] of merged) session.forget(store!, source, at);
    session.merge(shared);
  };
}

/** Adds a put to a group. Its abort affects no other put. */
function join<Options extends BatchOptions>(
  group: Group<Options>,
  options: Options,
  send: Send<Options>,
): Promise<Version> {
  const { signal } = options;
  return new Promise((resolve, reject) => {
    const leaving =
      <T>(settle: (outcome: T) => void) =>
      (outcome: T): void => {
        if (group.puts.delete(put) && signal) offAbort(signal, abort);
        settle(outcome);
      };
    const abort = (): void => {
      const cause = signal!.reason;
      const message = 'the put was aborted, but may have been applied; read the key before a retry';
      put.reject(group.isSent ? new KvError('KV_UNCERTAIN', message, { cause }) : cause);
      if (group.puts.size === 0) group.abandoned.abort(cause);
    };
    const put: Put<Options> = { options, send, resolve: leaving(resolve), reject: leaving(reject) };
    group.puts.add(put);
    if (signal) onAbort(signal, abort);
  });
}
