/**
 * Remembers which peers have failed, so that calls prefer the others. It is the outlier ejection of
 * load balancers. The caller decides what a failure is, and still uses such a peer as a last resort.
 *
 * A peer is in one of three states:
 *
 *     healthy --failed--> avoided --time passes--> on trial --recovered--> healthy
 *                            ^------failed, for twice as long------'
 *
 * A caller that can test a peer cheaply keeps its calls away while `isFailing`, and calls `probe`.
 * Any other keeps them away while `isAvoided`, so that its next real call is the trial.
 *
 * Cost: no timer, and no reading of the clock for a healthy peer.
 */
import { backoffMs } from './backoff.ts';

export interface FailingPeersOptions {
  /** How long a peer is avoided after its first failure. */
  readonly minAvoidedMs: number;
  readonly maxAvoidedMs: number;
  /** A failure after this long on trial counts as a first one. @default maxAvoidedMs */
  readonly forgetAfterMs?: number;
}

interface Failure {
  /** The consecutive failures. */
  readonly count: number;
  readonly avoidedUntilMs: number;
  isProbing: boolean;
}

export class FailingPeers {
  readonly #clock: { monotonic(): number };
  readonly #options: FailingPeersOptions;
  readonly #failures = new Map<string, Failure>();

  constructor(clock: { monotonic(): number }, options: FailingPeersOptions) {
    this.#clock = clock;
    this.#options = options;
  }

  /** Whether `peer` is avoided or on trial. */
  isFailing(peer: string): boolean {
    return this.#failures.has(peer);
  }

  isAvoided(peer: string): boolean {
    return this.avoidedForMs(peer) > 0;
  }

  /** The time until its trial, or 0. Sorting by it puts the best peer first. */
  avoidedForMs(peer: string): number {
    const failure = this.#failures.get(peer);
    return failure ? Math.max(0, failure.avoidedUntilMs - this.#clock.monotonic()) : 0;
  }

  /** Ignored while `peer` is avoided, so that the calls that were in flight together count once. */
  failed(peer: string): void {
    const { minAvoidedMs, maxAvoidedMs, forgetAfterMs = maxAvoidedMs } = this.#options;
    const nowMs = this.#clock.monotonic();
    const last = this.#failures.get(peer);
    if (last && nowMs < last.avoidedUntilMs) return;
    const count = last && nowMs - last.avoidedUntilMs < forgetAfterMs ? last.count + 1 : 1;
    const avoidedUntilMs = nowMs + backoffMs(count - 1, minAvoidedMs, maxAvoidedMs);
    this.#failures.set(peer, { count, avoidedUntilMs, isProbing: false });
  }

  recovered(peer: string): void {
    this.#failures.delete(peer);
  }

  /** If `peer` is on trial, tests it in the background, once at a time. A rejection is a failure. */
  probe(peer: string, isHealthy: () => Promise<boolean>): void {
    const failure = this.#failures.get(peer);
    if (failure === undefined || failure.isProbing || this.isAvoided(peer)) return;
    failure.isProbing = true;
    const settle = (hasPassed: boolean): void => {
      // A call has ended the trial meanwhile, and its outcome is more recent.
      if (this.#failures.get(peer) !== failure) return;
      if (hasPassed) this.recovered(peer);
      else this.failed(peer);
    };
    isHealthy().then(settle, () => settle(false));
  }
}
