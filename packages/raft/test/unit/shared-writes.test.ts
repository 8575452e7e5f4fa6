import { readFileSync } from 'node:fs';
import { ByteWriter } from '@ds/internal';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeWrites, encodeWrites } from '../../src/shared-log/shared-writes.ts';

const golden = new Uint8Array(
  readFileSync(new URL('../golden/shared-log-entry-1', import.meta.url)),
);
const WRITES = [
  { name: 'x/log/raft-log-1-0000000000000001', position: 1024, bytes: Uint8Array.of(1, 2, 3) },
  { name: 'y-2/log/raft-log-7k2jx-0000000000000003', position: 5, bytes: Uint8Array.of(255) },
];
const encode = (writes: typeof WRITES): Uint8Array =>
  encodeWrites(
    new ByteWriter(),
    writes.map((write) => ({ name: write.name, writes: [write] })),
  );

it('an entry of version 1 is written and read as its golden', () => {
  expect(encode(WRITES)).toEqual(golden);
  expect(decodeWrites(golden, 'shared')).toEqual(WRITES);
});

it('an entry of another version, or for a file that is no segment, is rejected', () => {
  expect(() => decodeWrites(Uint8Array.of(2), 'shared')).toThrow(/format version 2/);
  for (const name of ['../log/raft-log-1-0000000000000001', 'x/log/raft-lock']) {
    expect(() => decodeWrites(encode([{ ...WRITES[0]!, name }]), 'shared')).toThrow(/malformed/);
  }
});

it('a changed entry is decoded within its bounds, or reported as corrupt', async () => {
  const property = fc.property(
    fc.integer({ min: 1, max: golden.length - 1 }),
    fc.nat(255),
    (at, byte) => {
      let writes: ReturnType<typeof decodeWrites>;
      try {
        writes = decodeWrites(golden.with(at, byte), 'shared');
      } catch (error) {
        expect(error).toMatchObject({ code: 'RAFT_CORRUPT' });
        return;
      }
      for (const { name, bytes } of writes) {
        expect(name).not.toContain('.');
        expect(bytes.length).toBeLessThan(golden.length);
      }
    },
  );
  await fc.assert(property, { seed: 1 });
});
