/**
 * Linearizability checker. A history is linearizable if each operation can be assigned one instant
 * between its call and its return such that all results match a sequential model.
 *
 * The depth-first search applies operations that have no unapplied predecessor, backtracks at dead
 * ends, and never revisits a configuration (applied operations and state). It prunes in three ways:
 * 1. A read-only operation is applied as soon as its result matches, with no alternatives tried,
 *    because applying it early rules out no continuation.
 * 2. Indeterminate operations (outcome unknown) are optional and tried last. A configuration that
 *    applied more of them than an otherwise equal one is skipped.
 * 3. Independent partitions are checked separately, because linearizability is local.
 *
 * Cost: worst case exponential in the number of concurrent operations. Beyond `maxBytes` of memory
 * the verdict is `'undecided'`. Sources: Wing and Gong, "Testing and verifying concurrent objects",
 * 1993; Lowe, "Testing for linearizability", 2017.
 */
import { checkOptions } from '@ds/internal';
import { checkSearchLimits, SEARCH } from '../validators.ts';
import { ConfigurationSet } from './configuration-set.ts';
import { type EntryLists, type ListEntry, lift, linkEntries, unlift } from './entry-list.ts';
import type { Operation } from './history.ts';
import { checkStrength, type Floor, type Strength, strengthOf } from './history-quality.ts';
import { type Model, text } from './models.ts';
import { ProductStates } from './product-states.ts';
import { StateTable } from './state-table.ts';

/** The options of {@link checkLinearizability}. */
export interface LinearizabilityOptions {
  /** Checks each partition of the model separately. @default true */
  readonly partition?: boolean;
  /** Memory limit per partition for configurations and states, in bytes. @default 256 MiB */
  readonly maxBytes?: number;
  /** Limit on search steps, summed over all partitions. @default 100,000,000 */
  readonly maxSteps?: number;
  /** Minimum history quality; a weaker history throws `SIM_TOO_WEAK`. @default none */
  readonly floor?: Floor;
}

/** The result of {@link checkLinearizability}. */
export interface LinearizabilityResult extends Strength {
  /** `'undecided'` means that the search reached `maxBytes` or `maxSteps`. */
  readonly verdict: 'linearizable' | 'violated' | 'undecided';
  /** Number of configurations visited, a measure of the search effort. */
  readonly configurations: number;
  /** Where the search failed; present unless the verdict is `'linearizable'`. */
  readonly violation?: Violation | undefined;
}

/** Where the search for a linearization failed. */
export interface Violation {
  /** The partition concerned, if the history was partitioned. */
  readonly part: string | undefined;
  /** A longest partial linearization, as history indices. */
  readonly explained: readonly number[];
  /** History index of the operation that was due next and could not be linearized. */
  readonly stuckAt: number;
  /** A readable description of the violation. */
  readonly message: string;
}

/**
 * Checks whether `history` is linearizable with respect to `model`.
 * @throws {RangeError} if an operation returned before it was called
 * @throws {SimulationError} `SIM_TOO_WEAK` if the history is below `floor`
 *
 * @example
 * ```ts
 * const { verdict, violation } = checkLinearizability(registerModel(0), history.operations);
 * if (verdict !== 'linearizable') throw new Error(violation?.message);
 * ```
 */
export function checkLinearizability<State, Input, Output>(
  model: Model<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
  options: LinearizabilityOptions = {},
): LinearizabilityResult {
  const checked = checkOptions('checkLinearizability', options, SEARCH);
  const { partition = true, maxBytes = 256 * 2 ** 20, maxSteps = 100_000_000, floor } = checked;
  checkSearchLimits({ maxBytes, maxSteps });
  const parts = partition ? partitionHistory(model, history) : new Map([['', history.keys()]]);
  const budget = { steps: maxSteps, maxBytes };
  const strength = strengthOf(history);
  if (floor !== undefined) checkStrength(strength, floor);
  let configurations = 0;
  let undecided: Violation | undefined;
  for (const [part, indices] of parts) {
    const search = new Search(model, history, [...indices], budget);
    const verdict = search.run();
    configurations += search.configurations;
    if (verdict === 'linearizable') continue;
    const violation = search.explain(partition && model.partition ? part : undefined);
    if (verdict === 'violated') return { verdict, ...strength, configurations, violation };
    undecided ??= violation;
  }
  const verdict = undecided === undefined ? 'linearizable' : 'undecided';
  return { verdict, ...strength, configurations, violation: undecided };
}

