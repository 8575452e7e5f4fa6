import { expect, it } from 'vitest';
import { importPatched, type Patch, withPatch } from '../planted.ts';
import * as original from './patched/subject.ts';

type Subject = typeof original;

const SUBJECT = new URL('./patched/subject.ts', import.meta.url);
const file = 'packages/internal/test/unit/patched/limit.ts';
const OFF_BY_ONE = { file, find: 'count < 3', replace: 'count <= 3' };

/** Reports a fault if `count` is allowed. */
const allows = (patch: Patch) =>
  withPatch<Subject>(SUBJECT, patch, async ({ isAllowed }, count) => {
    try {
      return isAllowed(count) ? { events: 1, message: `allowed ${count}` } : undefined;
    } catch (error) {
      return { events: 1, message: String(error) };
    }
  });

it('a patch changes a copy, which shares the modules that it does not affect', async () => {
  const patched = await importPatched<Subject>(SUBJECT, OFF_BY_ONE);
  expect([patched.isAllowed(3), original.isAllowed(3)]).toEqual([true, false]);
  expect(patched.MinHeap).toBe(original.MinHeap);
});

it('edits apply in order, and their replacements are plain text', async () => {
  const second = { file, find: '<= 3', replace: "<= '$& $&'.length" };
  const { isAllowed } = await importPatched<Subject>(SUBJECT, [OFF_BY_ONE, second]);
  expect([isAllowed(5), isAllowed(6)]).toEqual([true, false]);
});

it.each([
  [{ file, find: 'count > 3', replace: '' }, 'has 0 matches'],
  [{ file, find: 'count', replace: 'n' }, 'has 2 matches'],
  [{ file: 'packages/internal/package.json', find: '"name"', replace: '' }, 'is not imported'],
])('rejects the edit %o', async (edit, cause) => {
  await expect(importPatched(SUBJECT, edit)).rejects.toThrow(cause);
});

it('a fault counts only if the patch causes it', async () => {
  const attempt = allows(OFF_BY_ONE);
  expect(await attempt(4)).toBeUndefined();
  expect(await attempt(3)).toEqual({ events: 1, message: 'allowed 3' });
  await expect(attempt(2)).rejects.toThrow('also fails without the bug');
});

it('a replacement that uses an unknown name is no caught bug', async () => {
  const attempt = allows({ ...OFF_BY_ONE, replace: 'renamed <= 3' });
  await expect(attempt(3)).rejects.toThrow('no longer fits');
});
