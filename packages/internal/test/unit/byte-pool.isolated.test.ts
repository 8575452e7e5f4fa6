import { expect, it } from 'vitest';
import { pooledBytes, pooledCopy, pooledText, privateBytes } from '../../src/index.ts';

it('pooled arrays start as zeros and never overlap', () => {
  const arrays = Array.from({ length: 200 }, (_, i) => pooledBytes(i * 3));
  for (const [i, bytes] of arrays.entries()) {
    expect(bytes).toEqual(new Uint8Array(i * 3));
    bytes.fill(i);
  }
  expect(arrays.every((bytes, i) => bytes.every((byte) => byte === i))).toBe(true);
});

it('a transfer of one array to another thread empties no other', () => {
  const arrays = Array.from({ length: 3 }, () => pooledCopy(Uint8Array.of(1, 2)));
  const buffer = arrays[1]!.buffer as ArrayBuffer;
  try {
    structuredClone(buffer, { transfer: [buffer] });
  } catch (error) {
    // A runtime that protects the pool refuses the transfer.
    expect(error).toMatchObject({ name: 'DataCloneError' });
  }
  expect(arrays.toSpliced(1, 1)).toEqual(Array(2).fill(Uint8Array.of(1, 2)));
});

it('a byte stream that takes one array empties no other', () => {
  const arrays = [
    privateBytes(100),
    pooledBytes(100),
    pooledBytes(100),
    pooledText('a'.repeat(100)),
  ];
  const chunk = arrays.splice(1, 1)[0] as Uint8Array<ArrayBuffer>;
  try {
    new ReadableStream({ type: 'bytes', start: (bytes) => bytes.enqueue(chunk) });
  } catch (error) {
    // A runtime that protects the pool refuses the chunk.
    expect(error).toMatchObject({ name: 'TypeError' });
  }
  expect(arrays.map(({ length }) => length)).toEqual([100, 100, 100]);
});

it('pooled arrays are aligned for wider typed views', () => {
  for (let length = 0; length < 600; length += 1)
    expect(pooledBytes(length).byteOffset % 8).toBe(0);
});

it('pooled text equals the output of TextEncoder at every length', () => {
  for (const length of [0, 1, 31, 32, 33, 499, 500, 501]) {
    for (const last of ['', '\x7f', '\x80', 'é', '€', '😀', '\ud800']) {
      const text = 'a'.repeat(length) + last;
      expect(pooledText(text)).toEqual(new TextEncoder().encode(text));
      expect(pooledText(text, 1)).toEqual(new TextEncoder().encode(`\0${text}`));
    }
  }
});
