/**
 * Interns model states as integer ids and memoizes the transitions between them, so that the search
 * works on integers and rarely repeats a call to the model.
 *
 * Invariant: two states share an id exactly if the model considers them equal. Cost: one `key` call
 * per state reached, plus `equals` calls on key collisions. Recent transitions are cached in a
 * fixed-size table. Each state counts {@link STATE_BYTES} plus its key against `maxBytes`.
 */
import type { Operation } from './history.ts';
import { Choice, ILLEGAL, type Model } from './models.ts';

// Estimated size of a state and its table entries. The real size depends on the model.
const STATE_BYTES = 256;
// A JavaScript Map holds at most 2^24 entries.
const MAX_STATES = 2 ** 24 - 2;
const MAX_STEP_SLOTS = 2 ** 16;
const NONE = -1;
/** The successors of an operation whose result is illegal. */
export const NO_STATES: readonly number[] = [];

export class StateTable<State, Input, Output> {
  readonly #model: Model<State, Input, Output>;
  readonly #operations: readonly Operation<Input, Output>[];
  readonly #states: State[] = [];
  /**
   * Collision chains: the newest state for each key, and each state's predecessor with that key.
   */
  readonly #latest = new Map<string | number, number>();
  readonly #sameKey: number[] = [];
  /** Cached one-element result array for each state. */
  readonly #singletons: (readonly number[])[] = [];
  readonly #steps: StepCache;
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(
    model: Model<State, Input, Output>,
    operations: readonly Operation<Input, Output>[],
    maxBytes: number,
  ) {
    this.#model = model;
    this.#operations = operations;
    this.#maxBytes = maxBytes;
    this.#steps = new StepCache(operations.length);
  }

  get initial(): number {
    return this.#numberOf(this.#model.initial);
  }

  get full(): boolean {
    return this.#bytes > this.#maxBytes || this.#states.length > MAX_STATES;
  }

  /** Returns the possible states after `operation`; empty if its result is illegal in `state`. */
  next(state: number, operation: number): readonly number[] {
    const known = this.#steps.get(state, operation);
    if (known !== undefined) return known;
    const next = this.#computeNext(state, operation);
    this.#steps.set(state, operation, next);
    return next;
  }

  #computeNext(state: number, operation: number): readonly number[] {
    const { input, output } = this.#operations[operation]!;
    const before = this.#states[state]!;
    const next = this.#model.step(before, input, output);
    if (next === ILLEGAL) return NO_STATES;
    if (next instanceof Choice) return next.states.map((each) => this.#numberOf(each));
    const number = next === before ? state : this.#numberOf(next);
    return (this.#singletons[number] ??= [number]);
  }

  #numberOf(state: State): number {
    const key = this.#model.key(state);
    const latest = this.#latest.get(key) ?? NONE;
    for (let number = latest; number !== NONE; number = this.#sameKey[number]!) {
      if (this.#model.equals?.(this.#states[number]!, state) ?? true) return number;
    }
    const number = this.#states.push(state) - 1;
    this.#sameKey.push(latest);
    this.#latest.set(key, number);
    this.#bytes += STATE_BYTES + (typeof key === 'string' ? key.length * 2 : 0);
    return number;
  }
}

/** Direct-mapped cache of recent transitions, which avoids calls to `step` and `key`. */
class StepCache {
  readonly #mask: number;
  readonly #states: Int32Array;
  readonly #operations: Int32Array;
  readonly #next: (readonly number[])[] = [];

  constructor(operations: number) {
    // Sized for a few hundred states near the search frontier, each with a few candidates.
    const slots = Math.min(MAX_STEP_SLOTS, 2 ** Math.ceil(Math.log2(operations * 256 + 1)));
    this.#mask = slots - 1;
    this.#states = new Int32Array(slots).fill(NONE);
    this.#operations = new Int32Array(slots);
  }

  get(state: number, operation: number): readonly number[] | undefined {
    const slot = this.#slotOf(state, operation);
    const hit = this.#states[slot] === state && this.#operations[slot] === operation;
    return hit ? this.#next[slot] : undefined;
  }

  set(state: number, operation: number, next: readonly number[]): void {
    const slot = this.#slotOf(state, operation);
    this.#states[slot] = state;
    this.#operations[slot] = operation;
    this.#next[slot] = next;
  }

  #slotOf(state: number, operation: number): number {
    const h = Math.imul(state, 0x9e3779b1) ^ Math.imul(operation, 0x85ebca6b);
    return (h ^ (h >>> 15)) & this.#mask;
  }
}
