import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { decodeTextFile, explainSyntaxError } from '../../src/index.ts';
import { FileDecoder } from '../../src/input-files/text-file.ts';

function explained(text: string): string {
  try {
    return JSON.parse(text);
  } catch (error) {
    return explainSyntaxError(text, error as Error);
  }
}

it.each([
  ['{"hidden": NaN}', "line 1, column 12: Unexpected token 'N'"],
  [
    '{"a": "hidden",\r\n "b": [1,],\n "c": "hidden too"}',
    "line 2, column 10: Unexpected token ']'",
  ],
  ['{"a": "hidden",\n}', 'line 2, column 1: Expected double-quoted property name'],
  ['// hidden', "line 1, column 1: Unexpected token '/'"],
  ['{"a": "hidden"} x', 'line 1, column 17: Unexpected non-whitespace character'],
  ['{"hidden":\n', 'line 1, column 11: Unexpected end'],
  ['["hidden at position 1", x]', "line 1, column 26: Unexpected token 'x'"],
  ['undefined', 'line 1, column 1: Unexpected token'],
])('the mistake in %j is located without quoting the text', (text, cause) => {
  expect(explained(text)).toContain(cause);
  expect(explained(text)).not.toContain('idden');
});

describe('a text file', () => {
  const utf16 = (text: string) => Buffer.from(text, 'utf16le');
  const bytewise = (bytes: Uint8Array, encoding?: string): string => {
    const decoder = new FileDecoder({ encoding, option: '--encoding' });
    return [...bytes].map((byte) => decoder.write(Uint8Array.of(byte))).join('') + decoder.end();
  };

  it.each([
    [undefined, Buffer.from('Köln €')],
    [undefined, Buffer.from('\ufeffKöln €')],
    ['utf-16le', utf16('\ufeffKöln €')],
    ['utf-16be', utf16('Köln €').swap16()],
    ['windows-1252', Buffer.from('K\xf6ln \x80', 'latin1')],
  ])('is decoded as %s, whole or in pieces', (encoding, bytes) => {
    expect(decodeTextFile(bytes, { encoding })).toBe('Köln €');
    expect(bytewise(bytes, encoding)).toBe('Köln €');
  });

  it.each([
    ['Latin-1', undefined, Buffer.from('a\nKöln', 'latin1'), 2],
    ['a part of a character', undefined, Buffer.from('ö').subarray(0, 1), 1],
    ['UTF-16', undefined, utf16('\ufeffid\nö'), 1],
    ['UTF-16 without a mark', undefined, utf16('\nid'), 1],
    ['UTF-16', 'windows-1252', utf16('\ufeffid'), 1],
    ['the other byte order', 'utf-16le', utf16('\ufeffid').swap16(), 1],
    ['UTF-32', 'utf-16le', Buffer.from('fffe000069000000', 'hex'), 1],
  ])('in %s is not read as %s, and the error names the flag', (_, encoding, bytes, line) => {
    expect(() => bytewise(bytes, encoding)).toThrow(new RegExp(`^line ${line} .* --encoding`));
    expect(() => decodeTextFile(bytes, { encoding })).toThrow(
      new RegExp(`^line ${line} .* as UTF-8$`),
    );
  });

  it.each(['utf-8', 'windows-1252'])('that is compressed is not read as %s', (encoding) => {
    expect(() => decodeTextFile(gzipSync('Köln'), { encoding })).toThrow('compressed with gzip');
  });
});
