/**
 * Reads the replicas of any member for a backup, over the member transport.
 *
 * A reader is opened on one replica, which first makes sure that it has the acknowledged writes:
 *
 * - `'snapshot'`: an ordered store takes a snapshot, and every page comes from it.
 * - `'session'`: a multi-leader replica waits for a bookmark, and adds its own position to it.
 * - `'quorum'`: a leaderless replica delivers its hints and reconciles its keys.
 *
 * A `'stale'` reader confirms nothing, and so needs no quorum. It reads an ordered store's replica
 * to the end of its log, because a survivor cannot learn which of those writes committed.
 *
 * Every request is idempotent. A page travels in pieces, since it may exceed a message. A reader
 * that is not renewed expires, so that a dead member's backup pins no data.
 */
import type { Clock, Timer } from '@ds/clock';
import {
  bytes,
  checkOptions,
  type Fields,
  integer,
  name,
  oneOf,
  required,
  text,
} from '@ds/internal';
import {
  type BackendSnapshot,
  Bookmark,
  type Bounds,
  type Kv,
  KvError,
  type KvSnapshot,
  type Page,
} from '@ds/kv';
import { Requests, type Transport, TransportError } from '@ds/transport';
import type { Replica } from '../topologies/replica-interface.ts';
import { decodeRecords, encodeRecords, entryOfRecord, recordOfEntry } from './record-pages.ts';

export interface ReplicaReadersOptions {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: () => number;
  readonly health: { isStuck(member: string): boolean };
  readonly localReplica: (storeId: string, shard: number) => Replica | undefined;
}

export interface ReaderTarget {
  /** The name, for messages. */
  readonly store: string;
  readonly storeId: string;
  readonly shard: number;
  readonly kind: 'snapshot' | 'session' | 'quorum' | 'stale';
  readonly bookmark?: string;
}

export interface ReplicaReader extends Pick<KvSnapshot, 'range' | 'close'> {
  /** For `'session'`: the writes that the replica has. */
  readonly bookmark: string;
  /** False if the replica was still being filled when the reader opened. */
  readonly isComplete: boolean;
}

type ByteBounds = { readonly [Bound in 'gt' | 'gte' | 'lt' | 'lte']?: Uint8Array };

type Request = { readonly id: string } & (
  | ({ readonly type: 'open' } & ReaderTarget)
  | ({ readonly type: 'read'; readonly page: number; readonly offset: number } & ByteBounds)
  | { readonly type: 'renew' | 'close' }
);

interface Response {
  readonly bookmark?: string;
  readonly isComplete?: boolean;
  /** A piece of the encoded page, which has `length` bytes. */
  readonly piece?: Uint8Array;
  readonly length?: number;
  readonly more?: boolean;
}

interface Session {
  readonly opened: Promise<ReplicaReader>;
  expiry: Timer | undefined;
  last?: { readonly page: number; readonly read: Promise<{ bytes: Uint8Array; more: boolean }> };
}

const IDLE_MS = 60_000;
const RENEW_MS = 10_000;
const REQUEST_MS = 10_000;
/** A repair may have much to transfer. */
const REPAIR_MS = 600_000;
const READ_ATTEMPTS = 3;
const PAGE_ENTRIES = 1_000;

export class ReplicaReaders {
  readonly #options: ReplicaReadersOptions;
  readonly #requests: Requests<Request, Response>;
  readonly #sessions = new Map<string, Session>();

