import type { CheckpointUpdate, JournalRecord, Progress, Recorded } from '@ds/journal';
import { openKeyVault } from '@ds/journal/crypto-shredding';
import { openPeople } from '@ds/journal/people';
import { expect, expectTypeOf, it } from 'vitest';

it('deprecated names are aliases of the current ones', () => {
  expect(openPeople).toBe(openKeyVault);
  expectTypeOf<Recorded>().toEqualTypeOf<JournalRecord>();
  expectTypeOf<Progress>().toEqualTypeOf<CheckpointUpdate>();
});
