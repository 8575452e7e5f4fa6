/**
 * One limit over several processes, without a server: each key has an owner among them, which lends
 * tokens ahead, so that most decisions are made at once and without a message.
 *
 * This file connects the rules (lender.ts, borrower.ts, lease-rules.ts) to clock and transport. All
 * messages to one node in one turn travel together. One timer runs while anybody waits or holds a
 * lease, and none otherwise.
 */

import { type Clock, systemClock, type Timer } from '@ds/clock';
import {
  checkOptions,
  type Fields,
  validator as kindOf,
  name,
  number,
  object,
  oneOf,
  positive,
  required,
  syncFunction,
} from '@ds/internal';
import type { Channel, Transport } from '@ds/transport';
import { ask } from '../invoke-callback.ts';
import { RateLimitError } from '../errors.ts';
import type { AsyncLimiter, Decision } from '../limiter.ts';
import { BUCKET_FIELDS, type BucketOptions, readPolicy } from '../policy.ts';
import { checkKeyAndCost, RateLimiter } from '../rate-limiter.ts';
import { Substitute, WHEN_AWAY, type WhenAway } from '../fallback.ts';
import { Borrower, type Ended } from './lease-client.ts';
import { type LeaseRules, leaseRules } from './safety-rules.ts';
import { Lender } from './lease-server.ts';
import { type Answer, decodeMessage, type Message, maxParts } from './messages.ts';
import { Outbox } from './outbox.ts';

/** Who counts for a key, and since which epoch; a view of `@ds/hashring` tells. */
export interface Owner {
  readonly node: string;
  readonly epoch: number;
}

export interface DistributedLimiterOptions extends BucketOptions {
  readonly transport: Transport;
  /** Answers at once; undefined while this node cannot be sure: then `whenAway` decides. */
  readonly ownerOf: (key: string) => Owner | undefined;
  /** Tells several shared limits on one transport apart. @default 'default' */
  readonly name?: string;
  /**
   * A new owner, or one that has restarted, lends nothing for so long. Every node has to learn of a
   * new view in half that time. @default 500
   */
  readonly leaseMs?: number;
  /**
   * What a new owner knows of a bucket: nothing, so it is taken for `full`, and a key may get up to
   * one burst more; or for `empty`, and it gets too little at first. @default 'full'
   */
  readonly newOwner?: 'full' | 'empty';
  /**
   * How long a decision waits for the owner. With less than `leaseMs` nobody waits for a new owner
   * to begin: `whenAway` decides until then. @default half a second more than `leaseMs`
   */
  readonly timeoutMs?: number;
  /** What decides while the owner cannot be reached. @default 'alone' */
  readonly whenAway?: WhenAway;
  /** Draws the numbers of leases. @default Math.random */
  readonly random?: () => number;
}

export interface DistributedLimiterStatus {
  /** Keys asked for lately. */
  readonly keys: number;
  /** Tokens on lease here that were neither spent nor sent to another process. */
  readonly leased: number;
  /** Tokens that this node has lent, as far as it knows. */
  readonly lent: number;
  /** How much was allowed by `whenAway`: the shared limit does not hold for it. */
  readonly allowedAlone: number;
  readonly messagesSent: number;
}

const FIELDS: Fields<DistributedLimiterOptions> = {
  ...BUCKET_FIELDS,
  transport: required(object<Transport>('a Transport', 'channel', 'onPeer')),
  ownerOf: required(syncFunction),
  name,
  leaseMs: positive,
  newOwner: oneOf('full', 'empty'),
  timeoutMs: positive,
  whenAway: WHEN_AWAY,
  random: syncFunction,
};

const OWNER = kindOf<Owner | undefined>(
  '{ node, epoch }, a name and a whole number, or undefined',
  (value) => {
    if (value === undefined) return true;
    const { node, epoch } = (value ?? {}) as Partial<Owner>;
    return typeof node === 'string' && Number.isSafeInteger(epoch) && epoch! >= 0;
  },
);
const DRAW = number(0, 1);

