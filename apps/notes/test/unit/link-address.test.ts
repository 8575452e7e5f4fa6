import { expect, it } from 'vitest';
import { safeAddress } from '../../web/src/editor/link-address.ts';

it.each(['https://example.org/a?b#c', 'http://example.org/', 'mailto:a@example.org'])(
  'accepts %s',
  (address) => expect(safeAddress(address)).toBe(address),
);

it.each([
  'javascript:void 0',
  ' JaVa\tScript:void 0',
  'data:text/html,a',
  'file:///a',
  '/a',
  '',
  1,
])('rejects %j', (address) => expect(safeAddress(address)).toBeUndefined());
