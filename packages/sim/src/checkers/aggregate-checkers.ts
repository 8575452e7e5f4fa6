/**
 * Checkers for objects that can be verified by counting: a grow-only set, a counter, a bank and an
 * id generator. They run in polynomial time on histories too large for a search over all orders.
 *
 * They report no false positives, but they compare only sums and bounds, so they can miss anomalies
 * that a linearizability check would find. An operation that never returned may have taken effect
 * at any time after its call, or not at all. Source: the Jepsen workloads.
 */
import { anyNumber, checkOptions, flag, required } from '@ds/internal';
import { FLOORS } from '../validators.ts';
import type { Operation } from './history.ts';
import { checkStrength, type Floor, type Strength, strengthOf } from './history-quality.ts';

/**
 * The options that the counting checkers share. They compare only sums and bounds, so they can miss
 * anomalies that a search would find.
 */
export interface AggregateOptions {
  /** Minimum history quality; a weaker history throws `SIM_TOO_WEAK`. @default none */
  readonly floor?: Floor;
}

/**
 * The result of {@link checkSet}, {@link checkCounter}, {@link checkBank} and
 * {@link checkUniqueIds}.
 */
export interface AggregateResult {
  /** `'violated'` if there is at least one violation. */
  readonly verdict: 'valid' | 'violated';
  /** How demanding the history was, and so how much a passing verdict proves. */
  readonly strength: Strength;
  /** The operations whose results are impossible. */
  readonly violations: readonly AggregateViolation[];
}

/** An impossible result that a counting checker found. */
export interface AggregateViolation {
  /** History index of the operation with the wrong result. */
  readonly operation: number;
  /** A readable description of the violation. */
  readonly message: string;
}

/** An operation for {@link checkSet}. */
export type SetInput =
  | {
      readonly kind: 'add';
      /** The element to add. */
      readonly element: string | number;
    }
  | { readonly kind: 'read' };

/** A read returns `{ elements }`; an add returns `{}`. */
export interface SetOutput {
  /** All elements that a read returned. */
  readonly elements?: Iterable<string | number>;
}

/**
 * Checks a grow-only set. A read must contain every element whose add returned before the read was
 * called, and no element whose add was called after the read returned.
 */
export function checkSet(
  history: readonly Operation<SetInput, SetOutput>[],
  options: AggregateOptions = {},
): AggregateResult {
  const adds = new Map<string | number, { calledAt: number; returnedAt: number }>();
  for (const { input, callAt, returnAt = Number.POSITIVE_INFINITY } of history) {
    if (input.kind !== 'add') continue;
    const known = adds.get(input.element);
    adds.set(input.element, {
      calledAt: Math.min(callAt, known?.calledAt ?? callAt),
      returnedAt: Math.min(returnAt, known?.returnedAt ?? returnAt),
    });
  }
  return checkEach(history, options, ({ input, output, callAt, returnAt }) => {
    if (input.kind !== 'read' || output?.elements === undefined) return [];
    const shown = new Set(output.elements);
    const faults: string[] = [];
    for (const [element, { returnedAt }] of adds) {
      if (returnedAt < callAt && !shown.has(element)) faults.push(`'${element}' is lost`);
    }
    for (const element of shown) {
      const calledAt = adds.get(element)?.calledAt ?? Number.POSITIVE_INFINITY;
      if (calledAt > (returnAt ?? callAt)) faults.push(`'${element}' was never added`);
    }
    return faults;
  });
}

/** An operation for {@link checkCounter}. */
export type CounterInput =
  | {
      readonly kind: 'add';
      /** The number to add. */
      readonly amount: number;
    }
  | { readonly kind: 'read' };

/** A read returns `{ value }`; an add returns `{}`. */
export interface CounterOutput {
  /** The total that a read returned. */
  readonly value?: number;
}

/**
 * Checks a counter. Each read must lie between the lowest and highest sum possible, given the adds
 * that completed before it and the adds concurrent with it.
 */
