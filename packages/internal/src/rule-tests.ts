/** Registers the tests of a port's conformance suite with a test runner. */

export interface RuleTest<Context> {
  /** `rule N: `, followed by the property. */
  readonly title: string;
  /** The optional capabilities that the test requires. */
  readonly needs?: readonly (keyof Context)[];
  run(context: Context): void | Promise<void>;
}

/** What a conformance suite has left untested. */
export interface Coverage {
  /** The titles of tests that were not registered because the subject lacks a capability. */
  readonly uncovered: readonly string[];
}

interface Runner {
  describe(name: string, define: () => void): void;
  it(name: string, test: () => Promise<void>): void;
}

interface Subject<Context> {
  readonly context: Context;
  close(): void | Promise<void>;
}

/** Each test gets a fresh subject from `open`, which is closed when the test ends. */
export function registerRules<Context>(
  { describe, it }: Runner,
  name: string,
  tests: readonly RuleTest<Context>[],
  capabilities: Partial<Record<keyof Context, unknown>>,
  open: () => Subject<Context> | Promise<Subject<Context>>,
): Coverage {
  const isSupported = ({ needs = [] }: RuleTest<Context>): boolean =>
    needs.every((capability) => capabilities[capability] !== undefined);
  describe(name, () => {
    for (const test of tests.filter(isSupported)) {
      it(test.title, async () => {
        const { context, close } = await open();
        try {
          await test.run(context);
        } finally {
          await close();
        }
      });
    }
  });
  return { uncovered: tests.filter((test) => !isSupported(test)).map(({ title }) => title) };
}

/** A placeholder for an undeclared capability. Tests that need it are never registered. */
export function unsupported(capability: string): () => never {
  return () => {
    throw new Error(`the subject does not declare '${capability}'`);
  };
}
