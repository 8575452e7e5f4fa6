/**
 * Whether a saga is suspected of crashing its worker, as derived from its history.
 *
 * A crash interrupts every running saga, and the history does not say which one caused it. So a saga
 * that is interrupted repeatedly becomes a *suspect*, and runs in *quarantine*: in ever smaller groups
 * of suspects, and finally alone (workers/quarantine.ts).
 *
 * Invariants:
 *  1. An interrupted attempt is *excused*, and so does not count towards its step's limit, until the
 *     worker has crashed while this saga was the only suspect running.
 *  2. A suspect becomes more suspect only by a crash during its quarantine.
 *  3. One attempt or turn that ends clears the suspicion. Excused attempts stay excused.
 */
import type { Action, Effect } from './steps-and-compensation.ts';

/**
 * How many suspects may run concurrently, by the number of consecutive interruptions. A single
 * crash is no grounds for suspicion. After that, each crash shrinks the group.
 */
const SUSPECT_LIMITS = [undefined, undefined, 16, 4, 1];

/** What may have been running when a saga lost its worker. */
export interface Interruption {
  readonly effects: readonly Effect[];
  readonly hadTurn: boolean;
  /** Whether the saga is written as a function. */
  readonly isFunction: boolean;
}

type EffectName = Pick<Action, 'do'> & { readonly step: string };

export class CrashSuspicion {
  /** Interruptions since an attempt or a turn last finished. */
  #interruptions = 0;
  #isQuarantined = false;
  #hasCrashedAlone = false;
  /** The number of excused attempts, by effect. Most sagas never have one. */
  #excused: Map<string, number> | undefined;

  /** For a suspect: how many suspects may run concurrently, including itself. */
  get suspectLimit(): number | undefined {
    return SUSPECT_LIMITS[Math.min(this.#interruptions, SUSPECT_LIMITS.length - 1)];
  }

  /** Whether the owner has recorded that it runs this saga in quarantine. */
  get isQuarantined(): boolean {
    return this.#isQuarantined;
  }

  /** Whether its worker has crashed while it ran without any other suspect. */
  get hasCrashedAlone(): boolean {
    return this.#hasCrashedAlone;
  }

  /** How many attempts of an effect do not count towards its limit. */
  excused(effect: EffectName): number {
    return this.#excused?.get(keyOf(effect)) ?? 0;
  }

  enterQuarantine(): void {
    this.#isQuarantined = true;
  }

  /** Notes a takeover, which also ends the previous owner's quarantine. */
  interrupt({ effects, hadTurn, isFunction }: Interruption): void {
    const isCulprit = this.#isQuarantined && this.suspectLimit === 1;

    // A function is parked instead, because it may be the cause itself.
    const countsAttempts = isCulprit && !isFunction;
    for (const effect of effects) {
      this.#excused ??= new Map();
      this.#excused.set(keyOf(effect), countsAttempts ? 0 : this.excused(effect) + 1);
    }

    // A suspect that was still waiting for the quarantine cannot have caused the crash.
    const mayHaveRun = this.suspectLimit === undefined || this.#isQuarantined;
    if (mayHaveRun && (effects.length > 0 || hadTurn)) {
      this.#interruptions += 1;
      this.#hasCrashedAlone = isCulprit;
    }
    this.#isQuarantined = false;
  }

  clear(): void {
    this.#interruptions = 0;
    this.#isQuarantined = false;
    this.#hasCrashedAlone = false;
  }

  /** Call it when a step's attempts are counted from zero again. */
  resetAttemptsOf(step: string): void {
    this.#excused?.delete(keyOf({ do: 'run', step }));
    this.#excused?.delete(keyOf({ do: 'compensate', step }));
  }

  startRound(): void {
    this.#excused = undefined;
  }
}

function keyOf(effect: EffectName): string {
  return `${effect.do} ${effect.step}`;
}
