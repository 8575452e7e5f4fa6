import { expect, it } from 'vitest';
import { md5, outcome, textAt } from '../../src/conformance/context.ts';
import { openInMemory } from '../subjects.ts';

it('an expected digest is checked in either letter case', async () => {
  await using store = await openInMemory();
  const digest = md5('abc').toUpperCase();
  expect((await store.put('a', 'abc', { md5: digest })).version).toBe(md5('abc'));
  expect(await outcome(store.put('a', 'abd', { md5: digest }))).toBe('OBJECTS_BAD_BODY');
  expect(await textAt(store, 'a')).toBe('abc');
});
