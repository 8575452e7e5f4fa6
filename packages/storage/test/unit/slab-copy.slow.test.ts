/** A detached slab ends pooling in the whole process, so these tests need a process of their own. */
import { expect, it } from 'vitest';
import { copyOf, copyOfViewed, readTarget } from '../../src/engine.ts';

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

it('copies share a slab, and transferring one to a thread empties no other', () => {
  const values = copies();
  expect(new Set(values.map(({ buffer }) => buffer)).size).toBeLessThanOrEqual(2);
  attempt(() => structuredClone(values[4], { transfer: [values[4]!.buffer] }));
  expect(values).toEqual(Array(9).fill(source));
});

it('after a byte stream has taken one copy, no later one can empty another', () => {
  stream(copies().at(-1)!);
  const values = copies();
  stream(values[4]!);
  expect(values.toSpliced(4, 1)).toEqual(Array(8).fill(source));
});
