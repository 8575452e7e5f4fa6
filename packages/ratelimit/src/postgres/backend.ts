/** Translates the calls of a `RemoteLimiter` to steps on PostgreSQL, and the replies to decisions. */
import { reasonOf, sqlstateOf } from '@ds/internal/postgres';
import { MAX_DEBT } from '../algorithms/token-bucket.ts';
import { blockedDecision } from '../blocklist.ts';
import { RateLimitError } from '../errors.ts';
import type { Update } from '../fallback.ts';
import type { LimiterBackend, RemoteDecision } from '../remote-limiter.ts';
import type { Delivery } from '../sent-decisions.ts';
import { sha1 } from '../sha1.ts';
import type { PostgresAlgorithm } from './algorithms.ts';
import { type BatchSender, isRejection } from './batch-sender.ts';
import type { Reply, Step } from './statements.ts';

export interface PostgresBackendOptions {
  readonly sender: BatchSender;
  /** Has outages of its own, and so keeps reading while the server rejects the sender's writes. */
  readonly reader: BatchSender;
  readonly algorithm: PostgresAlgorithm;
  readonly name: string;
  readonly ticksPerMs: number;
  readonly warn: Warn;
}

/** Reports the first failure of each kind. */
export type Warn = (what: string, cause: unknown) => void;

/** An entry of a B-tree index has at most 2,704 bytes, and a key can have 3,072. */
const MAX_KEY_BYTES = 1_024;

export class PostgresBackend implements LimiterBackend {
  problem: string | undefined;
  readonly #options: PostgresBackendOptions;
  readonly #prefix: string;
  /** Whether the server rejects writes and answers reads. A probe that times out does not disprove it. */
  #servesOnlyReads = false;

  constructor(options: PostgresBackendOptions) {
    this.#options = options;
    this.#prefix = `${JSON.stringify(options.name)}:${options.algorithm.tag}:`;
  }

  decide(
    operation: 'decide' | 'peek' | 'reserve' | 'try',
    key: string,
    cost: number,
    delivery: Delivery = { isHeldBack: false },
  ): Promise<RemoteDecision> {
    const step = this.#stepOf(operation, key, cost);
    const onReply = (reply: Reply): RemoteDecision => {
      this.problem = undefined;
      this.#servesOnlyReads = false;
      return this.#decisionOf(reply, cost);
    };
    const onFailure = async (cause: unknown): Promise<RemoteDecision> => {
      const error = this.#unavailable(cause);
      if (!isRejection(cause) && !(this.#servesOnlyReads && delivery.isHeldBack)) throw error;

      // A read-only or full server can still deny a request, but cannot count one that it allows.
      const reply = await this.#options.reader
        .send({ ...step, operation: 'peek' }, { isHeldBack: false })
        .catch(() => undefined);
      this.#servesOnlyReads = reply !== undefined;
      if (reply === undefined || (reply.allowed && operation !== 'peek')) throw error;
      return { ...this.#decisionOf(reply, cost), isUnwritten: true };
    };
    return this.#options.sender.send(step, delivery).then(onReply, onFailure);
  }

  #decisionOf(reply: Reply, cost: number): RemoteDecision {
    const { algorithm, ticksPerMs } = this.#options;
    const decision = algorithm.decisionOf(reply, cost, reply.allowed);

    if (reply.blocked > 0) {
      const blockedMs = reply.blocked / ticksPerMs;
      return { ...blockedDecision(decision, blockedMs), blockedMs };
    }
    const { allowed, remaining, retryAfterMs, resetAfterMs } = decision;
    const nextQuotaMs = algorithm.waitMs(reply, remaining + 1);
    return {
      allowed,
      remaining,
      retryAfterMs,
      resetAfterMs,
      nextQuotaMs,
      group: reply.reservation,
    };
  }

  tryWrite(key: string, cost: number, delivery?: Delivery): Promise<RemoteDecision> {
    return this.decide('try', key, cost, delivery);
  }

  async update(
    operation: Update['operation'] | 'release',
    key: string,
    amount: number,
    delivery: Delivery = { isHeldBack: false },
  ): Promise<void> {
    try {
      await this.#options.sender.send(this.#stepOf(operation, key, amount), delivery);
      this.problem = undefined;
    } catch (cause) {
      throw this.#unavailable(cause);
    }
  }

  refundAnyway(key: string, cost: number): void {
    this.#options.sender.sendAnyway(this.#stepOf('refund', key, cost));
  }

  #unavailable(cause: unknown): RateLimitError {
    this.problem = reasonOf(cause);
    this.#options.warn(
      'a PostgreSQL call failed, so whenUnavailable decides instead of the shared limit',
      cause,
    );
    const message = `PostgreSQL is unreachable or rejected the statement: ${this.problem}`;
    return new RateLimitError('RATELIMIT_UNAVAILABLE', message, { cause });
  }

  #stepOf(operation: Step['operation'], key: string, amount: number): Step {
    return { key: this.#storedKey(key), operation, amount: this.#storedAmount(operation, amount) };
  }

  #storedKey(key: string): string {
    const text = this.#prefix + key;
    const bytes = Buffer.from(text);
    // A hash cannot be taken for a key, which starts with a quotation mark.
    return (bytes.length > MAX_KEY_BYTES ? Buffer.from(sha1(text)) : bytes).toString('hex');
  }

  #storedAmount(operation: Step['operation'], amount: number): number {
    const { algorithm, ticksPerMs } = this.#options;
    if (operation === 'release') return amount;
    if (operation === 'block') return ticksOf(amount, ticksPerMs);
    return amount * algorithm.unit;
  }
}

/** Converts the duration of a block. */
export function ticksOf(durationMs: number, ticksPerMs: number): number {
  return Math.min(MAX_DEBT, Math.ceil(durationMs * ticksPerMs));
}

/** An outage fails every call, so only the first error with each SQLSTATE is reported. */
export function warnOnce(report: (problem: string) => void): Warn {
  const reported = new Set<string>();
  return (what, cause) => {
    const kind = `${what} ${sqlstateOf(cause)}`;
    if (!reported.has(kind)) report(`${what}: ${reasonOf(cause)}`);
    reported.add(kind);
  };
}
