/** Finds the replica that can answer for one shard, and repeats requests that are safe to repeat. */
import { type Clock, sleep } from '@ds/clock';
import { backoffMs, FailingPeers, jitterMs } from '@ds/internal';
import { KvError } from '@ds/kv';
import { textOf, utf8 } from '../format/codec.ts';
import { FRESHNESS, type Reply, type RequestKind, readDenial } from '../format/messages.ts';
import type { Network } from './network.ts';
import { PendingAttempts } from './pending-attempts.ts';

export interface LinkParts {
  readonly name: string;
  readonly network: Network;
  readonly clock: Clock;
  readonly random: () => number;
  /** Aborts when the store closes. Its reason is the error with which later calls reject. */
  readonly closed: AbortSignal;
  /** Whether an alteration has emptied and removed the shard. */
  isRemoved(shard: number): boolean;
}

/** The request had no effect, and must be routed again. */
export class ShardRemoved extends KvError {}

/** The request had no effect, because the client's token does not allow it. */
export class PermissionDenied extends KvError {}

/** How long a call waits for its shard, through failovers. */
export const TIMEOUT_MS = 15_000;
const MAX_BACKOFF_MS = 200;
/** The waits before the probes of a follower that has failed a read. */
const FOLLOWER_PROBES = { minAvoidedMs: 1_000, maxAvoidedMs: 8_000 };
/** The body of a `'describe'` request that waits until the replica has caught up, as a read does. */
const CONFIRMED = Uint8Array.of(FRESHNESS.indexOf('confirmed'));

export class ShardLink {
  readonly shard: number;
  readonly #parts: LinkParts;
  readonly #attempts: PendingAttempts;
  /**
   * The followers, local or nearby, that have failed a read. One with a hung disk stays connected,
   * and would make every read wait for its timeout. So reads go to the leader until it passes a probe.
   */
  readonly #followers: FailingPeers;
  /** The member that gets the next request, unless the local replica knows the leader. */
  #target: string | undefined;

