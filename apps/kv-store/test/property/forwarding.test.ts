import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { KvError } from '../../src/errors.ts';
import {
  decodeRequest,
  decodeResponse,
  failure,
  failureOf,
  tagOf,
  writeRequest,
} from '../../src/node/forwarding.ts';

const anything = fc.anything({
  withBigInt: true,
  withTypedArray: true,
  withNullPrototype: true,
  depthSize: 'medium',
});
const nearly = fc.tuple(fc.constantFrom(0, 1, 2), anything, anything, anything, anything);

describe('a forwarding message', () => {
  it('decodes as a request or response, or throws a TypeError', async () => {
    await fc.assert(
      fc.property(fc.oneof(anything, fc.array(anything), nearly), (plain) => {
        for (const decode of [decodeRequest, decodeResponse]) {
          try {
            expect(decode(plain)).toEqual(plain);
          } catch (error) {
            expect(error).toBeInstanceOf(TypeError);
          }
        }
      }),
      { numRuns: 3_000 },
    );
  });

  it('carries commands, tags and failures unchanged', async () => {
    const whole = fc.nat(Number.MAX_SAFE_INTEGER);
    const tag = fc.record({ session: whole, sequence: whole, acknowledged: whole });
    await fc.assert(
      fc.property(fc.uint8Array(), fc.option(tag, { nil: undefined }), (command, it) => {
        const request = decodeRequest(writeRequest(command, it));
        expect(request[1]).toEqual(command);
        expect(tagOf(request)).toEqual(it);
      }),
    );
    const sent = new KvError('KV_OVERLOADED', 'too much', { retryAfterMs: 50 });
    const answer = decodeResponse(failure(sent));
    expect(answer[0] === 2 && failureOf(answer)).toMatchObject({
      code: 'KV_OVERLOADED',
      retryAfterMs: 50,
    });
  });
});
