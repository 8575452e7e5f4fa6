/** A `Kv` whose calls run on the servers of `serveKv`. */

import { recoveringClock } from '@ds/clock/internal';
import {
  arrayOf,
  checkOptions,
  type Fields,
  name as nameKind,
  object,
  positive,
  required,
  signal as signalKind,
  validator,
} from '@ds/internal';
import { checkNodeId, type NodeId, TransportError } from '@ds/transport';
import type { CheckedWrite, KvBackend, PageRequest, ReadCall, WriteCall } from '../backend.ts';
import { createKv } from '../create-kv.ts';
import { KvError } from '../errors.ts';
import { isAsStored } from '../intents/as-stored.ts';
import { isReservedKey } from '../intents/format.ts';
import type { Change, Entry, Guarantees, Kv, Version } from '../kv.ts';
import { checkGuarantees } from '../validate.ts';
import { Failover, type RemoteCall } from './failover.ts';
import { encodeFences } from './fences.ts';
import { ENDPOINT_FIELDS, type EndpointOptions, messageBytesOf, randomId } from './options.ts';
import {
  COORDINATOR,
  DEFAULT_CHANNEL,
  decodeChanges,
  decodeFound,
  decodePage,
  decodeVersion,
  ENVELOPE_BYTES,
  encodeWrite,
  GET,
  OPTIONAL_GUARANTEES,
  PLAIN,
  POLL,
  RANGE,
  RESERVE_WRITE,
  UNWATCH,
  type UnwrappedRequest,
  type WatchPage,
  type Welcome,
  WRITE,
  type Wrapper,
} from './protocol.ts';

interface ClientOptions extends EndpointOptions {
  /**
   * Nodes that serve the same store, in order of preference. A function is called again for each
   * call, for a membership that changes. When its first node changes and is connected, calls move
   * there.
   */
  readonly servers: readonly NodeId[] | (() => readonly NodeId[]);
  /**
   * Timeout of a call, including failover. Choose more than twice the store's own timeout, so that
   * a second server can be tried.
   *
   * @default 15000
   */
  readonly timeoutMs?: number | undefined;
}

/** Options of {@link connectKv}. */
export interface ConnectKvOptions extends ClientOptions {
  /** Cancels connecting. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of {@link createRemoteKv}. */
export interface RemoteKvOptions extends ClientOptions {
  /** The guarantees of the served store. A server that offers less is rejected. */
  readonly guarantees: Guarantees;
}

/**
 * A client of {@link serveKv}. Each change of server is published on the diagnostics channel
 * `ds:kv:failover` as `{ client, from, to }`.
 */
export interface RemoteKv extends Kv {
  /** The server that gets the next call, how often it has changed, and the requests in flight. */
  status(): { readonly server: NodeId; readonly failovers: number; readonly pending: number };
}

type Offer = Pick<Welcome, 'guarantees' | 'maxMessageBytes'>;

const NAMES = arrayOf(nameKind);
const FIELDS: Fields<ClientOptions> = {
  ...ENDPOINT_FIELDS,
  servers: required(
    validator<ClientOptions['servers']>(
      'a non-empty array of node ids, or a function that returns one',
      (value) => typeof value === 'function' || isServerList(value),
    ),
  ),
  timeoutMs: positive,
};
const CONNECT: Fields<ConnectKvOptions> = { ...FIELDS, signal: signalKind };
const CREATE: Fields<RemoteKvOptions> = {
  ...FIELDS,
  guarantees: required(object<Guarantees>('the guarantees of a Kv')),
};

/** The encoding of one write without its key and value, if its versions are short. */
const WRITE_OVERHEAD_BYTES = 32;
/** Room for the version of an entry that is read. */
const VERSION_BYTES = 512;
const MAX_POLL_MS = 2_000;

/**
 * Resolves when a server has answered. The client has the guarantees of the served store, with
 * batch limits reduced to what fits in one message.
 *
 * @throws {KvError} `KV_UNAVAILABLE` after `timeoutMs`; `KV_REJECTED` for another protocol version
 * @example
 * ```ts
 * const kv = textKv(await connectKv({ transport, servers: ['a', 'b'] }));
 * await kv.put('greeting', 'hello');
 * ```
 */
export async function connectKv(options: ConnectKvOptions): Promise<RemoteKv> {
  const { signal } = checkOptions('connectKv', options, CONNECT);
  signal?.throwIfAborted();
  const client = new Client('connectKv', options);
  try {
    return client.open(await client.failover.connect(signal));
  } catch (error) {
    client.failover.close();
    throw error;
  }
}

/**
 * Like {@link connectKv}, for a store whose guarantees are known. It returns synchronously, and
 * connects at the first call.
 */
export function createRemoteKv(options: RemoteKvOptions): RemoteKv {
  const guarantees = checkGuarantees(checkOptions('createRemoteKv', options, CREATE).guarantees);
  const client = new Client('createRemoteKv', options);
  try {
    return client.open({ guarantees, maxMessageBytes: Number.POSITIVE_INFINITY });
  } catch (error) {
    client.failover.close();
    throw error;
  }
}

class Client {
  readonly failover: Failover;
  readonly #random: () => number;
  readonly #name: string;
  readonly #timeoutMs: number;
  readonly #maxMessageBytes: number;
  #guarantees: Guarantees | undefined;
  /** Whether every call must see intents; see `#wrapperOf`. */
  #showsIntents = false;
  #hasCoordinator = false;

