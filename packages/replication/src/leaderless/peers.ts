/**
 * Sessions with the other nodes.
 *
 * A handshake checks the peer's configuration, lets each side detect that its own disk is outdated,
 * and issues a token. Requests carry the token and a sequence number, so none is executed twice or
 * after a restart. Reads and writes of one tick share a request per peer, which belongs to the trace
 * of the first of them. A write that needs no answer from a peer may wait `LAG_MS` for others.
 *
 * Invariant: key states pass only between nodes of one installation that both know the latest
 * tombstone collection.
 */

import type { Timer } from '@ds/clock';
import { captureTraceScope, type TraceScope } from '@ds/internal';
import { Sessions } from '@ds/internal/calls';
import { KvError } from '@ds/kv';
import { ChunkedRequests } from './chunked-requests.ts';
import {
  type Argument,
  decodeResult,
  type Header,
  type Method,
  type Pair,
  PROTOCOL,
  type Request,
  type Response,
  type Result,
} from './messages.ts';
import type { LocalNode } from './node.ts';

export interface Reply<T> {
  readonly result: T;
  /** Whether the replica counted towards quorums while it executed the call. */
  readonly ready: boolean;
}

export type Handlers = {
  [M in Exclude<Method, 'hello' | 'seal'>]: (
    argument: Argument<M>,
  ) => Result<M> | Promise<Result<M>>;
};

/** A call that the peer certainly did not execute. */
export class NotExecuted extends Error {}

/** Receives the reply to one key of a batch, or why there is none. Must not throw. */
export type OnReply<T> = (reply: Reply<T> | undefined, error?: unknown) => void;

interface Queued<Item, T> {
  readonly item: Item;
  readonly bytes: number;
  readonly incarnation: number;
  readonly scope: TraceScope | undefined;
  readonly onReply: OnReply<T>;
}

class Peer {
  token = 0;
  sequence = 0;
  handshake: Promise<void> | undefined;
  responsive = false;
  ready = false;
  probing = false;
  heardAt = Number.NEGATIVE_INFINITY;
  problem: unknown;
  /** Higher if it was more recently among the first to acknowledge a write. */
  promptness = 0;
  /** Whether its queues are sent at the end of the tick. */
  isDue = false;
  /** The batches that it has not answered yet. */
  batches = 0;
  read: Queued<Uint8Array, Uint8Array | null>[] = [];
  apply: Queued<Pair, number>[] = [];
}

const NOT_SENT = ['REQUEST_UNREACHABLE', 'REQUEST_SATURATED'];
const CARRY_NO_DATA: readonly Method[] = ['ping', 'sync', 'progress', 'capacity'];
const MAX_BATCH_ITEMS = 1024;
const LAG_MS = 10;

export class Peers {
  readonly #node: LocalNode;
  readonly #requests: ChunkedRequests;
  readonly #peers = new Map<string, Peer>();
  readonly #sessions: Sessions;
  readonly #unsubscribe: () => void;
  #flushing = false;
  #lagTimer: Timer | undefined;
  #raceAt = 0;
  #promptness = 0;

