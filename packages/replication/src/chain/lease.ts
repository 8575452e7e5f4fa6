/**
 * Tracks this node's read lease, and the wait until the leases of removed nodes have expired.
 *
 * A lease is measured from the start of the linearizable call that read the view from the
 * authority. It therefore starts before any removal that the call did not see. The wait for a
 * removed node is measured from the end of a call that did see the removal, so it starts after that
 * node's last lease.
 *
 * If every monotonic clock runs at a rate within 1 ± drift, a lease lasts at most leaseMs / (1 -
 * drift) of real time. Waiting (1 + drift) times that long on the local clock therefore outlasts
 * it.
 *
 * The monotonic clock stops while the host is suspended, so a lease also ends by the wall clock. A
 * wrong wall clock can only end it early. The wait for a removed node must not end early, and so uses
 * the monotonic clock alone.
 */
import type { Clock } from '@ds/clock';
import type { Settings } from './options.ts';
import type { View } from './view.ts';

/** A reading of both clocks. */
export interface LeaseStart {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export function leaseStart(clock: Clock): LeaseStart {
  return { monotonicMs: clock.monotonic(), wallMs: clock.now() };
}

export class Lease {
  /** The longest that this node's lease lasts, in real time. */
  readonly realMs: number;
  readonly #settings: Settings;
  readonly #clock: Clock;
  #expiresAt = Number.NEGATIVE_INFINITY;
  #expiresAtWallMs = Number.NEGATIVE_INFINITY;
  #revocation = { epoch: 0, endsAt: 0 };

  constructor(settings: Settings) {
    this.#settings = settings;
    this.#clock = settings.clock;
    this.realMs = settings.leaseMs / (1 - settings.maxClockDrift);
  }

  /** Records the view that a call begun at `startedAt` read or wrote. */
  renew(view: View, startedAt: LeaseStart): void {
    const { leaseMs, maxClockDrift } = this.#settings;
    this.#expiresAt = startedAt.monotonicMs + leaseMs;
    this.#expiresAtWallMs = startedAt.wallMs + leaseMs;
    if (view.revokedAt === this.#revocation.epoch) return;
    const endsAt = this.#clock.monotonic() + view.revokedMs * (1 + maxClockDrift);
    this.#revocation = { epoch: view.revokedAt, endsAt };
  }

  expire(): void {
    this.#expiresAt = Number.NEGATIVE_INFINITY;
  }

  isValid(): boolean {
    return this.#clock.monotonic() < this.#expiresAt && this.#clock.now() < this.#expiresAtWallMs;
  }

  /** Whether the leases that the latest view revokes have expired. */
  hasWaitedOut(): boolean {
    return this.#clock.monotonic() >= this.#revocation.endsAt;
  }
}
