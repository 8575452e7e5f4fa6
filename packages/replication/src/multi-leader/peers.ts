/**
 * Requests between leaders, and the state of each peer as its headers report it.
 *
 * Invariants: `Peer.vector` is a lower bound on what the peer has stored in its current session.
 * Leaders with different installation ids exchange nothing but those ids.
 */

import { KvError } from '@ds/kv';
import type { NodeId, Requests } from '@ds/transport';
import type { Dot } from '../conflicts/key-state.ts';
import { openRequests } from '../peer-requests.ts';
import { areForeign } from '../recovery/installation.ts';
import { covers, extend, type Origin, originOf, vectorOf } from './causality.ts';
import {
  type Argument,
  decodeRequest,
  decodeResponse,
  decodeResult,
  type Header,
  type Method,
  PROTOCOL,
  REFUSALS,
  type Refusal,
  type Rejection,
  type Request,
  type Response,
  type Result,
} from './messages.ts';
import type { Replica } from './replica.ts';
import { digestOf, type VectorPage } from './version-vector.ts';

export class Peer {
  readonly id: NodeId;
  session = 0;
  /** The changes that the peer has stored in `session`. */
  vector: Map<number, Origin> = new Map();
  /** The digest of the peer's archive: as last reported, and when `vector` last included it. */
  archiveDigest = 0;
  knownDigest = 0;
  /** Changes that an earlier session reported and that this leader has not received. */
  unreceived: readonly Origin[] = [];
  /** The peer's installation id, while it differs from this leader's. */
  foreignId: string | undefined;
  heardAt: number = Number.NEGATIVE_INFINITY;
  listsUs = false;
  /** Increases when changes or snapshot pages move in either direction. */
  progress = 0;
  /** Why the last pull failed. A `KvError` is a refusal; other errors come from the network. */
  problem: unknown;
  /** Why the peer has stopped applying this leader's changes. */
  refusal: KvError | undefined;

  constructor(id: NodeId) {
    this.id = id;
  }

  get error(): KvError | undefined {
    return this.problem instanceof KvError ? this.problem : this.refusal;
  }
}

export type Handlers = {
  [M in Method]: (
    peer: Peer,
    argument: Argument<M>,
    header: Header,
  ) => Result<M> | Promise<Result<M>>;
};

export class Peers {
  readonly all: Map<NodeId, Peer> = new Map();
  neighbors: ReadonlySet<NodeId> = new Set();
  readonly #replica: Replica;
  readonly #requests: Requests<Request, Response>;

  constructor(replica: Replica) {
    const { settings } = replica;
    this.#replica = replica;
    this.#requests = openRequests(settings, settings.name, decodeRequest, decodeResponse);
  }

  get isClosed(): boolean {
    return this.#requests.isClosed();
  }

  get(id: NodeId): Peer {
    if (!this.all.has(id)) this.all.set(id, new Peer(id));
    return this.all.get(id)!;
  }

  /** Whether this leader lists the peer, or the peer has recently said that it lists this leader. */
  isLinked(peer: Peer): boolean {
    const { clock, timeoutMs } = this.#replica.settings;
    return this.#lists(peer) || (peer.listsUs && clock.monotonic() - peer.heardAt < timeoutMs);
  }

  /** Whether this leader lists the peer, or has recently received a request from it. */
  isInContact(peer: Peer): boolean {
    const { clock, timeoutMs } = this.#replica.settings;
    return this.#lists(peer) || clock.monotonic() - peer.heardAt < timeoutMs;
  }

