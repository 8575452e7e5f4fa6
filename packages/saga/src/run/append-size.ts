/**
 * Keeps a saga going after an append to its history has exceeded the journal's limit of size or depth.
 *
 * An append has many *entries*: the requests of callers, the outcomes of steps, and the *transitions* that
 * follow from them, such as a turn of the saga's function. The journal does not say which was to blame. So
 * from then on appends are *split*: each has one entry. If that is too large alone, `exceeded` says what to do:
 *
 *     the sole entry                       remedy
 *     a caller's request                   reject that request
 *     a step's result                      fail that step
 *     the result of a step's `catch`       decide again, as if the `catch` had thrown
 *     a transition                         decide again, and record a failure in place of its value
 *     the same transition once more        park the saga, which then waits for an operator
 *     a failure, a start or the parking    stop, because nothing smaller can be recorded
 *
 * Requests and outcomes normally come first, so a steady stream of them would leave no split append for the
 * transitions. The two therefore take turns:
 *
 *     whole ──▶ request-first ◀──▶ transition-first
 *
 * Nothing of this is stored. A saga that is loaded again starts with whole appends.
 */
import { isShallowEnough } from '@ds/internal';
import type { StreamWrite } from '@ds/journal';
import type { SagaEvent } from '../core/history.ts';
import type { SplitAppend } from '../core/internal-transitions.ts';
import { asMisuse } from '../core/misuse.ts';

/** An append that the journal has rejected as too large. */
interface Oversized {
  readonly events: readonly SagaEvent[];
  /** A split append's entry: a request (with `reject`), an outcome (without), or undefined for a transition. */
  readonly soleEntry: { readonly reject?: unknown } | undefined;
}

/** What the run must do about such an append. */
type Remedy =
  /** Decide again. The next append is smaller, or records a failure in place of the large value. */
  | { readonly do: 'retry' }
  /** A caller's request is too large by itself. */
  | { readonly do: 'reject-request' }
  /** So is the result of this step. */
  | { readonly do: 'fail-step'; readonly step: string }
  /** A transition that cannot fail, such as the end of a child with its reply, does not fit. */
  | { readonly do: 'park'; readonly event: SagaEvent }
  /** Not even the record of a failure fits, so another try would loop. */
  | { readonly do: 'stop' };

/**
 * Whether an append has failed because a value is too large, or is nested too deeply once a record
 * wraps it. Any other `TypeError` is no fault of a value.
 */
export function isOverLimit(
  error: unknown,
  events: readonly SagaEvent[],
  writes: readonly StreamWrite[],
): error is Error {
  if (!(error instanceof TypeError)) return error instanceof RangeError;
  const others = writes.flatMap(({ records }) => records.map(({ data }) => data));
  return [...events, ...others].some((data) => !isShallowEnough(data));
}

export class AppendSize {
  #mode: 'whole' | 'request-first' | 'transition-first' = 'whole';
  /** The step whose `catch` returned a result that did not fit in an append of its own. */
  #oversizedCatch: { readonly step: string; readonly error: Error } | undefined;
  /** The version after which the next transition did not fit in an append of its own. */
  #oversizedTransition: { readonly version: number; readonly error: Error } | undefined;

  get isSplit(): boolean {
    return this.#mode !== 'whole';
  }

  /** Whether a due transition goes before the pending requests. */
  get isTransitionFirst(): boolean {
    return this.#mode === 'transition-first';
  }

  /** Undefined unless appends are split. Its `failure` is set if the next transition has proved too large. */
  splitAfter(version: number): SplitAppend | undefined {
    if (!this.isSplit) return undefined;
    const known = this.#oversizedTransition;
    return { failure: known?.version === version ? known.error : undefined };
  }

  /** Throws in place of a step's `catch` whose result has proved too large. */
  checkCatch(step: string): void {
    if (this.#oversizedCatch?.step === step) throw this.#oversizedCatch.error;
  }

  /** An append is durable. `hadRequest`: its sole entry was a request or an outcome, and no transition. */
  appended(hadRequest: boolean): void {
    if (this.isSplit) this.#mode = hadRequest ? 'transition-first' : 'request-first';
    if (hadRequest) this.#oversizedCatch = undefined;
    else this.#oversizedTransition = undefined;
  }

  /** The append after `version` was too large. Each call narrows down the cause, or ends the search. */
  exceeded(error: Error, version: number, { events: [first], soleEntry }: Oversized): Remedy {
    if (!this.isSplit) {
      this.#mode = 'request-first';
      return { do: 'retry' };
    }
    if (soleEntry === undefined) return this.#transitionExceeded(error, version, first);

    if (soleEntry.reject) return { do: 'reject-request' };
    if (first?.type === 'ended') return { do: 'fail-step', step: first.step };
    if (first?.type !== 'caught') return { do: 'stop' };
    this.#oversizedCatch = { step: first.step, error: asMisuse(error) };
    return { do: 'retry' };
  }

  #transitionExceeded(error: Error, version: number, first: SagaEvent | undefined): Remedy {
    if (this.#oversizedTransition?.version !== version) {
      this.#oversizedTransition = { version, error };
      return { do: 'retry' };
    }

    // Only a running saga can be parked, and not if the parking is what has failed. An append without an
    // event, or with a start, comes from a saga that has ended or has not begun.
    if (first === undefined || first.type === 'started' || first.type === 'stranded') {
      return { do: 'stop' };
    }
    // The event that parks the saga is a pending one, which must not wait behind this transition.
    this.#mode = 'request-first';
    const reason = `its next event cannot be stored: ${error.message}; abandon the saga, and store large data elsewhere`;
    return { do: 'park', event: { type: 'stranded', reason } };
  }
}
