import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decode, encode, METHODS } from '../../src/etcd/protobuf.ts';

const { response } = METHODS['/v3/watch']!;
const SETTINGS = { seed: 1, numRuns: 200 };

const bytes = fc.uint8Array().map((array) => Buffer.from(array).toString('base64'));
const int = fc.bigInt(0n, 2n ** 64n - 1n).map(String);
const kv = fc.record({ key: bytes, value: bytes, mod_revision: int });
const message = fc.record({
  header: fc.record({ cluster_id: int, revision: int }),
  canceled: fc.boolean(),
  events: fc.array(fc.record({ type: fc.constantFrom('PUT', 'DELETE'), kv }), { minLength: 1 }),
});

it('a message is decoded as it was encoded', async () => {
  const property = fc.property(message, (fields) => {
    expect(decode(response, encode(response, fields))).toEqual(fields);
  });
  await fc.assert(property, SETTINGS);
});

it('a damaged message is decoded or rejected with a RangeError', async () => {
  const property = fc.property(message, fc.nat(), fc.nat(255), (fields, at, byte) => {
    const damaged = encode(response, fields);
    damaged[at % damaged.length] = byte;
    try {
      decode(response, damaged);
    } catch (error) {
      expect(error).toBeInstanceOf(RangeError);
    }
  });
  await fc.assert(property, SETTINGS);
});
