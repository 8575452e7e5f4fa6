/** One test of one rule; it gets a fresh subject. */

import type { Expectation } from '@ds/clock/conformance';
import type { RuleTest as SharedRuleTest } from '@ds/internal';
import type { Journal, JournalRecord, ReadOptions } from '../journal.ts';

export interface Context {
  readonly journal: Journal<unknown>;
  expect(actual: unknown): Expectation;
  /** Closes the journal and opens it again. */
  reopen(): Promise<Journal<unknown>>;
  /** Cuts the power, and opens what survived. */
  crash(): Promise<Journal<unknown>>;
  /** Adds to a number of the caller's own data; for `with`. */
  add(tx: unknown, name: string, amount: number): void | Promise<void>;
  /** A number of the caller's own data, 0 where there is none. */
  number(name: string): Promise<number>;
  /** For a journal whose `with` may take its time. */
  wait(until: Promise<void>): void;
  /** Rejects what takes longer than anybody would wait: a test that hangs says nothing. */
  soon<T>(promise: Promise<T>): Promise<T>;
}

export type RuleTest = SharedRuleTest<Context>;

/** All that a reading without `follow` gives. */
export async function readAll(
  journal: Journal<unknown>,
  options?: ReadOptions,
): Promise<JournalRecord[]> {
  const found: JournalRecord[] = [];
  for await (const page of journal.read(options)) found.push(...page);
  return found;
}

/** The code with which `promise` rejects, or the name of another error. */
export async function rejection(promise: Promise<unknown>): Promise<string> {
  try {
    await promise;
    return 'none';
  } catch (error) {
    const { code, name } = error as { code?: string; name: string };
    return code ?? name;
  }
}

/** Whole numbers from 1 on. */
export const count = (length: number): number[] => Array.from({ length }, (_, i) => i + 1);
