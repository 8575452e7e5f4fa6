import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseExactJson, RepeatedKeys } from '../../src/index.ts';

it('accepts everything that JSON.stringify writes', async () => {
  const roundTrips = fc.property(fc.jsonValue({ depthSize: 'medium' }), (value) => {
    const text = JSON.stringify(value, null, 1);
    expect(parseExactJson(text)).toEqual(JSON.parse(text));
  });
  await fc.assert(roundTrips, { seed: 1, numRuns: 300 });
});

it.each(['1.10', '1E3', '100000000000000000000000', '0.10000000000000001', '["a:", "1e999"]'])(
  'accepts %s',
  (text) => expect(parseExactJson(text)).toEqual(JSON.parse(text)),
);

it.each([
  ['{"id":1234567890123456789}', 'would be stored as 1234567890123456800'],
  ['[9007199254740993]', 'would be stored as 9007199254740992'],
  ['0.1234567890123456789012', 'put it in quotes'],
  ['1e999', 'would be stored as Infinity'],
  ['1e-999', 'would be stored as 0'],
  ['-0', 'the number -0 would be stored as 0'],
  ['[-0.00e7]', 'the number -0.00e7 would be stored as 0'],
  ['{"a":{"a":1},"\\u0061" : 2}', 'the field "a" is repeated'],
])('rejects %s', (text, cause) => expect(() => parseExactJson(text)).toThrow(cause));

it('accepts negative zero only for a caller that keeps its sign', () => {
  expect(parseExactJson('[-0.0]', { keepsNegativeZero: true })).toEqual([-0]);
  expect(parseExactJson('[-0.01, 1e-0, "-0"]')).toEqual([-0.01, 1, '-0']);
});

it('finds exactly the repeated keys among many, and names the first', () => {
  const keys = new RepeatedKeys();
  const add = (n: number) => keys.add(`user/${n}`, () => `${n}`);
  for (let n = 0; n < 100_000; n += 1) add(n);
  expect(keys.summary).toBeUndefined();
  for (let n = 0; n < 100_000; n += 10_000) add(n);
  expect(keys.summary).toBe('0, 10000, 20000, 30000, 40000 and 5 more');
});