function partitionHistory<Input, Output>(
  { partition }: Pick<Model<unknown, Input, Output>, 'partition'>,
  history: readonly Operation<Input, Output>[],
): Map<string, Iterable<number>> {
  const parts = new Map<string, number[]>();
  for (const [index, { input }] of history.entries()) {
    const part = partition?.(input) ?? '';
    parts.getOrInsertComputed(part, () => []).push(index);
  }
  return parts;
}

/** An operation that may be applied next, and the resulting state. */
interface Transition {
  readonly call: ListEntry;
  readonly to: number;
}

/** A backtracking frame: the available transitions and the index of the chosen one. */
interface Taken {
  readonly ways: readonly Transition[];
  readonly index: number;
  /** The state before the transition. */
  readonly from: number;
}

/** The model states that the search has reached, by id. */
type States = Pick<StateTable<unknown, unknown, unknown>, 'initial' | 'full' | 'next'>;

const NO_TRANSITIONS: readonly Transition[] = [];

class Search<State, Input, Output> {
  readonly #model: Model<State, Input, Output>;
  readonly #history: readonly Operation<Input, Output>[];
  /** History indices: completed operations first, then indeterminate ones. */
  readonly #indices: readonly number[];
  readonly #count: number;
  readonly #budget: { steps: number };
  readonly #entries: EntryLists;
  readonly #bits: Int32Array;
  /** Bit position of each operation. The optional operations start at a word boundary. */
  readonly #bitOf: readonly number[];
  readonly #visited: ConfigurationSet;
  readonly #states: States;
  readonly #taken: Taken[] = [];
  readonly #readsOnly: readonly boolean[];
  #state: number;
  #returnsLeft: number;
  #longest: readonly number[] = [];
  #stuckAt = 0;