/** Somebody who needs a lease. */
interface Need<Result> {
  readonly cost: number;
  /** What comes of it by now; undefined where the owner has to be asked first. */
  attempt(nowMs: number): Result | undefined;
  /** What comes of it without the owner. */
  alone(why: string): Result | Promise<Result>;
}

interface Waiter extends Need<unknown> {
  readonly deadlineMs: number;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

/** Those who wait for the owner of one key, first come, first served. */
interface Queue {
  readonly waiters: Waiter[];
  /** What all of them cost. */
  cost: number;
  /** Before that the owner need not be asked. */
  wishAtMs: number;
}

export class DistributedLimiter implements AsyncLimiter, AsyncDisposable {
  readonly policy: AsyncLimiter['policy'];
  readonly #clock: Clock;
  readonly #channel: Channel<Message>;
  readonly #self: string;
  /** Throws when the user's function does. */
  readonly #ownerOf: DistributedLimiterOptions['ownerOf'];
  readonly #leaseMs: number;
  readonly #timeoutMs: number;
  readonly #lender: Lender;
  readonly #borrower: Borrower;
  readonly #substitute: Substitute;
  readonly #queues = new Map<string, Queue>();
  readonly #outbox: Outbox;
  /** Owners that have not answered in time. */
  readonly #away = new Set<string>();
  readonly #stopListening: () => void;
  #timer: Timer | undefined;
  #timerDueMs = 0;
  #isClosed = false;