  constructor(who: string, options: ClientOptions) {
    const {
      transport,
      name = DEFAULT_CHANNEL,
      clock = recoveringClock(),
      servers: given,
    } = options;
    const { random = Math.random, timeoutMs = 15_000 } = options;
    const first = typeof given === 'function' ? given() : [...given];
    if (!isServerList(first)) {
      throw new TypeError(`${who}: servers must return a non-empty array of node ids`);
    }
    for (const server of first) checkNodeId(server);
    this.#name = name;
    this.#random = random;
    this.#timeoutMs = timeoutMs;
    this.#maxMessageBytes = messageBytesOf(who, transport);
    this.failover = new Failover({
      transport,
      name,
      clock,
      random,
      timeoutMs,
      servers: typeof given === 'function' ? given : () => first,
      verify: (server, welcome) => this.#verify(server, welcome),
    });
  }

  open(server: Offer): RemoteKv {
    this.#guarantees = this.#fitted(server);
    const backend: KvBackend = {
      namespace: this.#name,
      guarantees: this.#guarantees,
      get: (key, call) => this.#get(key, call),
      range: (page, call) => this.#range(page, call),
      write: (writes, call) => this.#write(writes, call),
      ...(this.#guarantees.watch && {
        watch: (prefix: Uint8Array, signal: AbortSignal, isMarked = false) =>
          this.#watch(prefix, signal, this.#wrapperOf(isMarked, prefix)),
      }),
      health: (signal) => this.failover.health(signal),
      close: async () => this.failover.close(),
    };
    return Object.assign(createKv(backend), { status: () => this.failover.status() });
  }

  /** Reduces the batch limits to what fits in one message. */
  #fitted({ guarantees, maxMessageBytes }: Offer): Guarantees {
    const room = Math.min(maxMessageBytes, this.#maxMessageBytes) - ENVELOPE_BYTES - VERSION_BYTES;
    const fittingWrites = Math.floor(room / WRITE_OVERHEAD_BYTES / 8);
    const maxBatchWrites = Math.min(guarantees.maxBatchWrites, fittingWrites);
    const fittingBytes = room - maxBatchWrites * WRITE_OVERHEAD_BYTES;
    const maxBatchBytes = Math.min(guarantees.maxBatchBytes, fittingBytes);
    return { ...guarantees, maxBatchWrites, maxBatchBytes };
  }

