import { describe, expect, it } from 'vitest';
import { run } from '../commands/mutate.mjs';
import { nearestTests } from '../mutate/nearest-tests.mjs';
import { ROOT } from '../setup/workspace.mjs';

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
  [[RING, '--tests', `${ROOT}/apps/compose/test`], 'must be of one package'],
])('npm run mutate refuses wrong arguments before it installs anything (%#)', (args, cause) =>
  expect(run(args)).rejects.toThrow(cause),
);
