import { expect, it } from 'vitest';
import { shortChangelog } from '../build/changelog.mjs';

const CHANGELOG = `# @ds/kv

## 0.3.0

### Minor Changes

- 4eb8a02: Add \`scan\`.

  - It reads pages.

### Patch Changes

- Updated dependencies [8aa50cb]
  - @ds/clock@0.3.0

## 0.2.0

### Patch Changes

- @ds/clock@0.2.0

## 0.1.0

The first release.
`;

it('a changelog keeps its last two releases, without their lists of dependencies', () => {
  const short = shortChangelog(CHANGELOG);
  expect(short.split('\n\n')).toEqual([
    '# @ds/kv',
    '## 0.3.0',
    '### Minor Changes',
    '- 4eb8a02: Add `scan`.',
    '  - It reads pages.',
    '## 0.2.0',
    'No changes.',
    expect.stringContaining('UPGRADING.md'),
  ]);
  expect(shortChangelog(short)).toBe(short);
});
