/**
 * A process's connection to the shared tier of a cache. See cache-server.ts.
 *
 * A session follows one epoch's log of changes, and each poll renews its lease from the moment that
 * the poll was sent. Memory serves a value only under the lease of the session that read it.
 *
 * Invariant: a value gets that lease only if every later change of its key is yet to be polled, or
 * was reported while the read was in flight.
 *
 * After an outage, reads fail until the invalidations that failed have been repeated. New
 * invalidations are sent as soon as the leader answers again, so they cannot prolong that replay.
 *
 * A refusal is no outage: an invalidation fails with it, and `fetch` loads for this process alone.
 * A call that the token's grants do not allow is never repeated. One whose token was not accepted is,
 * because the members may accept the plain token again.
 */
import { CacheError } from '@ds/cache';
import { instant } from '@ds/cache/internal';
import {
  type Found,
  Lease,
  type SetOptions,
  type Stamp,
  type StoreOptions,
  type Taken,
  type Tier,
} from '@ds/cache/redis';
import { sleep } from '@ds/clock';
import { argument, eitherSignal, isDenied, validator } from '@ds/internal';
import { NAME } from '../interfaces/validators.ts';
import { MAX_BYTES } from '../member/keys/value-format.ts';
import { type CacheReply, type FoundValue, POLL_MS } from './cache-server.ts';
import type { CacheCall } from './leader-call-grants.ts';
import type { ServiceContext } from './service-context.ts';

interface Session {
  readonly epoch: string;
  /** The number of the last change before the session began. */
  readonly start: number;
  readonly lease: Lease;
  position: number;
}

const RETRY_MS = 200;
/** Beyond it, the whole cache is cleared instead. */
const MAX_UNSENT = 10_000;
const CONCURRENT_REPLAYS = 100;
const REPLY = validator<CacheReply>('[epoch, sequence, result]', (value) => {
  return Array.isArray(value) && typeof value[0] === 'string' && Number.isSafeInteger(value[1]);
});
const encoder = new TextEncoder();

export class LeaderTier implements Tier {
  readonly maxStaleMs: number = 5_000;
  problem: Error | undefined;
  readonly #context: ServiceContext;
  readonly #name: string;
  readonly #timeoutMs: number;
  readonly #closing = new AbortController();
  readonly #closed: AbortSignal;
  readonly #claims = new Set<string>();
  /** The invalidations that failed. They are repeated before the next read is sent. */
  readonly #unsent = new Map<string, CacheCall>();
  /** The leader does not report a change to its author. */
  #author: string;
  /** Whether the last call to end was answered. It may be true while `problem` is still set. */
  #isAnswering = true;
  #session: Session | undefined;
  #onChange: (key: string | undefined) => void = () => {};

  constructor(context: ServiceContext, name: string, timeoutMs: number) {
    this.#context = context;
    this.#name = name;
    this.#timeoutMs = timeoutMs;
    this.#closed = eitherSignal(context.closed, this.#closing.signal);
    this.#author = context.random().toString(36);
  }