  /** Failover must not weaken the guarantees. */
  #verify(server: NodeId, welcome: Welcome): void {
    const needed = this.#guarantees;
    if (needed === undefined) return;
    const offered = this.#fitted(welcome);
    for (const field of Object.keys({ ...offered, ...needed }) as (keyof Guarantees)[]) {
      // It is no promise that a call relies on. `health()` reports the current server's.
      if (field === 'lossyFailover') continue;
      const [need, offer] = [needed[field], offered[field]];
      const isOptional = OPTIONAL_GUARANTEES.some((name) => name === field);
      if (isOptional && !need) continue;
      if (typeof need === 'number' ? Number(offer) >= need : `${offer}` === `${need}`) continue;
      const message =
        `'${server}' declares ${field}: ${offer}, but this client expects ${need}; ` +
        'all servers must serve the same store, with the same maxMessageBytes';
      throw new KvError('KV_REJECTED', message);
    }
  }

  /**
   * Chooses how to label a call for a served router of `@ds/shard`, which hides the intents of
   * transactions from plain calls. `@ds/txn` marks its calls to see them (`isMarked`). But a
   * wrapper of this `Kv` may drop the mark, and another router on top of this client never sets it.
   * Both kinds of caller first read a key that starts with a zero byte. After one unmarked call
   * with such a key, no call of this client is therefore labelled as plain.
   */
  #wrapperOf(isMarked: boolean, key: Uint8Array): Wrapper | undefined {
    if (key[0] === 0) {
      this.#showsIntents ||= !isMarked;
      // A router on top escapes its coordinator's keys, and handles their transactions itself.
      this.#hasCoordinator ||= key[1] !== 0xff && isReservedKey(key);
    }
    if (!isMarked && !this.#showsIntents) return PLAIN;
    return this.#hasCoordinator ? COORDINATOR : undefined;
  }

  #get(key: Uint8Array, call: ReadCall): Promise<Entry | undefined> {
    const { consistency, signal, bookmark } = call;
    const text = bookmark?.toString() ?? null;
    const request = (): UnwrappedRequest => [
      GET,
      consistency,
      encodeFences(call.fence),
      text,
      this.#maxMessageBytes,
      key,
    ];
    return this.failover.call({
      isWrite: false,
      signal,
      bookmark,
      sentBookmark: text,
      wrapper: this.#wrapperOf(isAsStored(call), key),
      request,
      decode: decodeFound,
    });
  }

  #range(page: PageRequest, call: ReadCall): Promise<{ entries: Entry[]; more: boolean }> {
    const { consistency, signal, bookmark } = call;
    const { gte, lt = null, limit, reverse } = page;
    const common = [consistency, encodeFences(call.fence), bookmark?.toString() ?? null] as const;
    const request = (): UnwrappedRequest => [
      RANGE,
      ...common,
      this.#maxMessageBytes,
      gte,
      lt,
      limit,
      reverse,
    ];
    return this.failover.call({
      isWrite: false,
      signal,
      bookmark,
      sentBookmark: common[2],
      wrapper: this.#wrapperOf(isAsStored(call), gte),
      request,
      decode: decodePage,
    });
  }

  #write(writes: readonly CheckedWrite[], call: WriteCall): Promise<Version> {
    const { ack, signal, bookmark } = call;
    const text = bookmark?.toString() ?? null;
    const encoded = writes.map(encodeWrite);
    const request = (session: string, sequence: number): UnwrappedRequest => {
      const kind = call.useReserve ? RESERVE_WRITE : WRITE;
      return [kind, ack, encodeFences(call.fence), text, session, sequence, encoded];
    };
    return this.failover.call({
      isWrite: true,
      signal,
      bookmark,
      sentBookmark: text,
      wrapper: this.#wrapperOf(isAsStored(call), writes[0]!.key),
      request,
      decode: decodeVersion,
    });
  }

  /** Restarts on another server, with a `reset`, for as long as the caller keeps watching. */
  async *#watch(
    prefix: Uint8Array,
    signal: AbortSignal,
    wrapper: Wrapper | undefined,
  ): AsyncGenerator<Change> {
    let needsReset = false;
    for (let round = 0; ; round += 1) {
      let isFirst = true;
      try {
        for await (const change of this.#watchOneServer(prefix, signal, wrapper)) {
          if (isFirst && needsReset) yield { type: 'reset' };
          isFirst = false;
          needsReset = true;
          round = 0;
          yield change;
        }
      } catch (error) {
        const isTransient =
          error instanceof TransportError ||
          (error instanceof KvError && error.code === 'KV_UNAVAILABLE');
        if (signal.aborted || !isTransient) throw error;
      }
      await this.failover.backOff(round, signal);
    }
  }

  /** Ends or throws when the server has lost the watch. */
  async *#watchOneServer(
    prefix: Uint8Array,
    signal: AbortSignal,
    wrapper: Wrapper | undefined,
  ): AsyncGenerator<Change> {
    const id = randomId(this.#random);
    const waitMs = Math.ceil(Math.min(MAX_POLL_MS, this.#timeoutMs / 6));
    const poll = (page: number): RemoteCall<{ server: NodeId; found: WatchPage | undefined }> => ({
      isWrite: false,
      signal,
      bookmark: undefined,
      wrapper,
      request: () => [POLL, id, page, prefix, this.#maxMessageBytes, waitMs],
      decode: (body, server) => ({ server, found: decodeChanges(body) }),
    });
    const first = await this.failover.call(poll(0));
    const { server } = first;
    try {
      for (let page = 1, { found } = first; found !== undefined; page += 1) {
        if (found.cursor !== first.found?.cursor) break;
        yield* found.changes;
        const send = () => this.failover.send(server, poll(page), 2 * waitMs);
        // One lost message must not cost a new listing.
        ({ found } = await send().catch((error) => {
          if (error instanceof TransportError && error.code === 'REQUEST_TIMED_OUT') return send();
          throw error;
        }));
      }
      this.failover.skip(server);
    } catch (error) {
      if (!signal.aborted) this.failover.skip(server);
      throw error;
    } finally {
      const unwatch: RemoteCall<void> = {
        isWrite: false,
        signal: undefined,
        bookmark: undefined,
        request: () => [UNWATCH, id],
        decode: () => {},
      };
      // If this fails, the server ends the watch when it has been idle or the connection drops.
      this.failover.send(server, unwatch, waitMs).catch(() => {});
    }
  }
}

function isServerList(value: unknown): boolean {
  return NAMES.accepts(value) && (value as unknown[]).length > 0;
}
