import { expect, it } from 'vitest';
import { connectBtree, serveBtree } from '../../src/tabs.ts';

it('connectBtree checks its arguments, and then says that it needs a page', async () => {
  const connect = connectBtree as (...args: unknown[]) => Promise<unknown>;
  await expect(connect('')).rejects.toThrow(/name/);
  for (const option of ['encoding', 'readOnly', 'timeoutMs', 'worker', 'signal', 'unknown']) {
    await expect(connect('notes', { [option]: 'wrong' })).rejects.toThrow(option);
  }
  await expect(connect('notes')).rejects.toThrow(/server-side rendering/);
  expect(serveBtree).toThrow(/dedicated worker/);
});
