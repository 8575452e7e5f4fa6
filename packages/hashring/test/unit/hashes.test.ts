/** Checks the hash functions against published vectors and two independent libraries. */
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { crc16 } from '../../src/hash/crc16.ts';
import { md5 } from '../../src/hash/md5.ts';
import { xxh64Halves } from '../../src/hash/xxh64.ts';
import { IncrementalXxh64, murmur3, xxh32, xxh64 } from '../../src/internal.ts';
import { knownAnswers } from './known-answers.ts';

interface Row {
  readonly s: string;
  readonly [hash: string]: string;
}

const hex = (value: number | bigint, digits = 8): string =>
  value.toString(16).padStart(digits, '0');

describe('published vectors', () => {
  knownAnswers('hashes.json', (text) => {
    for (const row of (JSON.parse(text) as { rows: Row[] }).rows) {
      expect(row).toMatchObject({
        xxh32: hex(xxh32(row.s)),
        xxh64: hex(xxh64(row.s), 16),
        murmur3_32: hex(murmur3(row.s)),
        murmur3_32_seed1: hex(murmur3(row.s, 1)),
      });
    }
  });

  it('CRC16: the check value of XMODEM, and slots that Redis gives in its specification', () => {
    expect(crc16('123456789')).toBe(0x31c3);
    expect(crc16('')).toBe(0);
    expect(crc16('foo') % 16_384).toBe(12_182);
  });

  it('murmur3: the verification value of SMHasher', () => {
    expect(hex(verificationOf((key, seed) => [murmur3(key, seed)]))).toBe('b0f57ee3');
  });

  it('xxh32 and xxh64: the sanity checks of xxHash, seeded and long', () => {
    const bytes = sanityBuffer(222);
    const [few, seed] = [bytes.subarray(0, 14), 2654435761];
    expect([few, bytes].map((key) => hex(xxh32(key)))).toEqual(['1208e7e2', '5bd11dbd']);
    expect([few, bytes].map((key) => hex(xxh32(key, seed)))).toEqual(['6af1d1fe', '58803c5f']);
    expect([few, bytes].map((key) => hex(xxh64(key), 16))).toEqual([
      '8282dcc4994e35c8',
      'b641ae8cb691c174',
    ]);
    expect([few, bytes].map((key) => hex(xxh64(key, seed), 16))).toEqual([
      'c3bd6bf63deb6df0',
      '20cb8ab7ae10c14a',
    ]);
  });
});

/** SMHasher's: the keys 0, 0 1, 0 1 2, ..., each with another seed, then the hash of all hashes. */
function verificationOf(hash: (key: Uint8Array, seed: number) => readonly number[]): number {
  const all = new Uint8Array(1_024);
  const view = new DataView(all.buffer);
  const key = Uint8Array.from({ length: 256 }, (_, i) => i);
  for (let i = 0; i < 256; i += 1) {
    view.setUint32(4 * i, hash(key.subarray(0, i), 256 - i)[0]!, true);
  }
  return hash(all, 0)[0]!;
}

/** xxHash's: bytes drawn by a multiplier. */
function sanityBuffer(length: number): Uint8Array {
  let draw = 2654435761n;
  return Uint8Array.from({ length }, () => {
    const byte = Number(draw >> 56n);
    draw = (draw * 11400714785074694797n) % 2n ** 64n;
    return byte;
  });
}

describe('keys', () => {
  const texts = [
    '',
    'a',
    'é',
    '€uro',
    '😀!',
    'a\ud800b',
    '\udc00',
    'x'.repeat(5_000),
    'ß'.repeat(1_024),
  ];
  const functions = { crc16, murmur3, xxh32, xxh64 };

  it('a string and its UTF-8 bytes are one key', () => {
    for (const [name, hash] of Object.entries(functions)) {
      for (const text of texts) {
        const bytes = new TextEncoder().encode(text);
        expect([name, text, hash(text, 3)]).toEqual([name, text, hash(bytes, 3)]);
      }
    }
  });

  it('md5 matches the reference at every length around a block boundary', () => {
    for (let length = 0; length < 200; length += 1) {
      const bytes = Uint8Array.from({ length }, (_, i) => 7 * i + length);
      const expected = createHash('md5').update(bytes).digest();
      expect(new Uint8Array(md5(bytes).buffer)).toEqual(Uint8Array.from(expected));
    }
  });

  it('the halves are the 64 bits', () => {
    const [low = 0, high = 0] = xxh64Halves('berlin', 5);
    expect((BigInt(high) << 32n) + BigInt(low)).toBe(xxh64('berlin', 5));
  });

  it('invalid keys and seeds are rejected', () => {
    for (const hash of Object.values(functions)) {
      expect(() => hash(42 as never)).toThrow('the key must be a string or a Uint8Array, got 42');
      expect(() => hash('a', -1)).toThrow(RangeError);
    }
  });
});

it('xxh64 is the same for bytes that arrive in parts', () => {
  const bytes = Uint8Array.from({ length: 200 }, (_, at) => at * 37);
  for (const size of [1, 5, 31, 32, 33, 64, 77]) {
    const hash = new IncrementalXxh64();
    for (let at = 0; at < bytes.length; at += size) {
      expect(hash.digest()).toBe(xxh64(bytes.subarray(0, at)));
      hash.update(bytes.subarray(at, at + size));
    }
    expect(hash.digest()).toBe(xxh64(bytes));
  }
});