  /** @param rules for tests alone, which plant mistakes there */
  constructor(options: DistributedLimiterOptions, rules: LeaseRules = leaseRules) {
    const checked = checkOptions('DistributedLimiter', options, FIELDS);
    const { limit, per, windowMs, burst, maxKeys, clock = systemClock } = checked;
    const { transport, leaseMs = 500, timeoutMs = leaseMs + 500, random = Math.random } = checked;
    const bucket = { limit, per, windowMs, burst, maxKeys, clock } as BucketOptions;
    const { window, ticksPerMs, burst: mostAtOnce } = readPolicy(bucket, 'DistributedLimiter');
    this.policy = { limit, windowMs: window / ticksPerMs };
    this.#clock = clock;
    this.#self = transport.self;
    this.#ownerOf = (key) => ask('DistributedLimiter', 'ownerOf', checked.ownerOf, key, OWNER);
    this.#leaseMs = leaseMs;
    this.#timeoutMs = timeoutMs;
    this.#lender = new Lender({
      buckets: new RateLimiter(bucket),
      burst: mostAtOnce,
      refillPerMs: limit / this.policy.windowMs,
      leaseMs,
      startsEmpty: checked.newOwner === 'empty',
      firstLease: Math.floor(
        ask('DistributedLimiter', 'random', random, undefined, DRAW) * 2 ** 52,
      ),
      rules,
    });
    this.#borrower = new Borrower({ burst: mostAtOnce, leaseMs, rules });
    this.#substitute = new Substitute(checked.whenAway ?? 'alone', bucket);
    this.#channel = transport.channel(`ratelimit/${checked.name ?? 'default'}`, decodeMessage);
    this.#channel.onMessage((from, message) => this.#receive(from, message));
    this.#outbox = new Outbox(this.#channel, clock, maxParts(transport.maxMessageBytes));
    this.#stopListening = transport.onPeer(({ kind, peer }) => {
      if (kind === 'up') this.#away.delete(peer);
      else this.#away.add(peer);
    });
    // Whoever begins to look for the owners when first asked, as a cluster does, knows them sooner.
    this.#knownOwnerOf('');
  }

  /**
   * Answers at once where tokens are on lease here, and otherwise once the owner has answered.
   * @throws {RateLimitError} `RATELIMIT_UNAVAILABLE`, `RATELIMIT_CLOSED`
   */
  decide(key: string, cost = 1): Decision | Promise<Decision> {
    checkKeyAndCost(key, cost);
    if (this.#isClosed) return Promise.reject(closedError());
    const nowMs = this.#clock.monotonic();
    const isInLine = this.#queues.size > 0 && this.#queues.has(key);
    const decision = isInLine ? undefined : this.#borrower.decide(key, cost, nowMs);
    if (!decision) return this.#decideLater(key, cost, nowMs);
    if (this.#borrower.runsLow(key, nowMs)) this.#wish(key, 1, nowMs);
    return decision;
  }

  /**
   * Gives back what was taken and not used. Reaches the owner once at most: with a connection that
   * breaks at that moment it is lost, and comes back with time.
   * @throws {RateLimitError} `RATELIMIT_UNAVAILABLE` when the owner cannot be reached
   */
  async refund(key: string, cost = 1): Promise<void> {
    checkKeyAndCost(key, cost);
    const name = key.toWellFormed();
    await this.#settle(name, (nowMs) => this.#borrower.refund(name, cost, nowMs) || undefined);
  }

  /**
   * Takes `cost` also where that is beyond the limit, as after a failed login. Reaches the owner
   * once at most. Other processes may still spend what they have on lease.
   * @throws {RateLimitError} `RATELIMIT_UNAVAILABLE` when the owner cannot be reached
   */
  async penalize(key: string, cost = 1): Promise<void> {
    checkKeyAndCost(key, cost);
    const name = key.toWellFormed();
    await this.#settle(name, (nowMs) => {
      const ended = this.#borrower.penalize(name, cost, nowMs);
      if (ended) this.#giveBack(ended);
      return ended;
    });
  }

  status(): DistributedLimiterStatus {
    return {
      keys: this.#borrower.keys,
      leased: this.#borrower.leased + this.#outbox.tokens,
      lent: this.#lender.lent,
      allowedAlone: this.#substitute.allowed,
      messagesSent: this.#outbox.sent,
    };
  }

  /** Gives back what is on lease here. Whoever waits is told. Idempotent. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#stopListening();
    for (const { waiters } of this.#queues.values()) {
      for (const { reject } of waiters) reject(closedError());
    }
    this.#queues.clear();
    this.#giveBack(this.#borrower.clear(Number.POSITIVE_INFINITY));
    this.#outbox.flush();
    this.#channel.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #decideLater(key: string, cost: number, nowMs: number): Promise<Decision> {
    // Half a character cannot be sent. Such a key is one with that which has \uFFFD there.
    if (!key.isWellFormed()) return this.decide(key.toWellFormed(), cost);
    return this.#wait(key, nowMs, {
      cost,
      attempt: (ms) => this.#borrower.decide(key, cost, ms),
      alone: (why) => this.#substitute.decide(key, cost, why),
    });
  }

  /** Does with a lease of `key` what callers ask for afterwards, as soon as there is one. */
  async #settle(key: string, attempt: (nowMs: number) => unknown): Promise<void> {
    if (this.#isClosed) throw closedError();
    const nowMs = this.#clock.monotonic();
    if (attempt(nowMs)) return;
    const alone = (why: string): never => {
      throw new RateLimitError('RATELIMIT_UNAVAILABLE', why);
    };
    await this.#wait(key, nowMs, { cost: 0, attempt, alone });
  }

  /** Puts somebody in line for the owner of `key`. */
  async #wait<Result>(key: string, nowMs: number, need: Need<Result>): Promise<Result> {
    const owner = this.#ownerOf(key);
    if (!owner) return need.alone(`nobody is known to own '${key}'`);
    let queue = this.#queues.get(key);
    if (!queue) {
      queue = { waiters: [], cost: 0, wishAtMs: nowMs };
      this.#queues.set(key, queue);
    }
    queue.cost += need.cost;
    const isAway = this.#away.has(owner.node);
    const result = new Promise<unknown>((resolve, reject) => {
      queue.waiters.push({ ...need, deadlineMs: nowMs + this.#timeoutMs, resolve, reject });
    });
    this.#serve(key, queue, nowMs);
    // An owner that is away is asked all the same, or nobody would notice that it is back.
    if (isAway) this.#giveUp(key, queue, Number.POSITIVE_INFINITY);
    return result as Promise<Result>;
  }

  #giveBack(ended: readonly Ended[]): void {
    for (const { owner, rest } of ended) this.#outbox.to(owner).rests.push(rest);
  }

  /** Decides for those in line, as far as is possible by now, and asks for the next one. */
  #serve(key: string, queue: Queue, nowMs: number): void {
    for (let next = queue.waiters[0]; next; next = queue.waiters[0]) {
      const result = next.attempt(nowMs);
      if (!result) break;
      queue.waiters.shift();
      queue.cost -= next.cost;
      next.resolve(result);
    }
    const [next] = queue.waiters;
    if (!next) this.#queues.delete(key);
    else if (queue.wishAtMs <= nowMs && this.#borrower.mayWish(key, nowMs))
      this.#wish(key, next.cost, nowMs, queue.cost);
    this.#keepTime();
  }

  /** The same where nobody can be told of a mistake: whoever decides next is told. */
  #knownOwnerOf(key: string): Owner | undefined {
    try {
      return this.#ownerOf(key);
    } catch {
      return undefined;
    }
  }

  #wish(key: string, need: number, nowMs: number, waiting = 0): void {
    const owner = this.#knownOwnerOf(key);
    if (!owner) return;
    const wish = this.#borrower.wish(key, owner.epoch, need, waiting, nowMs);
    this.#outbox.to(owner.node).wishes.push(wish);
    this.#keepTime();
  }

  /** Lets the policy decide for those whose time is up. */
  #giveUp(key: string, queue: Queue, nowMs: number): void {
    while (queue.waiters.length > 0 && queue.waiters[0]!.deadlineMs <= nowMs) {
      const next = queue.waiters.shift()!;
      queue.cost -= next.cost;
      try {
        next.resolve(next.alone(`the owner of '${key}' does not answer`));
      } catch (error) {
        next.reject(error);
      }
    }
    if (queue.waiters.length === 0) this.#queues.delete(key);
  }

  #receive(from: string, { wishes, rests, answers }: Message): void {
    const nowMs = this.#clock.monotonic();
    for (const rest of rests) this.#lender.takeBack(rest, from, nowMs);
    for (const wish of wishes) {
      const owner = this.#knownOwnerOf(wish.key);
      const epoch = owner?.node === this.#self ? owner.epoch : undefined;
      this.#outbox.to(from).answers.push(this.#lender.answer(wish, from, epoch, nowMs));
    }
    if (answers.length > 0) this.#away.delete(from);
    for (const answer of answers) this.#hear(answer, from, nowMs);
  }

  #hear(answer: Answer, from: string, nowMs: number): void {
    if (!this.#borrower.hear(answer, from, nowMs)) return;
    const queue = this.#queues.get(answer.key);
    if (!queue) return;
    queue.wishAtMs = answer.isOpen ? nowMs : nowMs + answer.retryAfterMs;
    // Nobody waits for an owner that will not be ready in time.
    if (!answer.isOpen) this.#giveUp(answer.key, queue, queue.wishAtMs);
    this.#serve(answer.key, queue, nowMs);
  }

  /** One timer: soon when somebody waits, later when there is only something to clear away. */
  #keepTime(): void {
    if (this.#isClosed || (this.#queues.size === 0 && this.#borrower.keys === 0)) return;
    const delayMs = this.#leaseMs / (this.#queues.size > 0 ? 100 : 10);
    const dueMs = this.#clock.monotonic() + delayMs;
    if (this.#timer && this.#timerDueMs <= dueMs) return;
    this.#timer?.cancel();
    this.#timerDueMs = dueMs;
    this.#timer = this.#clock.setTimer(delayMs, () => {
      this.#timer = undefined;
      this.#tick(this.#clock.monotonic());
      this.#keepTime();
    });
  }

  #tick(nowMs: number): void {
    this.#giveBack(this.#borrower.clear(nowMs));
    for (const [key, queue] of this.#queues) {
      if (queue.waiters[0]!.deadlineMs <= nowMs) {
        const owner = this.#knownOwnerOf(key);
        if (owner) this.#away.add(owner.node);
        this.#giveUp(key, queue, nowMs);
      }
      this.#serve(key, queue, nowMs);
    }
  }
}

function closedError(): RateLimitError {
  return new RateLimitError('RATELIMIT_CLOSED', 'this limiter is closed');
}
