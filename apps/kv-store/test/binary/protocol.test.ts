/** Binary protocol messages round-trip, and malformed ones are rejected. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  type BinaryRequest,
  type BinaryResponse,
  decodeFound,
  decodePage,
  decodeRequest,
  decodeResponse,
  decodeSession,
  encodeFound,
  encodePage,
  encodeRequest,
  encodeResponse,
} from '../../src/binary/protocol.ts';
import { KvError } from '../../src/errors.ts';

const bytes = fc.uint8Array({ maxLength: 20 });
const whole = fc.maxSafeNat();
const optionalBytes = fc.option(bytes, { nil: undefined });
const tag = fc.record({ session: whole, sequence: whole, acknowledged: whole });
const entry = fc.record({ key: bytes, version: whole, value: bytes });

const request: fc.Arbitrary<BinaryRequest> = fc.oneof(
  fc.record({ kind: fc.constant('get' as const), key: bytes, stale: fc.boolean() }),
  fc.record({
    kind: fc.constant('write' as const),
    command: bytes,
    tag: fc.option(tag, { nil: undefined }),
  }),
  fc.record({ kind: fc.constant('session' as const) }),
  fc.record({
    kind: fc.constant('scan' as const),
    prefix: optionalBytes,
    after: optionalBytes,
    limit: whole,
    stale: fc.boolean(),
  }),
);

it('a request round-trips', async () => {
  await fc.assert(
    fc.property(request, (sent) => {
      expect(decodeRequest(encodeRequest(sent))).toEqual(sent);
    }),
  );
});

it('a response round-trips, including all fields of an error', async () => {
  const leader = fc.option(fc.string(), { nil: undefined });
  const fact = fc.option(whole, { nil: undefined });
  await fc.assert(
    fc.property(bytes, leader, fc.string(), fact, fact, fact, (result, by, message, ...facts) => {
      const sent: BinaryResponse = { kind: 'result', result, leader: by };
      expect(decodeResponse(encodeResponse(sent))).toEqual(sent);
      const [retryAfterMs, currentVersion, operation] = facts;
      const options = { retryAfterMs, currentVersion, operation };
      const error = new KvError('KV_CONFLICT', message, options);
      const arrived = decodeResponse(encodeResponse({ kind: 'error', error }));
      expect(arrived).toMatchObject({
        kind: 'error',
        error: { code: 'KV_CONFLICT', message, ...options },
      });
    }),
  );
});

it('values and pages round-trip', async () => {
  await fc.assert(
    fc.property(fc.array(entry, { maxLength: 5 }), fc.boolean(), (entries, more) => {
      expect(decodePage(encodePage({ entries, more }))).toEqual({ entries, more });
      for (const { version, value } of entries) {
        expect(decodeFound(encodeFound({ version, value }))).toEqual({ version, value });
      }
      expect(decodeFound(encodeFound(undefined))).toBeUndefined();
    }),
  );
});

it('arbitrary malformed input is rejected', async () => {
  // Near misses are the hard case: a valid kind followed by arbitrary fields.
  const near = fc.tuple(
    fc.integer({ min: 0, max: 5 }),
    fc.array(fc.anything({ depthSize: 'medium' }), { maxLength: 5 }),
  );
  const plain = fc.oneof(
    fc.anything({ depthSize: 'medium' }),
    near.map(([kind, rest]) => [kind, ...rest]),
  );
  await fc.assert(
    fc.property(plain, (said) => {
      for (const decode of [
        decodeRequest,
        decodeResponse,
        decodeFound,
        decodePage,
        decodeSession,
      ]) {
        try {
          decode(said);
        } catch (error) {
          expect(error).toBeInstanceOf(TypeError);
        }
      }
    }),
  );
  for (const bad of [[1, 'key', false], [2, 'command'], [3, 1], [9], null, 'hello', [2, bytes, 1]])
    expect(() => decodeRequest(bad)).toThrow(TypeError);
});
