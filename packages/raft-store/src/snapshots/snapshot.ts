/**
 * The side of `store.snapshot()` that runs in the caller's process. It reads with the same code as
 * the live store, but through a router with a fixed configuration. That router sends each read to
 * the replica that keeps the shard's part of the snapshot (replica/pins.ts), not to the current
 * leader.
 */
import type { Timer } from '@ds/clock';
import { eitherSignal, offAbort, onAbort, orAborted } from '@ds/internal';
import { createKv, type Entry, type Guarantees, type Kv, KvError } from '@ds/kv';
import type { IndexQuery } from '@ds/shard';
import { CommittedReader } from '../coordinator/committed-reader.ts';
import type { Committer } from '../coordinator/committer.ts';
import { type Found, ItemReader, type Scan, type Scanned } from '../coordinator/item-reader.ts';
import { CURRENT, PlainCalls } from '../coordinator/plain-calls.ts';
import { type Call, Router } from '../coordinator/router.ts';
import { ShardLink, TIMEOUT_MS } from '../coordinator/shard-link.ts';
import { Decoder, encode, NOTHING, textOf } from '../format/codec.ts';
import type { Key } from '../format/keys.ts';
import {
  type Description,
  type Level,
  type RequestKind,
  readProgress,
} from '../format/messages.ts';
import {
  decodePins,
  encodeJson,
  PIN_LEASE_MS,
  SNAPSHOT_RELEASE,
  type SnapshotPins,
} from '../format/snapshots.ts';
import { Queries, type QueryPage } from '../indexes/queries.ts';
import { ScanThrottle } from './scan-throttle.ts';
import { askReplica, takeSnapshot, unpin } from './take.ts';

const RENEW_MS = PIN_LEASE_MS / 4;
/** A member may need several attempts at a cut, on a store with slow disks. */
const TAKE_MS = 4 * TIMEOUT_MS;

class PinnedLink extends ShardLink {
  readonly #router: PinnedRouter;

  constructor(router: PinnedRouter, shard: number) {
    super(router, shard);
    this.#router = router;
  }

  /** @param body a read request, or nothing to renew the lease */
  override async request(
    _kind: RequestKind,
    body: Uint8Array,
    deadlineMs: number,
  ): Promise<Uint8Array> {
    const router = this.#router;
    const { pins, timeMs } = router.snapshot;
    const { id, member } = pins[this.shard]!;
    const request = encode((out) => {
      out.key(id);
      out.integer(timeMs);
      out.bytes(body);
    }, undefined);
    for (let round = 0; ; round += 1) {
      router.closed.throwIfAborted();
      const reply = await askReplica(router, this.shard, member, 'read-pinned', request);
      if (reply.status === 'ok') {
        if (body.length > 0) {
          router.throttle.observe(this.shard, readProgress(new Decoder(reply.body)).position);
        }
        return reply.body;
      }
      if (reply.status === 'denied') throw this.errorOf(reply);
      const part = `shard ${this.shard} of the snapshot of store '${router.name}' is on '${member}'`;
      const problem = `${part}: ${textOf(reply.body)}`;
      if (reply.status === 'rejected')
        throw new KvError('KV_CLOSED', `${problem}; take a new snapshot`);
      if (router.clock.monotonic() >= deadlineMs) {
        throw new KvError('KV_UNAVAILABLE', `${problem}; try again, or take a new snapshot`);
      }
      await router.backOff(round + 2, { signal: undefined });
    }
  }
}

class PinnedRouter extends Router {
  readonly snapshot: SnapshotPins;
  readonly throttle: ScanThrottle;

  constructor(live: Router, snapshot: SnapshotPins) {
    super({ ...live, config: snapshot.config });
    this.snapshot = snapshot;
    this.throttle = new ScanThrottle(live.clock);
  }

  protected override linkTo(shard: number): ShardLink {
    return new PinnedLink(this, shard);
  }

  /**
   * A query calls this to fetch a newer configuration if it does not find its index. The
   * configuration of a snapshot never changes, so the result has none.
   */
  override async describe(): Promise<Description & { config?: never }> {
    return { sequence: 0, lastDeletion: 0, logEnd: 0 };
  }

  /** The network belongs to the live store. */
  override close(reason: KvError): void {
    this.closeRoutes(reason);
  }
}

/** Hides the keys that had expired, as a stale read does, and never writes. */
class PinnedReader extends CommittedReader {
  override get(key: Key, _level: Level, call: Call): Promise<Found> {
    return super.get(key, 'stale', call);
  }

  override scan(scan: Scan, _level: Level, call: Call): Promise<Scanned> {
    return super.scan(scan, 'stale', call);
  }
}

export interface SnapshotParts {
  readonly router: Router;
  readonly committer: Committer;
  readonly guarantees: Guarantees;
  /** Whether this process is a member, which takes the cut itself. */
  readonly isMember: boolean;
}

