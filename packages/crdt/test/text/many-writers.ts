/** Builds a text to which many replicas have sequentially added one character each. */
import { ByteWriter } from '../../src/encoding/bytes.ts';
import { Text } from '../../src/index.ts';
import { INSERT } from '../../src/text/operation-log.ts';
import { writeSegment } from '../../src/text/update.ts';

/** Returns a pseudo-random 32-bit id, like those of browser tabs. */
export function drawnId(nth: number): number {
  return Math.imul(nth + 1, 0x9e3779b1) >>> 0;
}

/** Returns the edits of `count` writers as one update. */
export function writtenBy(count: number): Uint8Array {
  const writer = new ByteWriter();
  for (let nth = 0; nth < count; nth += 1) {
    const parents = nth === 0 ? [] : [{ replica: drawnId(nth - 1), sequence: 0 }];
    const replica = drawnId(nth);
    const text = 'x';
    writeSegment(writer, {
      replica,
      sequence: 0,
      kind: INSERT,
      offset: nth,
      count: 1,
      text,
      parents,
    });
  }
  return writer.take();
}

export function textBy(count: number, replica: number): Text {
  const text = new Text({ replica });
  text.apply(writtenBy(count));
  return text;
}
