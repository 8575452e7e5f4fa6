/** The byte stream of the HTTP carriers. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ProtocolError } from '../../src/connection/close-reason.ts';
import { MAX_BODY_BYTES, RecordQueue, RecordReader } from '../../src/connection/http-records.ts';

const RUNS = { seed: 54, numRuns: 50 };

function readerInto(records: (Buffer | string)[], maxFrameBytes: number): RecordReader {
  return new RecordReader({
    maxFrameBytes: () => maxFrameBytes,
    allocate: (length) => Buffer.alloc(length),
    frame: (frame) => records.push(frame as Buffer),
    close: (reason) => records.push(reason),
  });
}

it('frames arrive whole and in order, wherever the stream is cut', async () => {
  const length = fc.oneof(fc.nat(5), fc.nat(300), fc.constantFrom(MAX_BODY_BYTES - 4, 200_000));
  const lengths = fc.array(length, { maxLength: 6 });
  const property = fc.property(lengths, fc.integer({ min: 1, max: 9 }), (sizes, firstCut) => {
    const frames = sizes.map((size, index) => Buffer.alloc(size, `${index}abcdef`));
    const queue = new RecordQueue();
    for (const frame of frames) queue.addFrame(frame);
    queue.addClose('done');
    const records: (Buffer | string)[] = [];
    const reader = readerInto(records, 200_000);
    while (queue.bytes > 0) {
      const { body } = queue.take();
      expect(body.length).toBeLessThanOrEqual(MAX_BODY_BYTES);
      for (let at = 0, cut = firstCut; at < body.length; at += cut, cut *= 2) {
        reader.read(body.subarray(at, at + cut));
      }
    }
    expect(records.map(String)).toEqual([...frames.map(String), 'done']);
  });
  await fc.assert(property, RUNS);
});

it('arbitrary bytes yield only records within the limits, or a protocol error', async () => {
  const bytes = fc.array(fc.oneof(fc.constantFrom(0, 0, 128), fc.nat(255)), { maxLength: 300 });
  const property = fc.property(bytes, (input) => {
    const records: (Buffer | string)[] = [];
    try {
      readerInto(records, 100).read(Uint8Array.from(input));
    } catch (error) {
      expect(error).toBeInstanceOf(ProtocolError);
    }
    expect(records.filter((record) => record.length > 100)).toEqual([]);
  });
  await fc.assert(property, RUNS);
});
