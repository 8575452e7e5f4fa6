import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeLargeEntry, encodeLargeEntry } from '../../src/remote/large-entries.ts';
import { encodeEntry } from '../../src/remote/protocol.ts';

const bytes = fc.uint8Array();
const entry = fc.record(
  { key: bytes, value: bytes, version: fc.string(), siblings: fc.array(bytes, { minLength: 2 }) },
  { requiredKeys: ['key', 'value', 'version'] },
);

it('a large entry decodes to the same fields as a small one', async () => {
  const decodes = fc.property(entry, (each) => {
    expect(decodeLargeEntry(encodeLargeEntry(each))).toEqual(encodeEntry(each));
  });
  await fc.assert(decodes, { seed: 1 });
});

it('arbitrary bytes decode, or are reported as corrupt', async () => {
  const isHandled = fc.property(bytes, (input) => {
    try {
      expect(decodeLargeEntry(input)).toHaveLength(4);
    } catch (error) {
      expect(error).toMatchObject({ code: 'KV_CORRUPT' });
    }
  });
  await fc.assert(isHandled, { seed: 1 });
});
