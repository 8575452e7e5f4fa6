import { expect, it } from 'vitest';
import { checkOptions, positive, renameOptions } from '../../src/index.ts';

const read = (options?: object) =>
  checkOptions<{ timeoutMs?: number }>(
    'open',
    renameOptions('open', options, { waitMs: 'timeoutMs' }),
    { timeoutMs: positive },
  );

it('a deprecated option is read under its current name', () => {
  expect(read(Object.freeze({ waitMs: 5 }))).toEqual({ timeoutMs: 5 });
  expect(read({ timeoutMs: 5 })).toEqual({ timeoutMs: 5 });
  expect(read()).toEqual({});
});

it('an option given under both names is rejected', () => {
  expect(() => read({ waitMs: 5, timeoutMs: 6 })).toThrow('pass only one');
});
