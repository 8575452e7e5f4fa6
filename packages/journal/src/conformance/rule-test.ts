/** The context of one conformance test. Each test gets a fresh journal. */

import type { Expectation } from '@ds/clock/conformance';
import type { RuleTest as SharedRuleTest } from '@ds/internal';
import type { Journal, JournalRecord, ReadOptions } from '../journal.ts';

export interface Context {
  readonly journal: Journal<unknown>;
  expect(actual: unknown): Expectation;
  /** Closes and reopens the journal. */
  reopen(): Promise<Journal<unknown>>;
  /** Simulates power loss and reopens the journal. */
  crash(): Promise<Journal<unknown>>;
  /** Increments a counter in the caller's data, from within `with`. */
  add(tx: unknown, name: string, amount: number): void | Promise<void>;
  /** Reads a counter in the caller's data; 0 if absent. */
  number(name: string): Promise<number>;
  /** Blocks inside `with`, for journals that allow it to be asynchronous. */
  wait(until: Promise<void>): void;
  /** Rejects after a timeout, so that a hanging test fails with a message. */
  soon<T>(promise: Promise<T>): Promise<T>;
}

export type RuleTest = SharedRuleTest<Context>;

/** Collects all records of a read. */
export async function readAll(
  journal: Journal<unknown>,
  options?: ReadOptions,
): Promise<JournalRecord[]> {
  const found: JournalRecord[] = [];
  for await (const page of journal.read(options)) found.push(...page);
  return found;
}

/** Returns the code of the rejection, else the error's name, or 'none'. */
export async function rejection(promise: Promise<unknown>): Promise<string> {
  try {
    await promise;
    return 'none';
  } catch (error) {
    const { code, name } = error as { code?: string; name: string };
    return code ?? name;
  }
}

/** The integers from 1 to `length`. */
export const count = (length: number): number[] => Array.from({ length }, (_, i) => i + 1);
