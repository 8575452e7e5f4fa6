/**
 * Tracks the conditions under which a reachable server does not enforce the limit: it rejects
 * commands, or it may evict keys. Each is logged once and reported by `status()`.
 */
import type { Clock } from '@ds/clock';
import { problemReporter } from '@ds/internal';

const INSPECT_EVERY_MS = 10_000;

export class ServerHealth {
  readonly #clock: Clock;
  readonly #report: (problem: string) => void;
  readonly #warned = new Set<string>();
  #inspectAtMs = Number.NEGATIVE_INFINITY;
  #isRejectingWrites = false;
  /** The last error, until the server has recovered. */
  problem: string | undefined;
  /** The server's `maxmemory-policy`, if it may evict keys. */
  evictionPolicy: string | undefined;

  constructor(clock: Clock, onProblem?: (problem: string) => void) {
    this.#report = problemReporter('@ds/ratelimit', onProblem);
    this.#clock = clock;
  }

  /** Whether the server's latest problem is that it only serves reads. */
  get isRejectingWrites(): boolean {
    return this.problem !== undefined && this.#isRejectingWrites;
  }

  /** Whether the next call should also read the eviction policy. */
  shouldInspect(): boolean {
    const nowMs = this.#clock.monotonic();
    if (nowMs < this.#inspectAtMs) return false;
    this.#inspectAtMs = nowMs + INSPECT_EVERY_MS;
    return true;
  }

  inspected(policy: string): void {
    this.evictionPolicy = policy === 'noeviction' ? undefined : policy;
    if (!this.evictionPolicy) return;
    this.#warnOnce(
      'eviction',
      `Redis has maxmemory-policy ${policy}, and an evicted key gets its full limit again: ` +
        'use a server with noeviction for rate limits',
    );
  }

  /** A read does not show that writes work again, since a replica or a full server serves it. */
  succeeded(hasWritten: boolean): void {
    if (hasWritten || !this.#isRejectingWrites) this.problem = undefined;
  }

  failed(error: unknown, isRejectedWrite: boolean): void {
    const problem = String((error as Error | null)?.message ?? error);
    const isReplica = problem.includes('READONLY');
    this.#isRejectingWrites = isRejectedWrite || isReplica;
    if (problem === this.problem) return;
    this.problem = problem;
    const remedy = isReplica
      ? '. The client is connected to a replica: make it reconnect (ioredis: reconnectOnError)'
      : '';
    this.#warnOnce(
      `redis ${/^[A-Z]+ /.exec(problem)}`,
      `a Redis call failed, so whenUnavailable decides instead of the shared limit: ${problem}${remedy}`,
    );
  }

  #warnOnce(kind: string, advice: string): void {
    if (!this.#warned.has(kind)) this.#report(advice);
    this.#warned.add(kind);
  }
}
