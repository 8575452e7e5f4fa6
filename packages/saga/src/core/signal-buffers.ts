/**
 * The signals that a builder's saga has in its history. A signal has the name of the step that reads it.
 *
 * Signals wait in the inbox (inbox-cursor.ts), and enter the history when a step is to get them. Earlier
 * releases wrote every signal into the history, so that may also hold unchecked ones, and a backlog.
 *
 * Invariants:
 *  1. A step has at most one signal in a round. The first wins, so resending is idempotent.
 *  2. Only a saga with `continueAsNew` keeps further signals of that name, in order, for later rounds.
 *  3. A signal is consumed when its step has ended, and is never refused afterwards.
 */
import type { SagaEvent, SignalEvent } from './history.ts';
import type { Progress } from './steps-and-compensation.ts';

type CheckedSignal = Extract<SagaEvent, { readonly type: 'signalled' }>;
type UncheckedSignal = Extract<SagaEvent, { readonly type: 'signal-sent' }>;

export interface RefusedSignal {
  readonly signal: SignalEvent;
  readonly reason: string;
}

export class SignalBuffers {
  readonly #saga: Pick<Progress, 'steps'>;
  readonly #byStep = new Map<string, CheckedSignal>();
  #forLaterRounds: CheckedSignal[] = [];
  #unchecked: UncheckedSignal[] = [];
  #refused: RefusedSignal[] = [];

  constructor(saga: Pick<Progress, 'steps'>) {
    this.#saga = saga;
  }

  /** The signals whose payload the owner has yet to check, oldest first. */
  get unchecked(): readonly UncheckedSignal[] {
    return this.#unchecked;
  }

  /** The signals that this round has refused after they had been acknowledged. */
  get refused(): readonly RefusedSignal[] {
    return this.#refused;
  }

  get hasConsumedAny(): boolean {
    return [...this.#byStep.keys()].some((step) => this.#hasEnded(step));
  }

  has(step: string): boolean {
    return this.#byStep.has(step);
  }

  /** Requires `has(step)`. */
  payloadFor(step: string): unknown {
    return this.#byStep.get(step)!.payload;
  }

  /**
   * The checked signals that this round has not consumed, in arrival order. `continueAsNew` carries
   * exactly these over to the next round.
   */
  unread(): readonly SignalEvent[] {
    const ofThisRound = [...this.#byStep.values()].filter(({ name }) => !this.#hasEnded(name));
    return [...ofThisRound, ...this.#forLaterRounds];
  }

  /** The unread signals, followed by the unchecked ones. */
  pending(): SignalEvent[] {
    return [...this.unread(), ...this.#unchecked];
  }

  add(signal: CheckedSignal, hasMoreRounds: boolean): void {
    const { name } = signal;
    if (!this.#hasEnded(name) && !this.has(name)) this.#byStep.set(name, signal);
    else if (hasMoreRounds) this.#forLaterRounds.push(signal);
  }

  addUnchecked(signal: UncheckedSignal): void {
    this.#unchecked.push(signal);
  }

  /**
   * Removes the oldest unchecked signal. There is none if the checked signal was in the inbox.
   * @param failure the error message of a check that has failed
   * @returns the signal, if it is refused
   */
  finishCheck(failure: string | undefined): readonly SignalEvent[] {
    const signal = this.#unchecked.shift();
    if (signal === undefined || failure === undefined) return [];
    this.#refused.push({ signal, reason: failure });
    return [signal];
  }

  /** Refuses the pending signals, or only those with one of `names`, and returns them. */
  refusePending(reason: string, names: readonly string[] | undefined): Iterable<SignalEvent> {
    const refused = new Set(this.pending().filter(({ name }) => names?.includes(name) ?? true));
    for (const signal of refused) {
      this.#refused.push({ signal, reason });
      if (this.#byStep.get(signal.name) === signal) this.#byStep.delete(signal.name);
    }

    this.#forLaterRounds = this.#forLaterRounds.filter((signal) => !refused.has(signal));
    this.#unchecked = this.#unchecked.filter((signal) => !refused.has(signal));
    return refused;
  }

  /** The unread signals are not lost, because the history repeats them after each `started`. */
  startRound(): void {
    this.#byStep.clear();
    this.#forLaterRounds = [];
    this.#refused = [];
  }

  #hasEnded(step: string): boolean {
    return this.#saga.steps.get(step)?.status === 'ended';
  }
}
