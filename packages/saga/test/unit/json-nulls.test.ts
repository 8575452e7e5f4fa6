import { expect, it } from 'vitest';
import { recordable } from '../../src/core/history.ts';
import { asReport, withNullItems } from '../../src/core/json-nulls.ts';

it.each([asReport, withNullItems])('%o reads each of many linked objects once', (convert) => {
  let reads = 0;
  const pages = Array.from({ length: 7 }, () => ({
    links: [] as object[],
    get url() {
      reads += 1;
      return '/';
    },
  }));
  for (const page of pages) page.links = pages.filter((other) => other !== page);

  const converted = convert(pages[0]);
  expect(reads).toBe(pages.length);
  expect(() => recordable('the value', converted)).toThrow('holds itself');
});

it('an object that occurs twice is converted in both places', () => {
  const part = { ratio: Number.NaN, results: [undefined] };
  const stored = { ratio: null, results: [null] };
  expect(recordable('the value', asReport([part, part]))).toEqual([stored, stored]);
});