export class Snapshot {
  readonly kv: Kv;
  /** On the wall clock of the replicas. */
  readonly takenAtMs: number;
  readonly expiresAtMs: number;
  readonly #live: Router;
  readonly #router: PinnedRouter;
  readonly #queries: Queries;
  readonly #endsAtMs: number;
  #timer: Timer | undefined;

  static async open(
    parts: SnapshotParts,
    lifetimeMs: number,
    given: AbortSignal | undefined,
  ): Promise<Snapshot> {
    const { router } = parts;
    const signal = eitherSignal(given, router.closed);
    const isSupported = (): boolean => (router.config.release ?? 0) >= SNAPSHOT_RELEASE;
    if (!isSupported()) await orAborted(router.describe(0), signal);
    if (!isSupported()) {
      const message = `a snapshot of store '${router.name}' works once every member has reported its release; start or remove those that are down`;
      throw new KvError('KV_UNSUPPORTED', message);
    }
    const startMs = router.clock.monotonic();
    const request = { id: router.newTransactionId(), lifetimeMs };
    const ask = (): Promise<Uint8Array> =>
      router.route(0).link.request('snapshot', encodeJson(request), startMs + TAKE_MS);
    const snapshot = parts.isMember
      ? await takeSnapshot(router, request, signal)
      : decodePins(await orAborted(ask(), signal));
    return new Snapshot(parts, snapshot, lifetimeMs, startMs);
  }

  private constructor(
    parts: SnapshotParts,
    snapshot: SnapshotPins,
    lifetimeMs: number,
    startMs: number,
  ) {
    const router = new PinnedRouter(parts.router, snapshot);
    const items = new ItemReader(router);
    const reader = new PinnedReader(items, parts.committer, false);
    const calls = new PlainCalls(router, reader, parts.committer, CURRENT);
    const readOnly = (): never => {
      throw new KvError('KV_UNSUPPORTED', 'a snapshot is read-only; use its store');
    };
    this.#live = parts.router;
    this.#router = router;
    this.#queries = new Queries(router, items, reader);
    this.#endsAtMs = startMs + lifetimeMs;
    this.takenAtMs = snapshot.timeMs;
    this.expiresAtMs = snapshot.timeMs + lifetimeMs;
    this.kv = createKv({
      guarantees: parts.guarantees,
      get: (key, call) => this.#whileOpen(() => calls.get(key, call)),
      range: (page, call) => this.#page(() => calls.range(page, call), call.signal),
      write: readOnly,
      watch: readOnly,
      close: async () => this.#close('the snapshot is closed'),
    });
    onAbort(parts.router.closed, this.#onStoreClosed);
    this.#renewLater();
  }

  query(
    index: string,
    query: IndexQuery | undefined,
    signal: AbortSignal | undefined,
  ): Promise<QueryPage> {
    return this.#page(() => this.#queries.page(index, query, this.#router.begin(signal)), signal);
  }

  #page<Page extends { readonly entries: readonly Entry[] }>(
    read: () => Promise<Page>,
    signal: AbortSignal | undefined,
  ): Promise<Page> {
    const { throttle, closed } = this.#router;
    return throttle.page(() => this.#whileOpen(read), eitherSignal(signal, closed));
  }

  async #whileOpen<T>(read: () => Promise<T>): Promise<T> {
    this.#closeIfExpired();
    this.#router.closed.throwIfAborted();
    return read();
  }

  #closeIfExpired(): void {
    if (this.#router.clock.monotonic() < this.#endsAtMs) return;
    this.#close(
      'the snapshot has reached the end of its lifetime; take a new one, with a larger lifetimeMs',
    );
  }

  #renewLater(): void {
    const router = this.#router;
    const delayMs = Math.min(RENEW_MS, Math.max(0, this.#endsAtMs - router.clock.monotonic()));
    this.#timer = router.clock.setTimer(delayMs, () => {
      this.#closeIfExpired();
      if (router.closed.aborted) return;
      // A failed renewal shows in a later read.
      void Promise.allSettled(
        router.snapshot.pins.map((_, shard) =>
          router.route(shard).link.request('read-pinned', NOTHING, router.begin().deadlineMs),
        ),
      );
      this.#renewLater();
    });
  }

  readonly #onStoreClosed = (): void => this.#close('the store of the snapshot is closed');

  #close(why: string): void {
    const router = this.#router;
    if (router.closed.aborted) return;
    this.#timer?.cancel();
    offAbort(this.#live.closed, this.#onStoreClosed);
    router.close(new KvError('KV_CLOSED', why));
    for (const [shard, pin] of router.snapshot.pins.entries()) void unpin(router, shard, pin);
  }
}
