/**
 * The minimal test runner interface that conformance suites need. Vitest, Jest, node:test with an
 * `expect`, and {@link runSuite} all satisfy it.
 */
import { assertArgument } from '@ds/internal';

export interface TestRunner {
  describe(name: string, define: () => void): void;
  it(name: string, test: () => void | Promise<void>): void;
  expect(actual: unknown): Expectation;
}

export interface Expectation {
  toBe(expected: unknown): void;
  /** Deep equality of arrays, plain objects and bytes. */
  toEqual(expected: unknown): void;
}

export interface TestResult {
  readonly title: string;
  /** The error that the test threw; absent if it passed. */
  readonly error?: unknown;
}

/**
 * Runs a suite sequentially without a test framework and returns each test's result. It is used to
 * test the suites themselves: a broken implementation must fail the rule that it breaks.
 */
export async function runSuite(
  define: (runner: TestRunner) => void,
  isWanted: (title: string) => boolean = () => true,
): Promise<TestResult[]> {
  assertArgument(typeof define === 'function', 'define must be a function');
  assertArgument(typeof isWanted === 'function', 'isWanted must be a function');
  const tests: { title: string; test: () => void | Promise<void> }[] = [];
  define({
    describe: (_, defineTests) => defineTests(),
    it: (title, test) => {
      if (isWanted(title)) tests.push({ title, test });
    },
    expect,
  });
  const results: TestResult[] = [];
  for (const { title, test } of tests) {
    try {
      await test();
      results.push({ title });
    } catch (error) {
      results.push({ title, error });
    }
  }
  return results;
}

function expect(actual: unknown): Expectation {
  return {
    toBe(expected) {
      if (!Object.is(actual, expected))
        throw new Error(`expected ${show(expected)}, got ${show(actual)}`);
    },
    toEqual(expected) {
      if (!equal(actual, expected))
        throw new Error(`expected ${show(expected)}, got ${show(actual)}`);
    },
  };
}

function equal(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null)
    return Object.is(a, b);
  if (Array.isArray(a) !== Array.isArray(b)) return false;
  const [keysOfA, keysOfB] = [Object.keys(a), Object.keys(b)];
  return (
    keysOfA.length === keysOfB.length &&
    keysOfA.every((key) => {
      const [left, right] = [a as Record<string, unknown>, b as Record<string, unknown>];
      return Object.hasOwn(right, key) && equal(left[key], right[key]);
    })
  );
}

function show(value: unknown): string {
  const text = typeof value === 'bigint' ? `${value}n` : (JSON.stringify(value) ?? String(value));
  return text.length > 200 ? `${text.slice(0, 200)}...` : text;
}
