/**
 * The minimal test runner interface that conformance suites need. Vitest, Jest, node:test with an
 * `expect`, and {@link runSuite} all satisfy it.
 */
import { assertArgument } from '@ds/internal';

/** The functions that a conformance suite needs from a test framework. */
export interface TestRunner {
  /** Groups the tests that `define` registers. */
  describe(name: string, define: () => void): void;
  /** Registers a test, which fails by throwing or rejecting. */
  it(name: string, test: () => void | Promise<void>): void;
  /** Starts an assertion about `actual`. */
  expect(actual: unknown): Expectation;
}

/** The assertions that the conformance suites use; Vitest's and Jest's `expect` provide them. */
export interface Expectation {
  /** Identity, as by `Object.is`. */
  toBe(expected: unknown): void;
  /** Deep equality of arrays, plain objects and bytes. */
  toEqual(expected: unknown): void;
}

/** The outcome of one test of {@link runSuite}. */
export interface TestResult {
  /** The test's title. */
  readonly title: string;
  /** The error that the test threw; absent if it passed. */
  readonly error?: unknown;
}

/**
 * Runs a suite sequentially without a test framework and returns each test's result. It is used to
 * test the suites themselves: a broken implementation must fail the rule that it breaks.
 *
 * @example
 * ```ts
 * const results = await runSuite((runner) => clockConformance({ ...runner, create }));
 * const failed = results.filter((result) => 'error' in result);
 * ```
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
      if (!Object.is(actual, expected)) {
        throw new Error(`expected ${show(expected)}, got ${show(actual)}`);
      }
    },
    toEqual(expected) {
      if (!equal(actual, expected)) {
        throw new Error(`expected ${show(expected)}, got ${show(actual)}`);
      }
    },
  };
}

function equal(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) {
    return Object.is(a, b);
  }
  if (Array.isArray(a) !== Array.isArray(b)) return false;
  const keysOfA = Object.keys(a);
  const keysOfB = Object.keys(b);
  return (
    keysOfA.length === keysOfB.length &&
    keysOfA.every((key) => {
      const left = a as Record<string, unknown>;
      const right = b as Record<string, unknown>;
      return Object.hasOwn(right, key) && equal(left[key], right[key]);
    })
  );
}

function show(value: unknown): string {
  const text = typeof value === 'bigint' ? `${value}n` : (JSON.stringify(value) ?? String(value));
  return text.length > 200 ? `${text.slice(0, 200)}...` : text;
}
