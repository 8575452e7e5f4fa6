import { describe, expect, it } from 'vitest';
import { ByteReader, ByteWriter } from '../../src/encoding/bytes.ts';
import { varintBytes } from '../../src/encoding/varint.ts';

describe('a varint', () => {
  it('is encoded as LEB128', () => {
    const writer = new ByteWriter();
    writer.integer(624_485);
    expect(writer.take()).toEqual(Uint8Array.of(0xe5, 0x8e, 0x26));
  });

  it('round-trips around every power of two while the buffer grows', () => {
    const values = Array.from({ length: 53 }, (_, bit) => [2 ** bit, 2 ** (bit + 1) - 1]).flat();
    const writer = new ByteWriter(0);
    for (const value of values) writer.integer(value);
    expect(writer.length).toBe(values.reduce((sum, value) => sum + varintBytes(value), 0));
    const reader = new ByteReader(writer.take());
    expect(values.map(() => reader.integer())).toEqual(values);
    expect(reader.remaining).toBe(0);
  });

  it.each([
    ['truncated', [0x80]],
    ['padded', [0x81, 0]],
    ['2^53', [...Array(7).fill(0x80), 0x10]],
    ['long enough to overflow a double', [...Array(200).fill(0x80), 1]],
  ])('is rejected if it is %s', (_, bytes) => {
    expect(() => new ByteReader(Uint8Array.from(bytes)).integer()).toThrow(RangeError);
  });
});
