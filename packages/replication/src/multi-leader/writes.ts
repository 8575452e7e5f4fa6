/**
 * Client writes: waiting for their causes, and forwarding to the home leader of their key.
 *
 * Invariant: a write is executed at most once, on a leader that has all its causes.
 */
import { argument, prefixedKey } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import type { Dot } from '../conflicts/key-state.ts';
import { covers, coversAll, type Origin, originOf } from './causality.ts';
import { issue, type Mutation } from './changes.ts';
import { DATA, keyError } from './format.ts';
import type { Argument, Refusal } from './messages.ts';
import { nodeId } from './options.ts';
import { errorOf, type Handlers, type Peers, refusalOf } from './peers.ts';
import type { Replica } from './replica.ts';

const MAX_TICKETS = 16_384;
const NOT_SENT = ['REQUEST_UNREACHABLE', 'REQUEST_SATURATED', 'REQUEST_REFUSED'];

/** Waits until the replica has `causes` and is not installing a snapshot. */
export async function awaitCauses(
  replica: Replica,
  causes: readonly Dot[],
  signal: AbortSignal | undefined,
  timeoutMs: number = replica.settings.timeoutMs,
): Promise<void> {
  const isReady = (): boolean => !replica.metadata.installing && coversAll(replica.vector, causes);
  if (isReady() || (await replica.until(isReady, timeoutMs, signal))) return;
  if (replica.space.isFull) replica.checkInstalled();
  const cause = replica.metadata.installing
    ? 'is installing a snapshot'
    : 'has not received the writes that the call depends on';
  const message = `leader ${replica.settings.self} ${cause} after ${timeoutMs} ms; retry, or use another leader`;
  throw new KvError('KV_UNAVAILABLE', message);
}

export class Writes {
  readonly #replica: Replica;
  readonly #peers: Peers;
  readonly #tickets = new Set<number>();
  #lastTicket = 0;

  constructor(replica: Replica, peers: Peers) {
    this.#replica = replica;
    this.#peers = peers;
  }

  readonly handlers: Pick<Handlers, 'ticket' | 'write'> = {
    ticket: () => {
      this.#tickets.add(++this.#lastTicket).delete(this.#lastTicket - MAX_TICKETS);
      return this.#lastTicket;
    },
    write: (_, write) => this.#serveWrite(write),
  };

  /** Executes `mutation` after `causes`, here or on the key's home leader. */
  async write(mutation: Mutation, causes: readonly Dot[], signal?: AbortSignal): Promise<Origin> {
    const home = this.#homeOf(mutation.key);
    if (home !== this.#replica.settings.self) return this.#forward(home, mutation, causes, signal);
    return this.#execute(mutation, causes, signal);
  }

  #homeOf(key: Uint8Array): NodeId {
    const { home, self } = this.#replica.settings;
    const id = home(key.slice(1));
    return id === undefined ? self : argument('the result of home()', id, nodeId);
  }

  async #execute(
    mutation: Mutation,
    causes: readonly Dot[],
    signal?: AbortSignal,
    timeoutMs?: number,
  ): Promise<Origin> {
    const replica = this.#replica;
    const all = [...causes, ...(mutation.replaces ?? [])];
    if (all.length > 0 || replica.metadata.installing)
      await awaitCauses(replica, all, signal, timeoutMs);
    replica.closing.signal.throwIfAborted();
    this.#checkMember();
    return issue(replica, mutation);
  }

  #checkMember(): void {
    if (!this.#replica.isLeaving) return;
    const { self } = this.#replica.settings;
    throw new KvError('KV_REJECTED', `leader ${self} has left the cluster; write to another one`);
  }

  async #forward(
    home: NodeId,
    mutation: Mutation,
    causes: readonly Dot[],
    signal?: AbortSignal,
  ): Promise<Origin> {
    const replica = this.#replica;
    const { key, value = null, replaces = null } = mutation;
    const peer = this.#peers.get(home);
    this.#checkMember();
    // The write follows everything that a caller may have read here.
    const all = [...causes, ...replica.versions.frontier];
    let isSent = false;
    let result: Origin | Refusal;
    try {
      const [ticket, [session]] = await this.#peers.call(peer, 'ticket', null, signal);
      signal?.throwIfAborted();
      isSent = true;
      const write: Argument<'write'> = [session, ticket, key.slice(1), value, replaces, all];
      [result] = await this.#peers.call(peer, 'write', write, signal);
    } catch (cause) {
      if (isSent && !NOT_SENT.includes(Object(cause).code)) {
        const problem = `home leader ${home} did not confirm the write; read the key to find out`;
        throw keyError('KV_UNCERTAIN', key, problem, cause);
      }
      signal?.throwIfAborted();
      replica.closing.signal.throwIfAborted();
      if (cause instanceof KvError) throw cause;
      throw keyError('KV_UNAVAILABLE', key, `its home leader ${home} is unreachable; retry`, cause);
    }
    if (Array.isArray(result)) throw errorOf(peer, result);
    const origin = result;
    // Best effort, so that a local read sees the write. It has succeeded either way.
    const arrived = () => covers(replica.vector, origin);
    await Promise.allSettled([replica.until(arrived, replica.settings.tickMs, signal)]);
    return origin;
  }

  async #serveWrite(write: Argument<'write'>): Promise<Origin | Refusal> {
    const [session, ticket, given, value, replaces, causes] = write;
    const { self, timeoutMs, batchBytes } = this.#replica.settings;
    // This may be a duplicate of a request that was already executed. Throw, which the sender
    // reports as an unknown outcome, instead of answering that the write failed.
    if (session !== this.#replica.session || !this.#tickets.delete(ticket)) {
      throw new Error('the ticket of the write is used or has expired');
    }
    try {
      const key = prefixedKey(DATA, given);
      if (given.length + (value?.length ?? 0) > batchBytes) {
        throw keyError('KV_TOO_LARGE', key, `the write exceeds ${batchBytes} bytes`);
      }
      if (this.#homeOf(key) !== self) {
        throw keyError('KV_REJECTED', key, 'it has another home; give all leaders the same home()');
      }
      const mutation = { key, value: value?.slice(), replaces: replaces ?? undefined };
      return originOf(await this.#execute(mutation, causes, undefined, timeoutMs / 4));
    } catch (error) {
      if (error instanceof KvError) return refusalOf(error);
      throw error;
    }
  }
}
