import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { decodeTextFile, syntaxProblem } from '../../src/index.ts';

it.each([
  ['{"a": NaN}', /no NaN or Infinity/],
  ['{"a": -Infinity}', /no NaN or Infinity/],
  ['{"a": None}', /double quotes/],
  ['{"a": 1,}', /no trailing comma/],
  ['// note', /no comments/],
  ['```json', /Markdown fence/],
  ['{"a": 1', /ends too early/],
])('the mistake in %s is named', (text, cause) => {
  let problem = '';
  try {
    JSON.parse(text);
  } catch (error) {
    problem = syntaxProblem(text, error as Error);
  }
  expect(problem).toMatch(cause);
});

it('a file is decoded by its byte order mark, or rejected as what it is', () => {
  const utf16 = () => Buffer.from('\ufeffKöln', 'utf16le');
  const files = [Buffer.from('Köln'), Buffer.from('\ufeffKöln'), utf16(), utf16().swap16()];
  expect(files.map(decodeTextFile)).toEqual(Array(4).fill('Köln'));
  expect(() => decodeTextFile(gzipSync('Köln'))).toThrow('compressed with gzip');
});