  constructor(
    model: Model<State, Input, Output>,
    history: readonly Operation<Input, Output>[],
    indices: readonly number[],
    budget: { steps: number; maxBytes: number },
  ) {
    this.#model = model;
    this.#history = history;
    this.#budget = budget;
    this.#count = indices.length;
    const readsOnly = (index: number): boolean =>
      model.readsOnly?.(history[index]!.input, history[index]!.output) ?? false;
    const returned = indices.filter((index) => history[index]!.returnAt !== undefined);
    // A read-only operation with an unknown result constrains nothing, so it is dropped.
    const open = indices.filter(
      (index) => history[index]!.returnAt === undefined && !readsOnly(index),
    );
    this.#indices = [...returned, ...open];
    const operations = this.#indices.map((index) => history[index]!);
    this.#readsOnly = this.#indices.map(readsOnly);
    this.#entries = linkEntries(operations);
    const [requiredWords, optionalWords] = [wordsFor(returned.length), wordsFor(open.length)];
    this.#bits = new Int32Array(requiredWords + optionalWords);
    this.#bitOf = operations.map((_, operation) =>
      operation < returned.length ? operation : requiredWords * 32 + operation - returned.length,
    );
    const halfBytes = budget.maxBytes / 2;
    this.#visited = new ConfigurationSet(requiredWords, optionalWords, halfBytes);
    this.#states = model.partition
      ? new ProductStates(model, operations, halfBytes)
      : new StateTable(model, operations, halfBytes);
    this.#returnsLeft = returned.length;
    this.#state = this.#states.initial;
  }

  get configurations(): number {
    return this.#visited.size;
  }

  run(): LinearizabilityResult['verdict'] {
    // Only completed operations must be linearized; indeterminate ones may be omitted.
    if (this.#returnsLeft === 0) return 'linearizable';
    let at = this.#entries.returned.after;
    while (at !== undefined) {
      this.#budget.steps -= 1;
      if (this.#budget.steps < 0 || this.#visited.full || this.#states.full) return 'undecided';
      if (!at.isCall) this.#noteStuck(at);
      if (this.#take(at.isCall ? this.#transitionsBy(at) : this.#indeterminateTransitions(at))) {
        if (this.#returnsLeft === 0) return 'linearizable';
        at = this.#entries.returned.after;
      } else at = at.isCall && !this.#isReadThatFits(at) ? at.after : this.#backtrack();
    }
    return 'violated';
  }

  /** Describes the longest partial linearization and the operation that blocks it. */
  explain(part: string | undefined): Violation {
    const stuckAt = this.#indices[this.#stuckAt]!;
    const { input, output, process } = this.#history[stuckAt]!;
    const words = this.#model.describe?.(input, output) ?? `${text(input)} -> ${text(output)}`;
    const where = part === undefined ? '' : ` of part '${part}'`;
    const who = process === undefined ? '' : ` by ${process}`;
    return {
      part,
      explained: this.#longest.map((operation) => this.#indices[operation]!),
      stuckAt,
      message:
        `${this.#longest.length} of ${this.#count} operations${where} have an order; ` +
        `none of them explains operation ${stuckAt}${who}: ${words}`,
    };
  }

  /**
   * Whether the operation is read-only and legal in the current state. If so, applying it now loses
   * no solution, and no alternative needs to be tried.
   */
  #isReadThatFits({ operation }: ListEntry): boolean {
    return this.#readsOnly[operation]! && this.#states.next(this.#state, operation).length > 0;
  }

  /** Returns the unvisited configurations that the operation leads to, if its result is legal. */
  #transitionsBy(call: ListEntry): readonly Transition[] {
    const { operation, match } = call;
    const states = this.#states.next(this.#state, operation);
    if (states.length === 0) return NO_TRANSITIONS;
    const ways: Transition[] = [];
    this.#flip(operation);
    for (const to of states) {
      // An indeterminate operation that leaves the state unchanged need not be applied.
      if (match === undefined && to === this.#state) continue;
      if (this.#visited.full) break;
      if (this.#visited.add(this.#bits, to)) ways.push({ call, to });
    }
    this.#flip(operation);
    return ways;
  }

  /**
   * Returns the steps that apply an operation of unknown outcome which was called before `due`. All
   * their results are marked as visited before any is explored. The search then skips a path that
   * applies two such operations where one is enough.
   */
  #indeterminateTransitions(due: ListEntry): readonly Transition[] {
    const ways: Transition[] = [];
    let call = this.#entries.open.after;
    for (; call !== undefined && call.rank < due.rank; call = call.after) {
      ways.push(...this.#transitionsBy(call));
    }
    return ways;
  }

  /** Applies the transition at `index`; returns false if there is none. */
  #take(ways: readonly Transition[], index = 0): boolean {
    const way = ways[index];
    if (way === undefined) return false;
    this.#taken.push({ ways, index, from: this.#state });
    this.#state = way.to;
    this.#flip(way.call.operation);
    lift(way.call);
    if (way.call.match !== undefined) this.#returnsLeft -= 1;
    return true;
  }

  /**
   * Backtracks to the latest frame with an untried alternative. Returns the entry at which to
   * resume, or `undefined` if the search is exhausted.
   */
  #backtrack(): ListEntry | undefined {
    for (;;) {
      const last = this.#taken.pop();
      if (last === undefined) return undefined;
      const { ways, index, from } = last;
      const { call } = ways[index]!;
      this.#state = from;
      this.#flip(call.operation);
      unlift(call);
      if (call.match !== undefined) this.#returnsLeft += 1;
      if (this.#take(ways, index + 1)) return this.#entries.returned.after;
      // No alternatives remain after a legal read or an indeterminate operation.
      if (call.match !== undefined && !this.#readsOnly[call.operation]) return call.after;
    }
  }

  #flip(operation: number): void {
    const bit = this.#bitOf[operation]!;
    this.#bits[bit >> 5]! ^= 1 << (bit & 31);
  }

  #noteStuck(due: ListEntry): void {
    if (this.#taken.length <= this.#longest.length && this.#longest.length > 0) return;
    this.#longest = this.#taken.map(({ ways, index }) => ways[index]!.call.operation);
    this.#stuckAt = due.operation;
  }
}

function wordsFor(bits: number): number {
  return Math.ceil(bits / 32);
}
