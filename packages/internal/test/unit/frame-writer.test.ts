import { expect, it } from 'vitest';
import { FrameWriter, SLAB_BYTES } from '../../src/frames/frame-writer.ts';
import { nodeCodec } from '../../src/frames/node-codec.ts';

function framesOf(ticks: number, messages: number): Uint8Array[] {
  const frames: Uint8Array[] = [];
  const writer = new FrameWriter(nodeCodec, (frame) => frames.push(frame));
  for (let tick = 0; tick < ticks; tick += 1) {
    for (let i = 0; i < messages; i += 1) {
      writer.add('channel', new Uint8Array(9000).fill(tick * messages + i));
    }
    writer.flush();
  }
  return frames;
}

it('the messages of a tick share one frame across the end of a slab, unless they exceed one', () => {
  const [small, large] = [framesOf(10, 3), framesOf(1, 30)];
  expect(small).toHaveLength(10);
  expect(Math.max(...large.map(({ length }) => length))).toBeLessThanOrEqual(SLAB_BYTES);
  expect(Buffer.concat(small).equals(Buffer.concat(large))).toBe(true);
});

it('a slab is reused once its frames are released, and not before', () => {
  const copies: Uint8Array[] = [];
  const buffers = new Set<ArrayBufferLike>();
  const emit = (frame: Uint8Array): void => {
    copies.push(new Uint8Array(frame));
    buffers.add(frame.buffer);
  };
  let isReleased = true;
  const writer = new FrameWriter(nodeCodec, emit, 0, () => isReleased);
  const write = (from: number, to: number): void => {
    for (let message = from; message < to; message += 1) {
      writer.add('channel', new Uint8Array(9000).fill(message));
      if (message % 3 === 2) writer.flush();
    }
  };
  write(0, 21);
  expect(buffers.size).toBe(1);
  isReleased = false;
  write(21, 30);
  expect(buffers.size).toBeGreaterThan(1);
  expect(Buffer.concat(copies).equals(Buffer.concat(framesOf(10, 3)))).toBe(true);
});

it('a slab that held a larger message is reused, and its later frames keep the usual limit', () => {
  const frames: Uint8Array[] = [];
  const writer = new FrameWriter(
    nodeCodec,
    (frame) => frames.push(frame),
    0,
    () => true,
  );
  for (let round = 0; round < 3; round += 1) {
    writer.add('channel', new Uint8Array(SLAB_BYTES + 1));
    for (let i = 0; i < 20; i += 1) writer.add('channel', new Uint8Array(9000));
  }
  expect(new Set(frames.map(({ buffer }) => buffer)).size).toBe(1);
  expect(frames.filter(({ length }) => length > SLAB_BYTES)).toHaveLength(3);
});
