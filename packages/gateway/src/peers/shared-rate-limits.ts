/**
 * The rate limits that the gateways share. A hash ring assigns each caller's token bucket to one
 * gateway, which leases tokens to the others. A gateway leaves that ring before it closes, and joins it
 * again when it starts (gateway-ring.ts). The counts follow their keys.
 *
 * The ring does not change when an owner is unreachable. Refusing its callers would turn the loss of
 * one gateway into an outage, so the other gateways divide one limit among themselves instead.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { type AsyncLimiter, type Decision, RateLimiter } from '@ds/ratelimit';
import { DistributedLimiter, type LimiterService, serveLimiters } from '@ds/ratelimit/distributed';
import type { Transport } from '@ds/transport';
import type { Plan, Settings } from '../settings/settings.ts';
import { GatewayRing } from './gateway-ring.ts';

/** The time in which the other gateways notice a new ring, and pull the counts of their new keys. */
const HAND_OVER_MS = 1_000;

/**
 * The limiter of one plan. When a reload replaces it, the calls that are waiting for tokens from
 * another gateway are passed to the new limiter, so that the reload rejects no request.
 */
class PlanLimiter extends DistributedLimiter {
  bucket: Omit<Plan, 'priority'> | undefined;
  successor: PlanLimiter | undefined;
  #share: { readonly gateways: number; readonly limiter: RateLimiter } | undefined;

  /** The limiter of a gateway that is one of `gateways` which cannot reach the caller's owner. */
  shareOf(gateways: number): RateLimiter {
    if (this.#share?.gateways !== gateways) {
      const { limit, burst = limit } = this.bucket!;
      const shared = (tokens: number): number => Math.max(1, Math.floor(tokens / gateways));
      // Tokens are whole numbers, so the window makes up for the rounding.
      const windowMs = (this.policy.windowMs * shared(limit) * gateways) / limit;
      const limiter = new RateLimiter({ limit: shared(limit), burst: shared(burst), windowMs });
      this.#share = { gateways, limiter };
    }
    return this.#share.limiter;
  }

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
  readonly #isActivePassive: boolean;
  readonly #ring: GatewayRing;
  /** Keeps the buckets that this gateway owns while a reload replaces their plan's limiter. */
  readonly #service: LimiterService;
  /** How many gateways may serve a caller without its owner. */
  #otherGateways = 1;
  #limiters: ReadonlyMap<string, PlanLimiter> = new Map();

  constructor(transport: Transport, { isActivePassive }: { readonly isActivePassive: boolean }) {
    this.#transport = transport;
    this.#isActivePassive = isActivePassive;
    this.#ring = new GatewayRing(transport);
    this.#service = serveLimiters({ transport, view: this.#ring.view, onProblem });
  }

  /** Returns the limiters by plan. Callers keep their usage unless their plan's period changes. */
  configure({ gateways, plans = {} }: Settings): ReadonlyMap<string, AsyncLimiter> {
    const nodes = Object.keys(gateways);
    this.#ring.setNames(nodes);
    this.#otherGateways = this.#isActivePassive ? 1 : Math.max(1, nodes.length - 1);

    const before = this.#limiters;
    this.#limiters = new Map(
      Object.entries(plans).map(([name, { priority: _, ...bucket }]) => {
        return [name, this.#replace(before.get(name), name, bucket)];
      }),
    );
    for (const [name, limiter] of before) if (!this.#limiters.has(name)) void limiter.close();
    return this.#limiters;
  }

  /** Call it after {@link configure}, once the other gateways have had their time to connect. */
  join(): Promise<void> {
    return this.#ring.join();
  }

  /** Hands this gateway's buckets on. Its limiters keep deciding, with the other gateways' tokens. */
  async leave(): Promise<void> {
    if ((await this.#ring.leave()) && this.#limiters.size > 0) await sleep(HAND_OVER_MS);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#limiters.values()].map((limiter) => limiter.close()));
    await this.#service.close();
    this.#ring.close();
  }

  #replace(old: PlanLimiter | undefined, name: string, bucket: Plan): PlanLimiter {
    if (old && isDeepStrictEqual(old.bucket, bucket)) return old;
    // This frees the plan's name synchronously.
    void old?.close();
    const transport = this.#transport;
    const share = (): RateLimiter => limiter.shareOf(this.#otherGateways);
    const limiter: PlanLimiter = new PlanLimiter({
      ...bucket,
      name,
      transport,
      view: this.#ring.view,
      onProblem,
      whenUnavailable: {
        get policy() {
          return share().policy;
        },
        decide: (caller, cost) => share().decide(caller, cost),
        peek: (caller, cost) => share().peek(caller, cost),
      },
    });
    limiter.bucket = bucket;
    if (old) old.successor = limiter;
    return limiter;
  }
}
