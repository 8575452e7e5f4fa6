import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { parseTrace } from '../../src/bin/trace-file.ts';

describe('a trace file', () => {
  it.each([
    ['CR line ends', Buffer.from('a\ré\ra\r')],
    ['a byte order mark', Buffer.from('\ufeffa\r\né\r\na')],
    ['blank lines and padding', Buffer.from('\na \n\n\té\n \na\n\n')],
    ['gzip', gzipSync('a\né\na')],
  ])('gives the same keys with %s', (_, bytes) => {
    expect(parseTrace(bytes, 'trace')).toEqual(['a', 'é', 'a']);
  });

  it('is read in the given encoding, also if it is compressed', () => {
    const bytes = gzipSync(Buffer.from('a\né', 'utf16le'));
    expect(parseTrace(bytes, 'trace', 'utf-16le')).toEqual(['a', 'é']);
  });

  it('has "*" as a key only if it is not numeric', () => {
    expect(parseTrace(Buffer.from('1\n*\n2'), 'trace')).toEqual(['1', '2']);
    expect(parseTrace(Buffer.from('a\n*'), 'trace')).toEqual(['a', '*']);
  });

  it.each([
    ['compressed with xz', Buffer.from('fd377a585a000004', 'hex')],
    ['binary data', Buffer.from('010203040a', 'hex')],
    ['--encoding', Buffer.from('a\né', 'latin1')],
    ['not a valid gzip file', gzipSync('a\nb').subarray(0, 14)],
    ['no requests', Buffer.from('\n \n')],
  ])('is rejected with "%s"', (message, bytes) => {
    expect(() => parseTrace(bytes, 'trace')).toThrow(message);
  });
});
