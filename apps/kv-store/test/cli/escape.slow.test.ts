import { printable, printableJson } from '@ds/internal/terminal';
import { expect, it } from 'vitest';
import { explainCliError, InputError } from '../../src/cli/exit-codes.ts';
import { KvError } from '../../src/errors.ts';

it.each([
  ['Köln 京都 \ufffd', 'Köln 京都 \ufffd'],
  ['Köln 京都\n', '"Köln 京都\\n"'],
  ['\u001b\u007f\u009b\u202e', '"\\u001b\\u007f\\u009b\\u202e"'],
  [Buffer.from([0, 0x41, 0x9b, 0xff]), '"\\u0000A\\x9b\\xff"'],
])('letters stay readable and controls are escaped: case %#', (data, expected) => {
  expect(printable(Buffer.from(data))).toBe(expected);
});

it('JSON output has no control characters, and parses to the same value', () => {
  const value = { text: 'é\n\u0085\\\u009b' };
  expect(printableJson(value)).not.toMatch(/\p{Cc}/u);
  expect(JSON.parse(printableJson(value, 2))).toEqual(value);
});

it('error messages escape the text that they quote', () => {
  for (const error of [new InputError('a\u001b[2J'), new KvError('KV_NOT_FOUND', 'a\u001b[2J')]) {
    expect(explainCliError(error).message).toContain('a\\u001b[2J');
  }
});
