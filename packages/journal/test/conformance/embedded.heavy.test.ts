import { journalConformance } from '@ds/journal/conformance';
import { describe, expect, it } from 'vitest';
import { inMemory } from './journals.ts';

const rulesOf = (titles: readonly string[]) => [...new Set(titles.map((t) => t.split(':')[0]))];

describe('in memory', () => {
  const { uncovered } = journalConformance({ describe, it, expect, ...inMemory() });
  it('skips only the tests that it has no capability for', () => {
    expect(rulesOf(uncovered)).toEqual(['rule 1', 'rule 6', 'rule 3', 'rule 9']);
  });
});
