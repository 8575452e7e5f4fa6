/** A detached buffer slows every typed array of its process, so these tests have their own. */
import { canSharePools } from '@ds/internal';
import { expect, it } from 'vitest';
import { copyOf, copyOfViewed, readTarget } from '../../src/internal.ts';

const source = new Uint8Array(100).fill(7);

/** Three copies from each function, at least two of which share the slab of the fifth. */
function copies(): Uint8Array<ArrayBuffer>[] {
  return [1, 2, 3].flatMap(() => [
    copyOf(source, 0, 100),
    copyOfViewed(source, new DataView(source.buffer), 0, 100),
    readTarget(100).fill(7),
  ]) as Uint8Array<ArrayBuffer>[];
}

function attempt(transfer: () => unknown): void {
  try {
    transfer();
  } catch (refusal) {
    expect(String(refusal)).toMatch(/transfer|detach|clone/i);
  }
}

function stream(value: Uint8Array<ArrayBuffer>): void {
  attempt(() => new ReadableStream({ type: 'bytes', start: (bytes) => bytes.enqueue(value) }));
}

it('copies share a slab exactly if the runtime cannot detach it', () => {
  // The first copies of a process have buffers of their own.
  for (let i = 0; i < 32; i += 1) copies();
  const buffers = new Set(copies().map(({ buffer }) => buffer));
  expect(buffers.size <= 2).toBe(canSharePools());
});

it.each([
  ['a thread', (value) => attempt(() => structuredClone(value, { transfer: [value.buffer] }))],
  ['a byte stream', stream],
] satisfies [string, typeof stream][])('giving one copy to %s empties no other', (_, give) => {
  for (const given of [3, 4, 5]) {
    const values = copies();
    give(values[given]!);
    expect(values.toSpliced(given, 1)).toEqual(Array(8).fill(source));
  }
});