  constructor(parts: LinkParts, shard: number) {
    this.shard = shard;
    this.#parts = parts;
    this.#followers = new FailingPeers(parts.clock, FOLLOWER_PROBES);
    this.#attempts = new PendingAttempts(parts.network, parts.clock, shard, (leader) => {
      if (leader !== parts.network.self) this.#target = leader;
    });
  }

  close(): void {
    this.#attempts.close();
  }

  /**
   * Sends one request to the presumed leader. Never rejects.
   * @param mayStayLocal whether a local follower can answer too
   * @param isRelayed whether it is a client's request
   */
  async attempt(
    kind: RequestKind,
    body: Uint8Array,
    mayStayLocal = false,
    isRelayed = false,
  ): Promise<Reply> {
    const { network } = this.#parts;
    const local = network.directory.local(this.shard);
    if (local && (mayStayLocal || local.leader === network.self))
      return local.handle(kind, body, !isRelayed);
    const member = local?.leader ?? (this.#target ??= this.#serverAfter(undefined));
    if (member === undefined) {
      network.directory.refresh();
      return { status: 'redirect', leader: null, body: utf8('no other replica is known') };
    }
    const reply = await this.#attempts.send(member, kind, body, isRelayed);
    const hint = reply.leader === network.self ? null : reply.leader;
    if (!hasFailed(reply)) this.#target = hint ?? member;
    else if (hint !== null && hint !== member) this.#target = hint;
    else if (this.#target === member) this.#target = this.#serverAfter(member);
    return reply;
  }

  /**
   * Repeats a request until it succeeds, is refused for good, or `deadlineMs` passes. Use it only
   * for requests that append nothing to the log, because those are safe to repeat.
   * @param mayBeStale whether a local follower can answer even if it is stuck
   */
  async request(
    kind: RequestKind,
    body: Uint8Array,
    deadlineMs: number,
    mayStayLocal = false,
    mayBeStale = false,
  ): Promise<Uint8Array> {
    for (let round = 0; ; round += 1) {
      this.#parts.closed.throwIfAborted();
      // After a failure of the local replica, every other attempt goes to another one.
      const staysLocal = mayStayLocal && round % 2 === 0 && (mayBeStale || !this.#avoidsLocal());
      const reply = await this.attempt(kind, body, staysLocal);
      if (staysLocal && hasFailed(reply)) this.#noteLocalFailure();
      if (reply.status === 'ok') return reply.body;
      if (reply.status === 'denied') throw this.errorOf(reply);
      const isFinal = reply.status === 'rejected' || reply.status === 'invalid-bookmark';
      if (isFinal || this.#parts.clock.monotonic() >= deadlineMs) throw this.errorOf(reply);
      await this.pause(round);
    }
  }

  /**
   * For a read that a follower answers without its leader: one attempt on a replica in this process's
   * zone, if it has none of its own. Resolves with undefined unless that succeeds.
   */
  async requestNearby(kind: RequestKind, body: Uint8Array): Promise<Uint8Array | undefined> {
    const { network, closed } = this.#parts;
    const { directory } = network;
    const member = directory.local(this.shard) ? undefined : directory.nearby?.(this.shard);
    if (member === undefined || closed.aborted) return undefined;
    if (this.#followers.isFailing(member)) {
      this.#probe(member, () => network.send(member, this.shard, 'describe', CONFIRMED, false));
      return undefined;
    }
    const reply = await this.#attempts.send(member, kind, body, false);
    if (hasFailed(reply)) this.#followers.failed(member);
    return reply.status === 'ok' ? reply.body : undefined;
  }

  /**
   * Backs off before a retry. Round 0 does not wait, so the first redirect is followed immediately.
   */
  async pause(round: number): Promise<void> {
    const { clock, random, closed } = this.#parts;
    if (this.#parts.isRemoved(this.shard))
      throw new ShardRemoved('KV_UNAVAILABLE', `${this.#what} was removed`);
    if (round > 0)
      await sleep(clock, jitterMs(backoffMs(round, 5, MAX_BACKOFF_MS), random), closed);
  }

  /** The error of a request that had no effect. */
  errorOf(reply: Reply): KvError {
    const { status, body, leader } = reply;
    if (status === 'denied') {
      const { message } = readDenial(reply);
      const cause = this.#parts.network.causeOfDenial?.(message);
      return new PermissionDenied('KV_REJECTED', message, { cause });
    }
    const cause = textOf(body);
    if (status === 'invalid-bookmark') return new KvError('KV_INVALID_BOOKMARK', cause);
    if (status === 'rejected') {
      return new KvError('KV_REJECTED', `${this.#what} rejected the call: ${cause}`);
    }
    const remedy =
      status === 'disk-full' ? 'delete keys or free disk space' : 'see stores.status()';
    const message = `${this.#what} is unavailable: ${cause}. The call had no effect; ${remedy}`;
    return new KvError('KV_UNAVAILABLE', message, { leaderHint: leader ?? undefined });
  }

  /** @param cause the refusal of this client, if that is why the outcome is unknown */
  uncertain(why: string, cause?: unknown): KvError {
    const message = `the write to ${this.#what} may have been applied: ${why}; read before retrying`;
    return new KvError('KV_UNCERTAIN', message, cause === undefined ? {} : { cause });
  }

  get #what(): string {
    return `shard ${this.shard} of store '${this.#parts.name}'`;
  }

  #noteLocalFailure(): void {
    const { directory, self } = this.#parts.network;
    if (directory.local(this.shard)) this.#followers.failed(self);
  }

  #avoidsLocal(): boolean {
    const { directory, self } = this.#parts.network;
    if (!this.#followers.isFailing(self)) return false;
    const local = directory.local(this.shard);
    // Without a leader this member may be cut off, and then only its own replica can answer.
    if (local?.leader === undefined) return false;
    this.#probe(self, () => local.handle('describe', CONFIRMED, true));
    return true;
  }

  #probe(follower: string, ask: () => Promise<Reply>): void {
    this.#followers.probe(follower, async () => !hasFailed(await ask()));
  }

  #serverAfter(member: string | undefined): string | undefined {
    const { directory, self } = this.#parts.network;
    const servers = directory.servers(this.shard).filter((server) => server !== self);
    return servers[(servers.indexOf(member ?? '') + 1) % servers.length];
  }
}

/** Whether the replica could not serve the request, so that another one might. */
function hasFailed({ status }: Reply): boolean {
  return status === 'redirect' || status === 'uncertain';
}