  serve(handlers: Handlers, onRequest: (peer: Peer) => void): void {
    this.#requests.serve(async (from, request): Promise<Response> => {
      const [protocol, , header, method, argument] = request;
      const rejection = this.#check(from, request);
      if (rejection && protocol === PROTOCOL) return [null, rejection];
      if (rejection) throw new KvError('KV_REJECTED', rejection[0]);
      const peer = this.get(from);
      this.#accept(peer, header);
      onRequest(peer);
      const result = await handlers[method](peer, argument as never, header);
      return [this.#header(peer), result];
    });
  }

  /** Resolves with the result and the header of the response. */
  async call<M extends Method>(
    peer: Peer,
    method: M,
    argument: Argument<M>,
    signal?: AbortSignal,
  ): Promise<[Result<M>, Header]> {
    const { configuration, timeoutMs } = this.#replica.settings;
    const request: Request = [PROTOCOL, configuration, this.#header(peer), method, argument];
    let response: Response;
    try {
      const options = { timeoutMs: timeoutMs / 2, ...(signal && { signal }) };
      response = await this.#requests.request(peer.id, request, options);
    } catch (cause) {
      const { remoteCode, message } = Object(cause);
      if (remoteCode !== 'KV_REJECTED' && remoteCode !== 'KV_CORRUPT') throw cause;
      throw new KvError(remoteCode, message, { cause });
    }
    if (response[0] === null) throw this.#rejected(peer, response[1]);
    const [header, plain] = response;
    const result = decodeResult(method, plain);
    this.#accept(peer, header);
    return [result, header];
  }

  /**
   * Fetches the archived part of the peer's version vector, because message headers carry only its
   * recent part, the frontier. Reads the entries from the newest down, and stops once the digest of
   * the remaining ones equals that of this leader's own.
   */
  async learnArchive(peer: Peer): Promise<void> {
    const { session, archiveDigest, vector } = peer;
    for (let cursor: Dot | null = null; ;) {
      const [page, header]: [VectorPage, Header] = await this.call(peer, 'vector', cursor);
      if (header[0] !== session) throw new Error(`${peer.id} has restarted`);
      const [entries, restDigest] = page;
      if (extend(vector, entries)) peer.progress += 1;
      if (restDigest === 0 || entries.length === 0) break;
      cursor = originOf(entries.at(-1)!);
      const ours = this.#replica.versions.below(cursor);
      if (digestOf(ours) !== restDigest) continue;
      extend(vector, ours);
      break;
    }
    if (peer.vector === vector) peer.knownDigest = archiveDigest;
  }

  close(): void {
    this.#requests.close();
  }

  #lists({ id }: Peer): boolean {
    return this.neighbors.has(id) && !this.#replica.metadata.left && !this.#replica.gone.has(id);
  }

  /** Returns why a request must not be served, if there is a reason. */
  #check(from: NodeId, [protocol, theirs, header]: Request): Rejection | undefined {
    const { self, configuration } = this.#replica.settings;
    const { installationId } = this.#replica.metadata;
    if (protocol !== PROTOCOL || theirs !== configuration) {
      const message =
        `${self} runs protocol ${PROTOCOL} with ${configuration}, but ${from} runs protocol ` +
        `${protocol} with ${theirs}; give all leaders the same version and settings`;
      return [message, null];
    }
    const theirId = header[6] ?? undefined;
    if (!areForeign(installationId, theirId)) return undefined;
    const heardAt = this.#replica.settings.clock.monotonic();
    Object.assign(this.get(from), { foreignId: theirId, listsUs: false, heardAt });
    const message =
      `${self} belongs to installation ${installationId}, but ${from} to ${theirId}; ` +
      'restart the misplaced leader on its own disk or on an empty one';
    return [message, installationId!];
  }

  #rejected(peer: Peer, [message, installationId]: Rejection): KvError {
    peer.foreignId = installationId ?? undefined;
    return new KvError('KV_REJECTED', message, { cause: { remoteCode: 'KV_REJECTED' } });
  }

  #header(peer: Peer): Header {
    const { session, settings, metadata, versions } = this.#replica;
    // An error that the peer itself reported has a cause with a `remoteCode`.
    const { problem } = peer;
    const isOurs = problem instanceof KvError && !Object(problem.cause).remoteCode;
    const refusal = isOurs ? refusalOf(problem) : null;
    const [wallMs, listsPeer] = [settings.clock.now(), this.#lists(peer)];
    const { frontier, archiveDigest } = versions;
    const installationId = metadata.installationId ?? null;
    return [session, wallMs, frontier, listsPeer, refusal, archiveDigest, installationId];
  }

  #beginSession(peer: Peer, session: number): void {
    const reported = [...peer.vector.values(), ...peer.unreceived];
    const unreceived = reported.filter((each) => !covers(this.#replica.vector, each));
    peer.unreceived = [...vectorOf(unreceived).values()];
    peer.session = session;
    peer.vector = new Map();
    peer.knownDigest = 0;
  }

  #accept(peer: Peer, header: Header): void {
    const [session, wallMs, frontier, listsUs, refusal, archiveDigest] = header;
    if (session !== peer.session) this.#beginSession(peer, session);
    if (extend(peer.vector, frontier)) peer.progress += 1;
    peer.archiveDigest = archiveDigest;
    peer.foreignId = undefined;
    peer.heardAt = this.#replica.settings.clock.monotonic();
    peer.listsUs = listsUs;
    peer.refusal = refusal ? errorOf(peer, refusal) : undefined;
    this.#replica.time.sample(peer.id, wallMs);
  }
}

/** The codes that are not listed concern only the local engine, and mean that nothing was done. */
export function refusalOf({ code, message, key }: KvError): Refusal {
  return [REFUSALS.find((each) => each === code) ?? 'KV_UNAVAILABLE', message, key ?? null];
}

export function errorOf(peer: Peer, [code, message, key]: Refusal): KvError {
  return new KvError(code, `leader ${peer.id}: ${message}`, { key: key ?? undefined });
}
