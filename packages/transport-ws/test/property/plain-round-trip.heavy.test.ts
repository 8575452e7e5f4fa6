/** Messages round-trip between all codecs, and their encoded size equals `measurePlain`. */

import type { Codec } from '@ds/internal/frames';
import {
  FrameReader,
  FrameWriter,
  MAX_NUMBERED_CHANNELS,
  MsgpackReader,
} from '@ds/internal/frames';
import { sameMessage } from '@ds/transport/conformance';
import { measurePlain } from '@ds/transport/internal';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { codecs } from '../support/codecs.ts';

const text = fc.string({ unit: 'binary', maxLength: 300 }).filter((value) => value.isWellFormed());
const plain = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    fc.constant(null),
    fc.boolean(),
    fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0),
    fc.integer(),
    fc.maxSafeInteger(),
    fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    text,
    fc.uint8Array({ maxLength: 3_000 }).map((bytes) => Uint8Array.from(bytes)),
    // Without `size: 'max'`, fast-check leaves most nested collections empty.
    fc.array(tie('value'), { maxLength: 10, size: 'max' }),
    fc.dictionary(
      text.filter((key) => key !== '__proto__'),
      tie('value'),
      { maxKeys: 10, size: 'max', noNullPrototype: true },
    ),
  ),
})).value;

type Messages = readonly (readonly [channel: string, message: unknown])[];

function frames(codec: Codec, messages: Messages): Uint8Array[] {
  const written: Uint8Array[] = [];
  const writer = new FrameWriter(codec, (frame) => written.push(frame));
  for (const [channel, message] of messages) writer.add(channel, message);
  writer.flush();
  return written;
}

/** Decodes copies of the frames, in the buffer type that `codec`'s sockets produce. */
function read(codec: Codec, written: readonly Uint8Array[]): [channel: string, message: unknown][] {
  const received: [string, unknown][] = [];
  const reader = new FrameReader({
    codec,
    maxMessageBytes: 2 ** 24,
    deliver: (...delivered) => received.push(delivered) > 0,
  });
  for (const sent of written) {
    const frame = codec.allocate(sent.length);
    frame.set(sent);
    reader.read(frame);
    // A socket may reuse its buffers, so delivered messages must not alias them.
    frame.fill(0xff);
  }
  return received;
}

const pairs = codecs.flatMap(([from, writing]) =>
  codecs.map(([to, reading]) => ({ from, writing, to, reading })),
);

describe.each(pairs)('a message from $from to $to', ({ writing, reading }) => {
  it('is read as it was written, on its channel and in order', async () => {
    const name = fc.string({ minLength: 1, maxLength: 16 }).filter((value) => value.isWellFormed());
    await fc.assert(
      fc.property(fc.array(fc.tuple(name, plain), { minLength: 1, maxLength: 30 }), (messages) => {
        const expected = structuredClone(messages);
        const received = read(reading, frames(writing, messages));
        expect(received.length).toBe(expected.length);
        for (const [i, [channel, message]] of received.entries()) {
          expect(channel).toBe(expected[i]![0]);
          expect(sameMessage(message, expected[i]![1])).toBe(true);
        }
      }),
      { numRuns: 300 },
    );
  });

  it('has the size that measurePlain reported', async () => {
    for (const message of await fc.sample(plain, { numRuns: 1_000 })) {
      const [sent] = frames(writing, [['c', message]]);
      const frame = reading.allocate(sent!.length);
      frame.set(sent!);
      const reader = new MsgpackReader(reading);
      reader.load(frame);
      expect(reader.read()).toBe('c');
      const start = reader.position;
      reader.read();
      expect(reader.position - start).toBe(measurePlain(message));
    }
  });

  it('arrives even when the channel numbers are exhausted', () => {
    const count = MAX_NUMBERED_CHANNELS + 50;
    const once = Array.from({ length: count }, (_, i) => [`channel ${i}`, i] as const);
    const messages = [...once, ...once];
    expect(read(reading, frames(writing, messages))).toEqual(
      messages.map((message) => [...message]),
    );
  });

  it('larger than a slab gets its own frame, in order with smaller ones', () => {
    const messages = [10, 200_000, 10, 60_000, 60_000, 10].map(
      (length, i) => ['c', new Uint8Array(length).fill(i)] as const,
    );
    const received = read(reading, frames(writing, messages)).map(
      ([, message]) => message as Uint8Array,
    );
    expect(received.map((bytes) => [bytes.length, bytes[0]])).toEqual(
      messages.map(([, bytes]) => [bytes.length, bytes[0]]),
    );
  });

  it('shares no byte with another, though small ones share a buffer', () => {
    const bodies = Array.from({ length: 500 }, (_, i) => new Uint8Array(i % 150).fill(i));
    const received = read(
      reading,
      frames(
        writing,
        bodies.map((body) => ['c', body]),
      ),
    ).map(([, m]) => m as Uint8Array);
    for (const [i, bytes] of received.entries()) {
      expect(Object.getPrototypeOf(bytes)).toBe(Uint8Array.prototype);
      expect(bytes.every((byte) => byte === i % 256)).toBe(true);
      bytes.fill(0);
    }
  });
});

describe('an outgoing message', () => {
  it('is encoded identically by both codecs', async () => {
    for (const message of await fc.sample(plain, { numRuns: 1_000 })) {
      const [[, first], ...others] = codecs.map(([host, codec]) => [
        host,
        Buffer.concat(frames(codec, [['c', message]])).toString('hex'),
      ]) as [[string, string], ...[string, string][]];
      for (const [host, bytes] of others) expect(bytes, host).toBe(first);
    }
  });
});