  /** Resolves after the first poll, successful or not, and keeps polling. */
  async start(): Promise<void> {
    await this.#poll();
    void (async () => {
      while (!this.#closed.aborted) await this.#poll();
    })();
  }

  async get(key: string, staleMs = 0): Promise<Found | undefined> {
    const { result, lease } = await this.#call(['get', checked(key), staleMs]);
    return result === null ? undefined : foundOf(result as FoundValue, lease);
  }

  async take(key: string): Promise<Taken> {
    const { result, lease } = await this.#call(['take', checked(key)]);
    if (result === null) return { type: 'busy' };
    if (typeof result !== 'string')
      return { type: 'value', ...foundOf(result as FoundValue, lease) };
    this.#claims.add(result);
    return { type: 'load', claim: result, lease };
  }

  async claimRefresh(key: string): Promise<string | undefined> {
    // It is not renewed, because a refresh that fails is not released.
    return ((await this.#call(['refresh', key])).result as string | null) ?? undefined;
  }

  async fill(
    key: string,
    claim: string,
    text: string,
    ttlMs: number,
    options: StoreOptions = {},
  ): Promise<boolean> {
    const { staleMs = 0, stamp } = options;
    const tags = stamp?.versions.map(([tag]) => tag) ?? [];
    if (sizeOf(text, tags) > MAX_BYTES) {
      await this.release(key, claim);
      return false;
    }
    this.#claims.delete(claim);
    return (await this.#call(['fill', key, claim, text, ttlMs, staleMs, tags])).result === true;
  }

  async release(key: string, claim: string): Promise<void> {
    this.#claims.delete(claim);
    await this.#call(['release', key, claim]);
  }

  async set(key: string, text: string, ttlMs: number, options: SetOptions = {}): Promise<void> {
    const { staleMs = 0, tags = [] } = options;
    const bytes = sizeOf(text, tags);
    if (bytes > MAX_BYTES) {
      throw new RangeError(
        `set: the value and its tags must have at most ${MAX_BYTES} bytes, got ${bytes}`,
      );
    }
    await this.#invalidate(['set', checked(key), text, ttlMs, staleMs, tags], ['delete', key]);
  }

  async delete(key: string): Promise<void> {
    await this.#invalidate(['delete', checked(key)]);
  }

  async deleteTag(tag: string): Promise<void> {
    await this.#invalidate(['delete-tag', argument('the tag of a shared cache', tag, NAME)]);
  }

  clear(): Promise<void> {
    return this.#invalidate(['clear', '']);
  }

  /**
   * Tags need no versions, because the claim records their deletions. No process hears of those
   * during the load, so the lease is not renewed.
   */
  async stamp(tags: readonly string[]): Promise<Stamp> {
    const lease = new Lease();
    lease.extend(instant(this.#context.clock), this.maxStaleMs);
    return {
      versions: tags.map((tag) => [argument('the tag of a shared cache', tag, NAME), '']),
      lease,
    };
  }

  onChange(listener: (key: string | undefined) => void): void {
    this.#onChange = listener;
  }

  close(): void {
    this.#closing.abort();
    this.#session?.lease.end();
  }

  async #invalidate(call: CacheCall, repeat: CacheCall = call): Promise<void> {
    try {
      // Revoking a token ends its connection, which looks like an outage until the next poll.
      const isAway = !this.#isAnswering && this.#context.leader().refusal?.() === undefined;
      if (this.problem !== undefined && isAway) throw this.problem;
      await this.#send(call, this.#timeoutMs);
    } catch (error) {
      if (isDenied(error)) throw error;
      const isFull = this.#unsent.size >= MAX_UNSENT;
      if (isFull) this.#unsent.clear();
      const unsent: CacheCall = isFull ? ['clear', ''] : [...repeat];
      this.#unsent.set(String(unsent), unsent);
      throw error;
    }
  }

  /** The first round has one call, which finds out whether the leader is back. */
  async #replayUnsent(): Promise<void> {
    for (let count = 1; this.#unsent.size > 0; count = CONCURRENT_REPLAYS) {
      const round = [...this.#unsent].slice(0, count).map(async ([id, call]) => {
        await this.#send(call, this.#timeoutMs).catch((error) => {
          // Its caller has got the error of the outage. Keeping it would block every later poll.
          if (!isDenied(error)) throw error;
        });
        // An invalidation that has failed meanwhile may be newer than the effect of this one.
        if (this.#unsent.get(id) === call) this.#unsent.delete(id);
      });
      await Promise.all(round);
    }
  }

  /** Fails fast during an outage, which the next successful poll ends. */
  async #call(call: CacheCall): Promise<{ result: unknown; lease: Lease }> {
    if (this.problem !== undefined) throw this.problem;
    const [epoch, sequence, result] = await this.#send(call, this.#timeoutMs).catch((cause) => {
      // A token that may only read then loads this one value alone.
      throw isRefusal(cause) ? unavailableFor(cause) : cause;
    });
    const session = this.#session;
    const isFollowed = session?.epoch === epoch && sequence >= session.start;
    return { result, lease: isFollowed ? session.lease : new Lease() };
  }

  async #send(call: CacheCall, timeoutMs: number): Promise<CacheReply> {
    const { leader, random } = this.#context;
    try {
      const reply = await leader().ask(
        ['cache', this.#name, this.#author, ...call],
        timeoutMs,
        this.#closed,
      );
      argument("the leader's reply", reply, REPLY);
      this.#isAnswering = true;
      return reply as CacheReply;
    } catch (cause) {
      this.#isAnswering = isRefusal(cause);
      // The token may still have the grant for other calls. Without polls, the tier is of no use.
      if (isDenied(cause) && call[0] !== 'poll') throw cause;
      // The call may still take effect, and this process must then hear of it.
      this.#author = random().toString(36);
      if (isRefusal(cause)) {
        this.problem = unavailableFor(cause as Error);
        throw cause;
      }
      const message = `the cluster's leader did not answer: ${(cause as Error).message}`;
      this.problem = new CacheError('CACHE_TIER_AWAY', message, { cause });
      throw this.problem;
    }
  }

  /** Never rejects: `problem` reports a failure. */
  async #poll(): Promise<void> {
    const { clock } = this.#context;
    try {
      await this.#replayUnsent();
      const sent = instant(clock);
      const { epoch = '', position = 0 } = this.#session ?? {};
      const call: CacheCall = ['poll', epoch, position, [...this.#claims]];
      this.#follow(await this.#send(call, POLL_MS + this.#timeoutMs)).extend(sent, this.maxStaleMs);
      if (this.#unsent.size > 0 || this.problem === undefined) return;
      this.problem = undefined;
      // What was loaded during the outage is in this process's memory alone.
      this.#onChange(undefined);
    } catch {
      await Promise.allSettled([sleep(clock, RETRY_MS, this.#closed)]);
    }
  }

  /** Reports the changes of a poll, and returns the lease that it renews. */
  #follow([epoch, sequence, keys]: CacheReply): Lease {
    if (this.#session !== undefined && Array.isArray(keys)) {
      this.#session.position = sequence;
      for (const key of keys) this.#onChange(key);
    } else {
      this.#session?.lease.end();
      this.#session = { epoch, start: sequence, position: sequence, lease: new Lease() };
      this.#onChange(undefined);
    }
    return this.#session.lease;
  }
}

function isRefusal(error: unknown): boolean {
  return isDenied(error) || Object(error).code === 'CLUSTER_UNAUTHENTICATED';
}

/** The error after which a `TieredCache` loads values for this process alone. */
function unavailableFor(refusal: Error): CacheError {
  return new CacheError('CACHE_TIER_AWAY', refusal.message, { cause: refusal });
}

function checked(key: string): string {
  return argument('the key of a shared cache', key, NAME);
}

function sizeOf(text: string, tags: readonly string[]): number {
  return encoder.encode(text + tags.join()).length;
}

function foundOf([text, remainingMs, tags]: FoundValue, lease: Lease): Found {
  return { text, remainingMs, tags, lease };
}