  constructor(options: ReplicaReadersOptions) {
    const { transport, clock, random } = options;
    this.#options = options;
    this.#requests = new Requests<Request, Response>({
      transport,
      clock,
      random,
      decodeRequest,
      decodeResponse,
      name: 'cluster-backup/1',
    });
    this.#requests.serve((_from, request, { signal }) => this.#answer(request, signal));
  }

  /** @throws {KvError} `KV_UNAVAILABLE`, also from the reader, if the member cannot serve it */
  async open(member: string, target: ReaderTarget, signal?: AbortSignal): Promise<ReplicaReader> {
    const { transport, clock, random, health } = this.#options;
    if (member === transport.self) return this.#openLocal(target, signal);
    const id = `${transport.self}/${random()}`;
    const ask = (request: Request): Promise<Response> =>
      this.#requests.request(member, request, { timeoutMs: REQUEST_MS, wait: true });
    // A lost renewal fails a later read, and a lost close is made up for by the expiry.
    const tell = (type: 'renew' | 'close'): void => void Promise.allSettled([ask({ type, id })]);
    const failed = (cause: unknown): KvError => {
      const replica = `shard ${target.shard} of store '${target.store}' on '${member}'`;
      const message = `cannot read ${replica}: ${(cause as Error).message}`;
      return new KvError('KV_UNAVAILABLE', message, { cause });
    };

    // The repair of a stuck member may never end.
    const timeoutMs = target.kind === 'quorum' && !health.isStuck(member) ? REPAIR_MS : REQUEST_MS;
    const { bookmark = '', isComplete = false } = await this.#requests
      .request(member, { type: 'open', id, ...target }, { timeoutMs, signal })
      .catch((cause) => {
        if (!this.#requests.isClosed()) tell('close');
        throw failed(cause);
      });
    const renew = (): void => {
      if (this.#requests.isClosed()) return;
      renewal = clock.setTimer(RENEW_MS, renew);
      tell('renew');
    };
    let renewal = clock.setTimer(RENEW_MS, renew);
    let pages = 0;
    return {
      bookmark,
      isComplete,
      range: (bounds = {}) =>
        readPage(ask, { type: 'read', id, page: ++pages, offset: 0, ...byteBounds(bounds) }).catch(
          (cause) => Promise.reject(failed(cause)),
        ),
      close: async () => {
        renewal.cancel();
        if (!this.#requests.isClosed()) tell('close');
      },
    };
  }

  close(): void {
    this.#requests.close();
    for (const id of [...this.#sessions.keys()]) this.#end(id);
  }

  async #openLocal(target: ReaderTarget, signal?: AbortSignal): Promise<ReplicaReader> {
    const replica = this.#options.localReplica(target.storeId, target.shard);
    if (!replica) throw new KvError('KV_UNAVAILABLE', 'the replica is not open');
    const kv: Kv & { repair?(): Promise<unknown> } = replica.kv;
    const state = { isComplete: replica.state().isComplete, bookmark: '' };
    if (target.kind === 'snapshot') return { ...(await kv.snapshot!({ signal })), ...state };
    const live = { ...state, range: (bounds?: Bounds) => kv.range(bounds), close: async () => {} };
    if (target.kind === 'stale') {
      if (replica.salvage) return { ...forwardReaderOf(await replica.salvage()), ...state };
      return { ...live, range: (bounds) => kv.range(bounds, { consistency: 'stale' }) };
    }
    if (target.kind === 'quorum') {
      await kv.repair!();
      return live;
    }
    const bookmark = new Bookmark(target.bookmark);
    await kv.range({ limit: 1 }, { consistency: 'session', bookmark, signal });
    return { ...live, bookmark: bookmark.toString() };
  }

  async #answer(request: Request, signal: AbortSignal): Promise<Response> {
    const { id } = request;
    if (request.type === 'close') {
      this.#end(id);
      return {};
    }
    if (request.type === 'open' && !this.#sessions.has(id)) {
      this.#sessions.set(id, { opened: this.#openLocal(request, signal), expiry: undefined });
    }
    const session = this.#sessions.get(id);
    if (!session) throw new KvError('KV_CLOSED', 'the member has restarted, or the reader expired');
    const reader = await session.opened.catch((error) => {
      this.#end(id);
      throw error;
    });
    if (!this.#sessions.has(id)) throw new KvError('KV_CLOSED', 'the reader was closed');
    session.expiry?.cancel();
    session.expiry = this.#options.clock.setTimer(IDLE_MS, () => this.#end(id));
    if (request.type !== 'read')
      return { bookmark: reader.bookmark, isComplete: reader.isComplete };

    const { page, offset } = request;
    // A delayed duplicate must not replace the current page: a live range would differ when reread.
    if (page < (session.last?.page ?? 0)) throw new KvError('KV_CLOSED', 'the page was replaced');
    if (session.last?.page !== page) {
      const read = reader
        .range(byteBounds(request))
        .then(({ entries, more }) => ({ bytes: encodeRecords(entries.map(recordOfEntry)), more }));
      session.last = { page, read };
    }
    const { bytes, more } = await session.last.read;
    const end = offset + Math.floor(this.#options.transport.maxMessageBytes / 2);
    return { piece: bytes.slice(offset, end), length: bytes.length, more };
  }

  #end(id: string): void {
    const session = this.#sessions.get(id);
    this.#sessions.delete(id);
    session?.expiry?.cancel();
    // The request that opens a reader reports its failure.
    void Promise.allSettled([session?.opened.then((reader) => reader.close())]);
  }
}

/** Supports the one bound by which a stale cut pages. */
function forwardReaderOf(snapshot: BackendSnapshot): Pick<ReplicaReader, 'range' | 'close'> {
  let isOpen = true;
  return {
    async range({ gt } = {}) {
      const gte = gt === undefined ? new Uint8Array(0) : Uint8Array.of(...(gt as Uint8Array), 0);
      return snapshot.range({ gte, lt: undefined, limit: PAGE_ENTRIES, reverse: false });
    },
    async close() {
      if (isOpen) snapshot.release();
      isOpen = false;
    },
  };
}

/** The member keeps one page per reader, so a reader's calls must not overlap. */
async function readPage(
  ask: (request: Request) => Promise<Response>,
  first: Request & { type: 'read' },
): Promise<Page> {
  let page: Uint8Array | undefined;
  for (let offset = 0, attempt = 1; ;) {
    let response: Response;
    try {
      response = await ask({ ...first, offset });
    } catch (error) {
      const isLost = error instanceof TransportError && error.remoteCode === undefined;
      if (isLost && attempt++ < READ_ATTEMPTS) continue;
      throw error;
    }
    page ??= new Uint8Array(response.length!);
    page.set(response.piece!, offset);
    offset += response.piece!.length;
    attempt = 1;
    if (offset === page.length) {
      return { entries: decodeRecords(page).map(entryOfRecord), more: response.more === true };
    }
  }
}

function byteBounds({ gt, gte, lt, lte }: Bounds): ByteBounds {
  const given = Object.entries({ gt, gte, lt, lte }).filter(([, bound]) => bound !== undefined);
  return Object.fromEntries(given);
}

const REQUEST_FIELDS: Readonly<Record<Request['type'], Fields<object>>> = {
  open: {
    store: required(name),
    storeId: required(name),
    shard: required(integer(0)),
    kind: required(oneOf('snapshot', 'session', 'quorum', 'stale')),
    bookmark: text,
  },
  read: {
    page: required(integer(1)),
    offset: required(integer(0)),
    gt: bytes,
    gte: bytes,
    lt: bytes,
    lte: bytes,
  },
  renew: {},
  close: {},
};

function decodeRequest(plain: unknown): Request {
  const fields = {
    type: required(oneOf(...Object.keys(REQUEST_FIELDS))),
    id: required(name),
    ...REQUEST_FIELDS[(plain as Request).type],
  };
  return checkOptions<object>('a backup request', plain as object, fields) as Request;
}

function decodeResponse(plain: unknown): Response {
  return checkOptions<Response>('a backup response', plain as Response, {
    bookmark: text,
    isComplete: oneOf(true, false),
    piece: bytes,
    length: integer(0, 2 ** 26),
    more: oneOf(true, false),
  });
}
