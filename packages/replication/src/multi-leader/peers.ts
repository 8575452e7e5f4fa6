/** Requests between leaders, and the state of each peer as its latest header reports it. */
import { KvError } from '@ds/kv';
import { type NodeId, Requests } from '@ds/transport';
import { joinVectors, surplus, type Vector } from './causality.ts';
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
  type Request,
  type Response,
  type Result,
} from './messages.ts';
import type { Replica } from './replica.ts';

export class Peer {
  readonly id: NodeId;
  session = 0;
  /** The changes that the peer has stored in `session`. */
  vector: Vector = new Map();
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
    const { transport, clock, name, random } = replica.settings;
    this.#replica = replica;
    this.#requests = new Requests({
      transport,
      clock,
      name,
      random,
      decodeRequest,
      decodeResponse,
    });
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

  serve(handlers: Handlers, onRequest: (peer: Peer) => void): void {
    const { self, configuration } = this.#replica.settings;
    this.#requests.serve(async (from, [protocol, theirs, header, method, argument]) => {
      if (protocol !== PROTOCOL || theirs !== configuration) {
        throw new KvError(
          'KV_REJECTED',
          `${self} runs protocol ${PROTOCOL} with ${configuration}, but ${from} runs protocol ` +
            `${protocol} with ${theirs}; give all leaders the same version and settings`,
        );
      }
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
    timeoutMs: number = this.#replica.settings.timeoutMs / 2,
  ): Promise<[Result<M>, Header]> {
    const { configuration } = this.#replica.settings;
    const request: Request = [PROTOCOL, configuration, this.#header(peer), method, argument];
    try {
      const options = { timeoutMs, ...(signal && { signal }) };
      const [header, plain] = await this.#requests.request(peer.id, request, options);
      const result = decodeResult(method, plain);
      this.#accept(peer, header);
      return [result, header];
    } catch (cause) {
      const { remoteCode, message } = Object(cause);
      if (remoteCode !== 'KV_REJECTED' && remoteCode !== 'KV_CORRUPT') throw cause;
      throw new KvError(remoteCode, message, { cause });
    }
  }

  close(): void {
    this.#requests.close();
  }

  #lists({ id }: Peer): boolean {
    return this.neighbors.has(id) && !this.#replica.metadata.left && !this.#replica.gone.has(id);
  }

  #header(peer: Peer): Header {
    const { writer, settings, metadata } = this.#replica;
    // An error that the peer itself reported has a transport error as its cause.
    const { problem } = peer;
    const isOurs = problem instanceof KvError && !Object(problem.cause).remoteCode;
    const refusal = isOurs ? refusalOf(problem) : null;
    return [writer, settings.clock.now(), metadata.vector, this.#lists(peer), refusal];
  }

  #accept(peer: Peer, [session, wallMs, vector, listsUs, refusal]: Header): void {
    const before = session === peer.session ? peer.vector : new Map();
    peer.session = session;
    peer.vector = joinVectors(before, vector);
    if (surplus(peer.vector, before) > 0) peer.progress += 1;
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