  constructor(node: LocalNode) {
    const { settings } = node;
    this.#node = node;
    this.#sessions = new Sessions(settings.random);
    this.#requests = new ChunkedRequests(settings);
    this.#unsubscribe = settings.transport.onPeer(({ kind, peer }) => {
      const known = this.#peers.get(peer);
      if (known !== undefined) known.token = 0;
      const isMember = node.placement.nodes.includes(peer);
      if (kind === 'up' && isMember) this.probe(peer);
      if (kind !== 'up' && !isMember) {
        node.installation.forget(peer);
        node.time.forget(peer);
      }
    });
  }

  serve(handlers: Handlers): void {
    this.#requests.serve((from, request) => this.#handle(handlers, from, request));
  }

  /** The other nodes of the active views. */
  others(): string[] {
    return this.#node.placement.nodes.filter((id) => id !== this.#node.settings.self);
  }

  isReachable(id: string): boolean {
    if (id === this.#node.settings.self) return this.#node.usable;
    const peer = this.#peer(id);
    return peer.token !== 0 && peer.responsive && this.#node.settings.isAlive(id);
  }

  isReady(id: string): boolean {
    if (id === this.#node.settings.self) return this.#node.ready;
    return this.isReachable(id) && this.#peer(id).ready;
  }

  /** Ends all sessions, so that each peer is met anew. */
  endSessions(): void {
    this.#sessions.clear();
    for (const peer of this.#peers.values()) {
      Object.assign(peer, { token: 0, responsive: false, problem: undefined });
    }
  }

  heardAt(id: string): number {
    return this.#peer(id).heardAt;
  }

  /** Why the last request to the peer failed, if it did. */
  problem(id: string): unknown {
    return this.#peers.get(id)?.problem;
  }

  /** Exchanges headers with the peer, unless an exchange is in progress. */
  probe(id: string): void {
    const peer = this.#peer(id);
    if (peer.probing || id === this.#node.settings.self) return;
    peer.probing = true;
    const done = (): void => {
      peer.probing = false;
    };
    // A failure is recorded as the peer's problem.
    this.call(id, 'ping', null).then(done, done);
  }

  /** Records that the peer was among the first to acknowledge a write. */
  notePrompt(id: string): void {
    this.#peer(id).promptness = ++this.#promptness;
  }

  /** False for one write in each fifth of a tick, which finds the promptest peers again. */
  allowsLag(): boolean {
    const { clock, tickMs } = this.#node.settings;
    const now = clock.monotonic();
    if (now < this.#raceAt) return true;
    this.#raceAt = now + tickMs / 5;
    return false;
  }

  /** This node first, then the peers that were most recently prompt. */
  byPromptness(ids: readonly string[]): string[] {
    const { self } = this.#node.settings;
    const rank = (id: string) => (id === self ? this.#promptness + 1 : this.#peer(id).promptness);
    const sorted = ids.slice();
    // An insertion sort, which for a few replicas is several times faster than `toSorted`.
    for (let next = 1; next < ids.length; next += 1) {
      const id = ids[next]!;
      let at = next;
      for (; at > 0 && rank(sorted[at - 1]!) < rank(id); at -= 1) sorted[at] = sorted[at - 1]!;
      sorted[at] = id;
    }
    return sorted;
  }

  queueRead(id: string, key: Uint8Array, onReply: OnReply<Uint8Array | null>): void {
    const peer = this.#peer(id);
    peer.read.push(this.#queued(key, key.length + 4, onReply));
    this.#schedule(peer);
  }

  queueApply(id: string, pair: Pair, onReply: OnReply<number>, mayLag = false): void {
    const peer = this.#peer(id);
    peer.apply.push(this.#queued(pair, pair[0].length + pair[1].length + 12, onReply));
    if (!mayLag) this.#schedule(peer);
    else this.#lagTimer ??= this.#node.settings.clock.setTimer(LAG_MS, () => this.#flush(true));
  }

  read(id: string, key: Uint8Array): Promise<Reply<Uint8Array | null>> {
    return promised((onReply) => this.queueRead(id, key, onReply));
  }

  apply(id: string, pair: Pair): Promise<Reply<number>> {
    return promised((onReply) => this.queueApply(id, pair, onReply));
  }

  async call<M extends Method>(
    id: string,
    method: M,
    argument: Argument<M>,
    timeoutMs: number = this.#node.settings.timeoutMs / 2,
  ): Promise<Reply<Result<M>>> {
    const node = this.#node;
    const peer = this.#peer(id);
    const { incarnation } = node;
    const wasReachable = peer.token !== 0 && peer.responsive;
    try {
      if (peer.token === 0 && method !== 'hello') {
        peer.handshake ??= this.#shakeHands(id, peer).finally(() => {
          peer.handshake = undefined;
        });
        await peer.handshake;
      }
      if (incarnation !== node.incarnation) throw new NotExecuted('the local replica was outdated');
      const { token } = peer;
      const sequence = method === 'hello' ? 0 : ++peer.sequence;
      const request: Request = [this.#header(id, node.ready), token, sequence, method, argument];
      const [header, outcome, plain] = await this.#requests.request(id, request, timeoutMs);
      if (outcome === 'reset') {
        if (peer.token === token) peer.token = 0;
        throw new Error(`${id} has restarted or reset the session`);
      }
      const result = outcome === 'ok' ? decodeResult(method, plain) : undefined;
      if (method === 'hello') {
        node.vet(id, header[0]);
        node.witness(id, (result as Result<'hello'>)[1]);
      }
      this.#acceptHeader(id, peer, header, method !== 'hello');
      peer.problem = undefined;
      if (!wasReachable) node.changed();
      if (
        outcome === 'retry' ||
        (incarnation !== node.incarnation && method !== 'hello' && method !== 'write')
      ) {
        throw new NotExecuted(`${id} is not ready for ${method}`);
      }
      return { result: result as Result<M>, ready: header[3] };
    } catch (error) {
      if (error instanceof NotExecuted) throw error;
      const { code, remoteCode, message } = error as Record<string, string>;
      const rejected = remoteCode === 'KV_REJECTED' || code === 'KV_REJECTED';
      peer.problem = rejected ? new KvError('KV_REJECTED', message!, { cause: error }) : error;
      if (node.settings.clock.monotonic() - peer.heardAt >= timeoutMs || rejected) {
        peer.responsive = false;
      }
      if (rejected) peer.token = 0;
      throw NOT_SENT.includes(code!) ? new NotExecuted(message, { cause: error }) : peer.problem;
    }
  }

  close(): void {
    this.#flush(true);
    this.#unsubscribe();
    this.#requests.close();
  }

  #peer(id: string): Peer {
    return this.#peers.getOrInsertComputed(id, () => new Peer());
  }

  #remembered(id: string): [node: string, generation: number] | undefined {
    return this.#node.replica.metadata.peers.find(([node]) => node === id);
  }

  async #shakeHands(id: string, peer: Peer): Promise<void> {
    const node = this.#node;
    if (node.storingId) await node.storingId;
    const remembered = this.#remembered(id)?.[1] ?? 0;
    const hello: Argument<'hello'> = [PROTOCOL, node.configuration, node.randomId(), remembered];
    const { result } = await this.call(id, 'hello', hello, node.settings.tickMs * 4);
    peer.token = result[0];
    node.time.observe(result[2]);
    node.changed();
  }

  #header(id: string, ready: boolean): Header {
    const { replica, settings } = this.#node;
    // Send 0 until the peer has told us which generation it remembers of this disk. That report is
    // how an old copy is detected, so our own messages must not alter it first.
    const generation = this.#node.hasWitness(id) ? replica.generation : 0;
    return [replica.metadata.membership, generation, settings.clock.now(), ready];
  }

  /** Processes a header, and returns whether the sender's data may be accepted. */
  #acceptHeader(id: string, peer: Peer, header: Header, inSession: boolean): boolean {
    const node = this.#node;
    const [membership, generation, wallMs, ready] = header;
    const current = node.learn(id, membership);
    node.time.sample(id, wallMs);
    // Record the peer's generation only after the handshake, in which the peer compares its disk
    // with the generation that we remembered until now.
    const remembered = inSession ? this.#remembered(id) : undefined;
    if (remembered !== undefined) remembered[1] = Math.max(remembered[1], generation);
    else if (inSession && generation > 0 && node.placement.nodes.includes(id)) {
      node.replica.metadata.peers.push([id, generation]);
      void node.replica.save();
    }
    const changed = !peer.responsive || peer.ready !== ready;
    peer.heardAt = node.settings.clock.monotonic();
    peer.responsive = true;
    peer.ready = ready;
    if (changed) node.changed();
    return current;
  }

  async #handle(handlers: Handlers, from: string, request: Request): Promise<Response> {
    const node = this.#node;
    const [header, token, sequence, method, argument] = request;
    if (method === 'hello') {
      if (node.storingId) await node.storingId;
      return this.#greet(from, header, argument as Argument<'hello'>);
    }
    const session = this.#sessions.find(from, token);
    if (session === undefined) return [this.#header(from, false), 'reset', null];
    if (!session.window.admit(sequence)) throw new Error('a duplicate or outdated request');
    const peer = this.#peer(from);
    const current = this.#acceptHeader(from, peer, header, true);
    if (method === 'seal') {
      session.window.seal(sequence);
      await node.replica.save();
      return [this.#header(from, node.ready), 'ok', null];
    }
    // A node outside the view takes no part in tombstone collection, so it may hold values whose
    // tombstones are gone. It must not send key states.
    const isOutsider = method === 'apply' && !node.placement.nodes.includes(from);
    if (!CARRY_NO_DATA.includes(method) && (!current || !node.usable || isOutsider)) {
      return [this.#header(from, node.ready), 'retry', null];
    }
    if (method === 'apply' && node.replica.isSaturated) {
      return [this.#header(from, node.ready), 'retry', null];
    }
    const { ready, incarnation } = node;
    const result = await handlers[method](argument as never);
    if (incarnation !== node.incarnation && method !== 'write')
      return [this.#header(from, false), 'retry', null];
    return [this.#header(from, ready && node.ready), 'ok', result];
  }

  #greet(from: string, header: Header, hello: Argument<'hello'>): Response {
    const node = this.#node;
    const [protocol, configuration, nonce, remembered] = hello;
    if (protocol !== PROTOCOL || configuration !== node.configuration) {
      throw new KvError(
        'KV_REJECTED',
        `${node.settings.self} runs protocol ${PROTOCOL} with ${node.configuration}, but ${from} ` +
          `runs protocol ${protocol} with ${configuration}; give all nodes the same settings`,
      );
    }
    const peer = this.#peer(from);
    const wasForeign = node.installation.isForeign(from);
    try {
      node.vet(from, header[0]);
    } catch (error) {
      // A rejection carries no header, so the peer learns this node's installation from a hello.
      if (!wasForeign && node.installation.isForeign(from)) this.probe(from);
      throw error;
    }
    // A delayed `hello` may have been sent before this disk was lost. It can prove that the disk is
    // outdated, but never that the disk is current.
    if (node.safety.hasLostData(node.openedAt, remembered)) node.witness(from, remembered);
    const { token } = this.#sessions.open(from, nonce);
    const result: Result<'hello'> = [token, this.#remembered(from)?.[1] ?? 0, node.time.latest];
    this.#acceptHeader(from, peer, header, false);
    if (peer.token === 0) this.probe(from);
    return [this.#header(from, node.ready), 'ok', result];
  }

  #queued<Item, T>(item: Item, bytes: number, onReply: OnReply<T>): Queued<Item, T> {
    return {
      item,
      bytes,
      incarnation: this.#node.incarnation,
      scope: captureTraceScope(),
      onReply,
    };
  }

  #schedule(peer: Peer): void {
    peer.isDue = true;
    if (this.#flushing) return;
    this.#flushing = true;
    const flush = (): void => {
      this.#flushing = false;
      this.#flush(false);
    };
    // If the peer is idle, send in a microtask, so that it starts work before this node's own
    // commit. If it is busy anyway, wait for a timer, so that more items join the batch.
    if (peer.batches === 0) void Promise.resolve().then(flush);
    else this.#node.settings.clock.setTimer(0, flush);
  }

  #flush(includesLagging: boolean): void {
    if (includesLagging) {
      this.#lagTimer?.cancel();
      this.#lagTimer = undefined;
    }
    for (const [id, peer] of this.#peers) {
      if (!peer.isDue && !includesLagging) continue;
      peer.isDue = false;
      // Writes go first, or a read would find the replica stale and repair it.
      if (peer.apply.length > 0) this.#send(id, 'apply', peer.apply.splice(0));
      if (peer.read.length > 0) this.#send(id, 'read', peer.read.splice(0));
    }
    this.#node.settings.transport.flush?.();
  }

  #send(id: string, method: 'read' | 'apply', queue: Queued<unknown, never>[]): void {
    const batches: Queued<unknown, never>[][] = [];
    let bytes = Number.POSITIVE_INFINITY;
    for (const queued of queue) {
      if (queued.incarnation !== this.#node.incarnation) {
        queued.onReply(undefined, new NotExecuted('the local replica was outdated'));
        continue;
      }
      bytes += queued.bytes;
      if (bytes > this.#node.settings.maxStateBytes || batches.at(-1)!.length >= MAX_BATCH_ITEMS) {
        batches.push([]);
        bytes = queued.bytes;
      }
      batches.at(-1)!.push(queued);
    }
    const peer = this.#peer(id);
    for (const batch of batches) {
      peer.batches += 1;
      const fail = (error: unknown): void => {
        peer.batches -= 1;
        for (const { onReply } of batch) onReply(undefined, error);
      };
      const call = () => this.call(id, method, batch.map(({ item }) => item) as never);
      (batch[0]!.scope?.runInAsyncScope(call) ?? call()).then(({ result, ready }) => {
        if (result.length === 0) return fail(new TypeError(`an empty result of ${method}`));
        peer.batches -= 1;
        let at = 0;
        for (const { onReply } of batch.splice(0, result.length)) {
          onReply({ result: result[at++] as never, ready });
        }
        if (batch.length > 0) this.#send(id, method, batch);
      }, fail);
    }
  }
}

function promised<T>(ask: (onReply: OnReply<T>) => void): Promise<Reply<T>> {
  return new Promise((resolve, reject) =>
    ask((reply, error) => (reply ? resolve(reply) : reject(error))),
  );
}
