import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeEntries, encodeEntries } from '../../src/log/format.ts';
import { decodeForwarding } from '../../src/log/forwarding-messages.ts';
import { decodeShipping } from '../../src/log/shipping-messages.ts';

const B = Uint8Array.of(1);
const SHIPPING = [
  ['probe', 1, 1, 1, 'shop', 'history'],
  [
    'open',
    1,
    2,
    3,
    [
      [
        [1, 1, 7],
        [2, 5, 8],
      ],
      1,
      6,
    ],
  ],
  ['append', 1, 1, 1, 0, true, B],
  ['chunk', 1, 0, B],
  ['token', 1, 2, 'replica'],
  ['stream', 1, 0, 0],
  ['snapshot', 1, B],
  ['ack', 1, 1, 1, 1, 1, false],
  ['installed', 1, 0, 3],
  ['reset', 1],
  ['fenced', 1, 2],
  ['refused', 1, 'reason'],
];
const FORWARDING = [
  ['hello', 1, 1, 'shop'],
  ['refused', 1, 'reason'],
  ['welcome', 1, 2],
  ['calls', 1, [[1, ['get', 'stale', B], [[B, 'v']], 'bookmark']]],
  ['calls', 1, [[1, ['range', 'session', B, B, 10, true], [], null]]],
  [
    'calls',
    1,
    [
      [
        1,
        [
          'write',
          'all',
          [
            ['put', B, B, ['v']],
            ['check', B, null, 'exists'],
          ],
        ],
        [],
        null,
      ],
    ],
  ],
  [
    'results',
    1,
    [
      [1, ['get', [B, B, 'v']], null],
      [2, ['write', 'v'], 'bookmark'],
    ],
  ],
  ['results', 1, [[1, ['range', [[B, B, 'v']], true], null]]],
  ['results', 1, [[1, ['error', 'KV_CONFLICT', 'message', B, 'v', 0, 'a'], null]]],
  ['reset', 1],
];

/** Every copy of `value` with one field, at any depth, replaced by `junk`. */
function damaged(value: unknown, junk: unknown): unknown[] {
  if (!Array.isArray(value)) return [junk];
  const inner = value.flatMap((field, at) =>
    damaged(field, junk).map((bad) => value.with(at, bad)),
  );
  return [junk, [...value, junk], ...inner];
}

describe.each([
  ['shipping', decodeShipping, SHIPPING],
  ['forwarding', decodeForwarding, FORWARDING],
] as const)('the %s decoder', (_, decode, samples) => {
  it('accepts each kind of message', () => {
    for (const message of samples) expect(decode(message)).toEqual(message);
  });

  it('rejects a message with any one invalid field', async () => {
    const junk = fc.oneof(fc.integer({ max: -1 }), fc.constantFrom(Number.NaN, -0.5, 1n, {}));
    const property = fc.property(junk, (field) => {
      for (const message of samples.flatMap((sample) => damaged(sample, field))) {
        expect(() => decode(message)).toThrow(/^malformed/);
      }
    });
    await fc.assert(property, { numRuns: 10 });
  });

  it('accepts arbitrary fields or throws its own error', async () => {
    const tag = fc.constantFrom('constructor', ...samples.map((sample) => sample[0]));
    const fields = fc.array(fc.anything({ maxDepth: 2, withTypedArray: true }), { maxLength: 6 });
    const property = fc.property(tag, fields, (first, rest) => {
      try {
        decode([first, ...rest]);
      } catch (error) {
        return /^malformed/.test((error as Error).message);
      }
      return first !== 'constructor';
    });
    await fc.assert(property);
  });
});

it.each([
  [[], 1, 3],
  [[[1, 2, 7]], 1, 3],
  [[[1, 1, 7]], 5, 3],
  [
    [
      [2, 1, 7],
      [1, 2, 8],
    ],
    1,
    3,
  ],
  [
    [
      [1, 1, 7],
      [2, 4, 8],
    ],
    1,
    3,
  ],
])('rejects the inconsistent extent %j, %i, %i', (...extent) => {
  expect(() => decodeShipping(['open', 1, 1, 1, extent])).toThrow(TypeError);
});

it('round-trips a batch of entries, and detects any flipped bit', async () => {
  const value = fc.option(fc.uint8Array(), { nil: undefined });
  const changes = fc.array(fc.record({ key: fc.uint8Array({ minLength: 1 }), value }));
  const entry = fc.record({ epoch: fc.nat(), position: fc.maxSafeNat(), changes, meta: value });
  const property = fc.property(fc.array(entry, { maxLength: 3 }), fc.nat(), (entries, bit) => {
    const bytes = encodeEntries(entries);
    expect(decodeEntries(bytes)).toEqual(entries);
    bytes[(bit >> 3) % bytes.length]! ^= 1 << (bit & 7);
    expect(() => decodeEntries(bytes)).toThrow(/corrupt/);
  });
  await fc.assert(property, { numRuns: 50 });
});
