/** Fuzzes the frame reader with 100,000 frames. Each must be rejected or decode to plain data. */

import type { Codec } from '@ds/internal/frames';
import { FrameReader } from '@ds/internal/frames';
import { measurePlain } from '@ds/transport/internal';
import { Unpackr } from 'msgpackr';
import { describe, expect, it } from 'vitest';
import { ProtocolError } from '../../src/connection/close-reason.ts';
import { codecs } from '../support/codecs.ts';
import { HostileFrames } from '../support/hostile-frames.ts';

const FRAMES = 100_000;
const MAX_MESSAGE_BYTES = 65_536;

type Read = (frame: Buffer, deliver: (channel: string, plain: unknown) => void) => void;

const frameReader =
  (codec: Codec): Read =>
  (frame, deliver) =>
    new FrameReader({
      codec,
      maxMessageBytes: MAX_MESSAGE_BYTES,
      deliver: (channel, plain) => {
        deliver(channel, plain);
        return true;
      },
    }).read(frame);

/** The naive alternative, which decodes the frame with msgpackr. */
const msgpackrReader: Read = (frame, deliver) => {
  const values = new Unpackr({ useRecords: false }).unpackMultiple(frame) ?? [];
  for (let i = 0; i < values.length; i += 2) deliver(String(values[i]), values[i + 1]);
};

interface Outcome {
  readonly refused: number;
  readonly delivered: number;
  /** Each violation, labelled with the kind of frame that caused it. */
  readonly violations: readonly string[];
}

function attack(read: Read, seed: number, frames: number): Outcome {
  const hostile = new HostileFrames(seed);
  let [refused, delivered] = [0, 0];
  const violations: string[] = [];
  for (let i = 0; i < frames; i += 1) {
    const { kind, bytes } = hostile.next();
    try {
      read(bytes, (channel, plain) => {
        delivered += 1;
        const size = measurePlain([channel, plain]);
        if (size > 2 * MAX_MESSAGE_BYTES) violations.push(`${kind}: ${size} bytes delivered`);
      });
    } catch (error) {
      if (error instanceof ProtocolError) refused += 1;
      else violations.push(`${kind}: ${String(error)}`);
    }
  }
  return { refused, delivered, violations };
}

describe.each(codecs)('the frame reader on %s', (_host, codec) => {
  it(`rejects or decodes to plain data each of ${FRAMES} hostile frames`, () => {
    const seed = Number(process.env.DS_FIRST_SEED ?? 1);
    const { refused, violations } = attack(frameReader(codec), seed, FRAMES);
    expect(violations, `replay with seed ${seed}`).toEqual([]);
    // Only bit flips and random bytes can produce a valid frame by chance.
    expect(refused).toBeGreaterThan(FRAMES * 0.8);
    expect(Object.getPrototypeOf({})).toBe(Object.prototype);
    expect('x' in {}).toBe(false);
  });

  it('accepts every valid frame', () => {
    const honest = new HostileFrames(7);
    for (let i = 0; i < 2_000; i += 1) {
      let delivered = 0;
      frameReader(codec)(honest.valid(), () => (delivered += 1));
      expect(delivered).toBeGreaterThan(0);
    }
  });
});

describe('msgpackr as a reader', () => {
  it('fails the same fuzz test', () => {
    const { violations } = attack(msgpackrReader, 1, 3_000);
    expect(violations.length).toBeGreaterThan(100);
  });
});
