/** A condition that is `undefined` or empty never selects more than the caller has asked for. */
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openTextIndex } from '../../src/text.ts';

const MISSING = undefined as never;

async function text() {
  const options = { name: 'notes', fields: { body: 1 }, filters: ['tenant'] };
  const index = await openTextIndex({ ...options, store: new MemoryStore() });
  await index.put('1', { body: 'tea', tenant: 'acme' });
  return index;
}

it.each([{ tenant: MISSING }, { tenant: { eq: MISSING } }, { tenant: {} }])(
  'a condition without a value is rejected: %o',
  async (filter) => {
    const index = await text();
    expect(() => index.search('tea', { where: filter })).toThrow(/tenant/);
  },
);

it.each([[[]], [{ tenant: { in: [] } }]])('an empty list matches nothing: %j', async (filter) => {
  expect((await text()).search('tea', { where: filter }).total).toBe(0);
});
