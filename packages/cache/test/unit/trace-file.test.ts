import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { parseTrace } from '../../src/bin/trace-file.ts';

describe('a trace file', () => {
  it.each([
    ['CR line ends', Buffer.from('a\ré\ra\r')],
    ['a byte order mark', Buffer.from('\ufeffa\r\né\r\na')],
    ['blank lines and padding', Buffer.from('\na \n\n\té\n \na\n\n')],
    ['UTF-16LE', Buffer.from('\ufeffa\né\na', 'utf16le')],
    ['UTF-16BE', Buffer.from('\ufeffa\né\na', 'utf16le').swap16()],
    ['Latin-1', Buffer.from('a\né\na', 'latin1')],
    ['gzip', gzipSync('a\né\na')],
  ])('gives the same keys with %s', (_, bytes) => {
    expect(parseTrace(bytes, 'trace')).toEqual(['a', 'é', 'a']);
  });

  it('has "*" as a key only if it is not numeric', () => {
    expect(parseTrace(Buffer.from('1\n*\n2'), 'trace')).toEqual(['1', '2']);
    expect(parseTrace(Buffer.from('a\n*'), 'trace')).toEqual(['a', '*']);
  });

  it.each([
    ['xz -dc', Buffer.from('fd377a585a000004', 'hex')],
    ['binary data', Buffer.from('000000010000000a', 'hex')],
    ['not a valid gzip file', gzipSync('a\nb').subarray(0, 14)],
    ['no requests', Buffer.from('\n \n')],
  ])('is rejected with "%s"', (message, bytes) => {
    expect(() => parseTrace(bytes, 'trace')).toThrow(message);
  });
});
