import { describe, expect, it, onTestFinished } from 'vitest';
import { run } from '../commands/mutate.mjs';
import { nearestTests } from '../mutate/nearest-tests.mjs';
import { KeptThreadRunner } from '../mutate/runner.mjs';
import { ROOT } from '../setup/workspace.mjs';
import { resolve } from '../testing/typescript-hooks.mjs';

describe('the nearest tests of a file', () => {
  it('are those that import it', () => {
    expect(nearestTests(ROOT, 'packages/raft/src/ring/roster.ts')).toEqual([
      'packages/raft/test/ring/roster.test.ts',
    ]);
  });

  it('are otherwise those that use an export of its folder', () => {
    const tests = nearestTests(ROOT, 'packages/storage/src/typed/reader.ts');
    expect(tests).toContain('packages/storage/test/property/typed.test.ts');
    expect(tests).not.toContain('packages/storage/test/unit/node.test.ts');
  });
});

const RING = `${ROOT}/packages/raft/src/ring`;

it.each([
  [[], 'usage'],
  [['--fast'], 'usage'],
  [[`${RING}/missing.ts`], 'is no file or folder in the src of a package'],
  [[`${ROOT}/packages/raft/test/ring`], 'is no file or folder in the src of a package'],
  [[RING, '--workers', '0'], 'must be a positive integer'],
  [[RING, '--tests', `${ROOT}/apps/compose/test`], 'must be of one package'],
])('npm run mutate refuses wrong arguments before it installs anything (%#)', (args, cause) =>
  expect(run(args)).rejects.toThrow(cause),
);

it("a copied test imports the original of another package's suite", async () => {
  const root = new URL('../../', import.meta.url).href;
  const parentURL = `${root}.ds/mutate/copies/sandbox-1/packages/storage-lsm/test/a.test.ts`;
  const context = { parentURL, conditions: [], importAttributes: {}, importAssertions: {} };
  const suite = 'sim/test/engine-suites/salvage.ts';
  const { url } = await resolve(`../../${suite}`, context, () => expect.unreachable());
  expect(url).toBe(`${root}packages/${suite}`);
});

it('the runner blames a mutant for its own failure or hang, and for no earlier one', async () => {
  const runner = new KeptThreadRunner([`${ROOT}/scripts/test/mutate-fixture.ts`]);
  onTestFinished(() => runner.dispose());
  const { tests = [] } = await runner.dryRun();
  const testFilter = tests.map(({ id }: { id: string }) => id);
  const statuses: string[] = [];
  for (const id of ['fails', 'corrupts', 'harmless', 'hangs']) {
    statuses.push((await runner.mutantRun({ activeMutant: { id }, testFilter })).status);
  }
  expect(statuses).toEqual(['killed', 'survived', 'survived', 'timeout']);
});
