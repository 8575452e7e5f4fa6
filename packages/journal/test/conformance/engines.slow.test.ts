import { journalConformance } from '@ds/journal/conformance';
import { describe, expect, it } from 'vitest';
import { onBtree, onDisk, onLsm } from './journals.ts';

for (const [name, open] of Object.entries({ 'an LSM tree': onLsm, 'a B+tree': onBtree })) {
  describe(`on ${name}`, () => {
    const { uncovered } = journalConformance({ describe, it, expect, ...onDisk(open) });
    it('runs all tests except the one that needs an asynchronous with', () => {
      expect(uncovered).toEqual(['rule 3: a slow append hides nothing from readers']);
    });
  });
}
