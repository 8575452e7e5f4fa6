/** The time during which a leader keeps new proposals out of its log, for a backup (backup/begin-backup.ts). */
import type { Clock, Timer } from '@ds/clock';

/** A backup that dies delays no write for longer. */
export const MAX_HOLD_MS = 1_000;

export class ProposalHold {
  readonly #clock: Clock;
  readonly #onEnd: () => void;
  #hold: { readonly endMs: number; readonly timer: Timer } | undefined;

  constructor(clock: Clock, onEnd: () => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  /** It reads the clock, because a host may drop the timer. */
  get isActive(): boolean {
    return this.#hold !== undefined && this.#clock.monotonic() < this.#hold.endMs;
  }

  /** A second backup shares the hold, and does not prolong it. */
  begin(): void {
    if (this.isActive) return;
    this.end();
    const endMs = this.#clock.monotonic() + MAX_HOLD_MS;
    this.#hold = { endMs, timer: this.#clock.setTimer(MAX_HOLD_MS, () => this.end()) };
  }

  end(): void {
    if (this.#hold === undefined) return;
    this.#hold.timer.cancel();
    this.#hold = undefined;
    this.#onEnd();
  }
}
