import * as fc from 'fast-check';

/**
 * Runs a property as `fc.assert` does, but resolves with the outcome even if the property fails, as
 * a test of a planted bug needs. It rejects if the run reached no verdict, so that too many skipped
 * cases do not pass for a caught bug.
 */
export async function checkProperty<Ts>(
  property: fc.Property<Ts>,
  parameters: Omit<fc.Parameters<Ts>, 'plugins' | 'noDefaultPlugins'> = {},
): Promise<fc.RunDetails<Ts>> {
  const { promise, resolve } = Promise.withResolvers<fc.RunDetails<Ts>>();
  await fc.assert(property, {
    ...parameters,
    noDefaultPlugins: true,
    plugins: [() => ({ onAllRunsComplete: resolve })],
  });
  const outcome = await promise;
  if (outcome.failed && outcome.counterexample === null) {
    throw new Error(`the property reached no verdict, and skipped ${outcome.numSkips} cases`);
  }
  return outcome;
}
