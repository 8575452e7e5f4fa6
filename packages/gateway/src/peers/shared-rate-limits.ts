/**
 * The rate limits that the gateways share. A hash ring assigns each caller's token bucket to one
 * gateway, which leases tokens to the others.
 */
import { isDeepStrictEqual } from 'node:util';
import { HashRing } from '@ds/hashring';
import type { AsyncLimiter, Decision } from '@ds/ratelimit';
import { DistributedLimiter, type LimiterService, serveLimiters } from '@ds/ratelimit/distributed';
import type { Transport } from '@ds/transport';
import type { Plan, Settings } from '../settings/settings.ts';

/**
 * The limiter of one plan. When a reload replaces it, the calls that are waiting for tokens from
 * another gateway are passed to the new limiter, so that the reload rejects no request.
 */
class PlanLimiter extends DistributedLimiter {
  bucket: Omit<Plan, 'priority'> | undefined;
  successor: PlanLimiter | undefined;

  override decide(...call: Parameters<DistributedLimiter['decide']>): Decision | Promise<Decision> {
    const decision = super.decide(...call);
    if (!(decision instanceof Promise)) return decision;
    return decision.catch((error) => {
      if (!this.successor) throw error;
      return this.successor.decide(...call);
    });
  }
}

/** The ring and the transport take their names from one setting, so they cannot differ. */
const onProblem = (): void => {};

export class Limits {
  readonly #transport: Transport;
  #ring: HashRing | undefined;
  /** Keeps the buckets that this gateway owns while a reload replaces their plan's limiter. */
  #service: LimiterService | undefined;
  #limiters: ReadonlyMap<string, PlanLimiter> = new Map();

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Returns the limiters by plan. Callers keep their usage unless their plan's period changes. */
  configure({ gateways, plans = {} }: Settings): ReadonlyMap<string, AsyncLimiter> {
    // The epoch is constant, because gateways that restart or reload cannot agree on another one.
    this.#ring = new HashRing({ epoch: 1, nodes: Object.keys(gateways) });
    this.#service ??= serveLimiters({
      transport: this.#transport,
      view: () => this.#ring,
      onProblem,
    });

    const before = this.#limiters;
    this.#limiters = new Map(
      Object.entries(plans).map(([name, { priority: _, ...bucket }]) => {
        return [name, this.#replace(before.get(name), name, bucket)];
      }),
    );
    for (const [name, limiter] of before) if (!this.#limiters.has(name)) void limiter.close();
    return this.#limiters;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#limiters.values()].map((limiter) => limiter.close()));
    await this.#service?.close();
  }

  #replace(old: PlanLimiter | undefined, name: string, bucket: Plan): PlanLimiter {
    if (old && isDeepStrictEqual(old.bucket, bucket)) return old;
    // This frees the plan's name synchronously.
    void old?.close();
    const ownerOf = (caller: string) => this.#ring!.ownerOf(caller);
    const transport = this.#transport;
    const limiter = new PlanLimiter({
      ...bucket,
      name,
      transport,
      ownerOf,
      onProblem,
      whenUnavailable: 'local',
    });
    limiter.bucket = bucket;
    if (old) old.successor = limiter;
    return limiter;
  }
}
