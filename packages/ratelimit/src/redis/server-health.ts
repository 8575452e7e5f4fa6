/**
 * Tracks the conditions under which a reachable server does not enforce the limit: it rejects
 * commands, or it may evict keys. Each is logged once and reported by `status()`. No decision
 * depends on them.
 */
import type { Clock } from '@ds/clock';
import { problemReporter } from '@ds/internal';

const INSPECT_EVERY_MS = 10_000;

export function problemOf(error: unknown): string {
  return String((error as Error | null)?.message ?? error);
}

export class ServerHealth {
  readonly #clock: Clock;
  readonly #report: (problem: string) => void;
  readonly #warned = new Set<string>();
  #inspectAtMs = Number.NEGATIVE_INFINITY;
  #callError: string | undefined;
  #writeError: string | undefined;
  /** The server's `maxmemory-policy`, if it may evict keys. */
  evictionPolicy: string | undefined;

  constructor(clock: Clock, onProblem?: (problem: string) => void) {
    this.#report = problemReporter('@ds/ratelimit', onProblem);
    this.#clock = clock;
  }

  /** The last error, until the server has recovered. */
  get problem(): string | undefined {
    return this.#callError ?? this.#writeError;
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
  succeeded(what: 'read' | 'write'): void {
    this.#callError = undefined;
    if (what === 'write') this.#writeError = undefined;
  }

  failed(error: unknown, what: 'call' | 'write'): void {
    const problem = problemOf(error);
    if (problem === this.problem) return;
    const isReplica = problem.includes('READONLY');
    const isOfWrite = what === 'write' || isReplica;
    this.#writeError = isOfWrite ? problem : undefined;
    this.#callError = isOfWrite ? undefined : problem;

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