export function checkCounter(
  history: readonly Operation<CounterInput, CounterOutput>[],
  given: AggregateOptions & {
    /**
     * The value before the first add.
     * @default 0
     */
    readonly initial?: number;
  } = {},
): AggregateResult {
  const checked = checkOptions('checkCounter', given, { floor: FLOORS, initial: anyNumber });
  const { initial = 0, ...options } = checked;
  const adds = history.flatMap(({ input, callAt, returnAt = Number.POSITIVE_INFINITY }) =>
    input.kind === 'add' ? [{ amount: input.amount, callAt, returnAt }] : [],
  );
  return checkEach(history, options, ({ input, output, callAt, returnAt }) => {
    if (input.kind !== 'read' || output?.value === undefined) return [];
    let [least, most] = [initial, initial];
    for (const add of adds) {
      if (add.returnAt < callAt) {
        least += add.amount;
        most += add.amount;
      } else if (add.callAt <= (returnAt ?? callAt)) {
        least += Math.min(0, add.amount);
        most += Math.max(0, add.amount);
      }
    }
    const { value } = output;
    return value >= least && value <= most
      ? []
      : [`the counter shows ${value}, outside of ${least} to ${most}`];
  });
}

/** An operation for {@link checkBank}: a transfer, or a read of all accounts. */
export type BankInput =
  | {
      readonly kind: 'transfer';
      /** The account that is debited. */
      readonly from: string;
      /** The account that is credited. */
      readonly to: string;
      /** The sum that is moved. */
      readonly amount: number;
    }
  | { readonly kind: 'read' };

/** A read returns the `{ balances }` of all accounts; a transfer returns `{}`. */
export interface BankOutput {
  /** The balance of each account, for a read. */
  readonly balances?: Readonly<Record<string, number>>;
}

/** Checks that transfers conserve money: every read of all accounts must sum to `total`. */
export function checkBank(
  history: readonly Operation<BankInput, BankOutput>[],
  given: AggregateOptions & {
    /** The sum of all balances. */
    readonly total: number;
    /**
     * Whether a balance may be below 0.
     * @default false
     */
    readonly allowNegative?: boolean;
  },
): AggregateResult {
  const fields = { floor: FLOORS, total: required(anyNumber), allowNegative: flag };
  const { total, allowNegative = false, ...options } = checkOptions('checkBank', given, fields);
  return checkEach(history, options, ({ output }) => {
    if (output?.balances === undefined) return [];
    const entries = Object.entries(output.balances);
    const sum = entries.reduce((all, [, balance]) => all + balance, 0);
    const faults = sum === total ? [] : [`the accounts hold ${sum} instead of ${total}`];
    if (allowNegative) return faults;
    const negative = entries.filter(([, balance]) => balance < 0);
    return [...faults, ...negative.map(([name, balance]) => `'${name}' holds ${balance}`)];
  });
}

/** Checks that no two operations returned the same id. */
export function checkUniqueIds(
  history: readonly Operation<unknown, { readonly id: string | number | bigint }>[],
  options: AggregateOptions = {},
): AggregateResult {
  const firstOf = new Map<string | number | bigint, number>();
  return checkEach(history, options, ({ output }, index) => {
    if (output === undefined) return [];
    const first = firstOf.get(output.id);
    if (first !== undefined) return [`id ${output.id} was given to operation ${first} already`];
    firstOf.set(output.id, index);
    return [];
  });
}

function checkEach<Input, Output>(
  history: readonly Operation<Input, Output>[],
  options: AggregateOptions,
  faultsOf: (operation: Operation<Input, Output>, index: number) => readonly string[],
): AggregateResult {
  const { floor = {} } = checkOptions('a checker', options, { floor: FLOORS });
  const strength = strengthOf(history);
  checkStrength(strength, floor);
  const violations = history.flatMap((operation, index) =>
    faultsOf(operation, index).map((fault) => {
      const who = operation.process === undefined ? '' : ` by ${operation.process}`;
      return { operation: index, message: `operation ${index}${who}: ${fault}` };
    }),
  );
  return { verdict: violations.length === 0 ? 'valid' : 'violated', strength, violations };
}
