import { expect, it } from 'vitest';
import { sourcesHash, withMarks, withSoak } from '../reference/soaks.mjs';

const pageWith = (plain: string, ring: string) =>
  `## Soaks\n\n| compose | Crashes. | ${plain} |\n| compose, \`ring\` | Joins. | ${ring} |\n\n## Next\n`;

it('marks a soak once its sources have changed', () => {
  const soak = { name: 'compose', scenario: 'ring', seeds: 3_000, hash: 'aa' };
  const page = withSoak(pageWith('50', '20 †'), soak);
  expect(withMarks(page, () => 'aa')).toBe(pageWith('50 †', '3,000 <!-- aa -->'));
  expect(withMarks(page, () => 'bb')).toBe(pageWith('50 †', '3,000 <!-- aa --> †'));
});

it('gives packages different hashes', () => {
  expect(sourcesHash('hashring')).not.toBe(sourcesHash('saga'));
});
