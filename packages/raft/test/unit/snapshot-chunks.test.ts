import { expect, it } from 'vitest';
import { cut } from '../../src/driver/snapshots/snapshot-sender.ts';

it('a state machine may reuse a Buffer while the chunks of its snapshot are in flight', () => {
  function* snapshot(): Generator<Uint8Array> {
    const buffer = Buffer.alloc(4);
    for (const byte of [1, 2]) yield buffer.fill(byte);
  }
  const chunks = [...cut(snapshot(), 3)];
  expect(chunks.map(({ data }) => [...data])).toEqual([[1, 1, 1], [1], [2, 2, 2], [2]]);
});
