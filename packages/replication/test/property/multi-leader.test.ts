/** The multi-leader decoders on arbitrary input, and the laws of its snapshot join. */
import { crc32, prefixedKey } from '@ds/internal';
import { KvError } from '@ds/kv';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  applyChange,
  type Change,
  joinValues,
  type Value,
  vectorOf,
} from '../../src/multi-leader/causality.ts';
import { BlockWriter, DATA, decodeBlock } from '../../src/multi-leader/format.ts';
import {
  decodeRequest,
  decodeResponse,
  decodeResult,
  PROTOCOL,
} from '../../src/multi-leader/messages.ts';

const natural = fc.maxSafeNat();
const change = fc.record({
  writer: natural,
  replica: natural,
  sequence: natural,
  stamp: natural,
  key: fc.uint8Array({ minLength: 1 }).map((key) => prefixedKey(DATA, key)),
  replaces: fc.array(fc.record({ writer: natural, stamp: natural }), { maxLength: 3 }),
  value: fc.option(fc.uint8Array(), { nil: undefined }),
});

function encode(changes: readonly Change[]): Uint8Array {
  const block = new BlockWriter();
  for (const each of changes) block.add(each);
  return block.take();
}

it('a block decodes to its changes, and any flipped bit is detected', async () => {
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 4 }), fc.nat(), (changes, bit) => {
      const block = encode(changes);
      expect(decodeBlock(block)).toEqual(changes);
      block[(bit >> 3) % block.length]! ^= 1 << (bit & 7);
      expect(() => decodeBlock(block)).toThrow(KvError);
    }),
  );
});

it('a block with a valid checksum is canonical or reported as corrupt', async () => {
  await fc.assert(
    fc.property(change, fc.nat(), fc.nat(255), (each, at, byte) => {
      const block = encode([each]);
      const size = block.length - 4;
      block[at % size] = byte;
      new DataView(block.buffer).setUint32(size, crc32(block.subarray(0, size)));
      let changes: Change[];
      try {
        changes = decodeBlock(block);
      } catch (error) {
        expect(error).toMatchObject({ code: 'KV_CORRUPT' });
        return;
      }
      expect(encode(changes)).toEqual(block);
    }),
  );
});

it('a message with a field of the wrong type is rejected', async () => {
  const origin = { writer: 1, replica: 2, sequence: 3, stamp: 4 };
  const header = [1, 2, [origin], true, ['KV_REJECTED', 'why', null], 5, 'shop'];
  const write = [1, 2, Uint8Array.of(1), null, [{ writer: 1, stamp: 2 }], []];
  const cases: [(plain: unknown) => unknown, unknown][] = [
    [decodeRequest, [PROTOCOL, '{}', header, 'pull', [1, 2]]],
    [decodeRequest, [PROTOCOL, '{}', header, 'write', write]],
    [(plain) => decodeResponse([plain, null]), header],
    [(plain) => decodeResult('pull', plain), [1, [origin]]],
    [decodeRequest, [PROTOCOL, '{}', header, 'level', [{ writer: 1, stamp: 2 }]]],
    [(plain) => decodeResponse([null, plain]), ['why', 'shop']],
    [(plain) => decodeResult('vector', plain), [[origin], 1]],
    [(plain) => decodeResult('archive', plain), [origin]],
    [(plain) => decodeResult('write', plain), origin],
  ];
  const wrong = fc.constantFrom(Number.NaN, 1n, { unknown: 1 }, [[[]]]);
  const replace = (value: unknown, [step, ...path]: number[], by: unknown): unknown => {
    const keys =
      value instanceof Uint8Array || typeof value !== 'object' ? [] : Object.keys(value ?? {});
    if (step === undefined || keys.length === 0) return by;
    const copy = structuredClone(value) as Record<string, unknown>;
    const key = keys[step % keys.length]!;
    copy[key] = replace(copy[key], path, by);
    return copy;
  };
  await fc.assert(
    fc.property(
      fc.constantFrom(...cases),
      fc.array(fc.nat(), { maxLength: 5 }),
      wrong,
      ([decode, valid], path, by) => {
        decode(valid);
        expect(() => decode(replace(valid, path, by))).toThrow(/malformed/);
      },
    ),
    { numRuns: 300 },
  );
});

it('joining a snapshot gives the same values as applying the log', async () => {
  const step = fc.record({
    at: fc.nat(2),
    action: fc.constantFrom('put', 'replace', 'delete', 0, 1, 2),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30, size: 'max' }), (steps) => {
      const logs: Change[][] = [[], [], []];
      const values = (log: Change[]): Value[] => log.reduce<Value[]>(applyChange, []);
      const vector = (log: Change[]) => vectorOf(log);
      for (const [stamp, { at, action }] of steps.entries()) {
        const ours = logs[at]!;
        if (typeof action === 'number') {
          const theirs = logs[action]!;
          const joined = joinValues(values(ours), vector(ours), values(theirs), vector(theirs));
          ours.push(...theirs.filter((each) => !ours.includes(each)));
          expect(joined).toEqual(values(ours));
        } else {
          const replaces = action === 'put' ? [] : values(ours);
          const value = action === 'delete' ? undefined : Uint8Array.of(stamp);
          ours.push({
            writer: at,
            replica: at,
            sequence: stamp,
            stamp,
            key: Uint8Array.of(DATA, 1),
            replaces,
            value,
          });
        }
      }
    }),
  );
});
