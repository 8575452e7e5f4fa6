import { expect, it } from 'vitest';
import { checkOptions, positive, renameOptions } from '../../src/index.ts';

const read = (options?: object) =>
  checkOptions<{ timeoutMs?: number }>(
    'open',
    renameOptions('open', options, { patienceMs: 'timeoutMs' }),
    { timeoutMs: positive },
  );

it('a deprecated option is read under its current name', () => {
  expect(read(Object.freeze({ patienceMs: 5 }))).toEqual({ timeoutMs: 5 });
  expect(read({ timeoutMs: 5 })).toEqual({ timeoutMs: 5 });
  expect(read()).toEqual({});
});

it('an option given under both names is rejected', () => {
  expect(() => read({ patienceMs: 5, timeoutMs: 6 })).toThrow('pass only one');
});
