// Plays an instrumented source and its test for mutate.slow.test.ts.
import { expect, it } from 'vitest';

const { __stryker__: stryker } = globalThis as unknown as {
  __stryker__: { activeMutant?: string; isCorrupt?: boolean };
};

it('notices some mutants', async () => {
  expect(stryker.isCorrupt).toBeUndefined();
  expect(stryker.activeMutant).not.toBe('fails');
  if (stryker.activeMutant === 'corrupts') stryker.isCorrupt = true;
  if (stryker.activeMutant === 'hangs') await new Promise(() => {});
});
