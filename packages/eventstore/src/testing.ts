/**
 * Given-when-then tests for aggregates, without a store.
 *
 * Commands pass the same validation as in the event store. A failed assertion throws an error with
 * `expected` and `actual`, which test runners show as a diff.
 */
import { argument, arrayOf, frozenCopy, messageOf, type Validator, validator } from '@ds/internal';
import {
  type Aggregate,
  aggregateKind,
  type Decision,
  decideOn,
  evolveBy,
  frozenState,
} from './aggregate.ts';
import { copyOfCommand } from './command-copy.ts';
import type { DomainEvent } from './stored-event.ts';

/** An aggregate after the given events. */
export interface Given<State, Command, Event> {
  /** Decides the command, and returns the assertions on its outcome. */
  when(command: Command): Outcome<State, Event>;
}

/** Assertions on the outcome of a command. Each throws on a mismatch. */
export interface Outcome<State, Event> {
  /** Expects exactly these events, in order; with no arguments, expects none. */
  thenEvents(...events: readonly Event[]): Outcome<State, Event>;
  /** Expects this state after the new events. */
  thenState(state: State): Outcome<State, Event>;
  /** Expects a rejection whose message contains or matches `reason`. */
  thenRefused(reason?: string | RegExp): void;
}

const eventKind: Validator = validator('an event', (value) => {
  return typeof (value as Partial<DomainEvent> | null | undefined)?.type === 'string';
});
const reasonKind: Validator = validator('a substring of the message, or a RegExp', (value) => {
  return value === undefined || typeof value === 'string' || value instanceof RegExp;
});

/**
 * Starts a test with `events` as the aggregate's entire history.
 *
 * @example
 * ```ts
 * given(account).when({ amount: 40 }).thenEvents({ type: 'deposited', amount: 40 });
 * ```
 */
export function given<State, Command, Event extends DomainEvent>(
  aggregate: Aggregate<State, Command, Event>,
  ...events: readonly Event[]
): Given<State, Command, Event> {
  argument('given: the aggregate', aggregate, aggregateKind);
  argument('given: the events', events, arrayOf(eventKind));
  let state = aggregate.initialState;
  for (const event of events)
    state = evolveBy(aggregate, state, frozenCopy('given: an event', event));
  const before = frozenState(aggregate, state);
  return {
    when(command) {
      try {
        return new Decided(decideOn(aggregate, copyOfCommand(command), before));
      } catch (error) {
        return new Refused(error);
      }
    },
  };
}

class Decided<State, Event> implements Outcome<State, Event> {
  readonly #decision: Decision<State, Event>;

  constructor(decision: Decision<State, Event>) {
    this.#decision = decision;
  }

  thenEvents(...events: readonly Event[]): this {
    argument('thenEvents: the events', events, arrayOf(eventKind));
    return this.#compare('events', events, this.#decision.events);
  }

  thenState(state: State): this {
    return this.#compare('state', state, this.#decision.state);
  }

  thenRefused(): never {
    const { events } = this.#decision;
    throw mismatch('the command was not rejected', 'a rejection', events);
  }

  #compare(what: string, expected: unknown, actual: unknown): this {
    if (isSame(expected, actual)) return this;
    throw mismatch(`unexpected ${what}`, expected, actual);
  }
}

class Refused implements Outcome<never, never> {
  readonly #error: unknown;

  constructor(error: unknown) {
    this.#error = error;
  }

  thenEvents(): never {
    throw this.#error;
  }

  thenState(): never {
    throw this.#error;
  }

  thenRefused(reason?: string | RegExp): void {
    argument('thenRefused: the reason', reason, reasonKind);
    const message = messageOf(this.#error);
    const isMet = reason instanceof RegExp ? reason.test(message) : message.includes(reason ?? '');
    if (!isMet) throw mismatch('the command was rejected for a different reason', reason, message);
  }
}

function mismatch(message: string, expected: unknown, actual: unknown): Error {
  const text = `${message}: expected ${textOf(expected)}, got ${textOf(actual)}`;
  return Object.assign(new Error(text), { expected, actual, showDiff: true });
}

function textOf(value: unknown): string {
  return value instanceof RegExp || value === undefined ? String(value) : JSON.stringify(value);
}

/** Deep equality that ignores field order and undefined fields. */
function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return false;
  if (Array.isArray(a) !== Array.isArray(b)) return false;
  const [left, right] = [a, b] as Readonly<Record<string, unknown>>[];
  const names = new Set([...Object.keys(left!), ...Object.keys(right!)]);
  return [...names].every((name) => isSame(left![name], right![name]));
}
