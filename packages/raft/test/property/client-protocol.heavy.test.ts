import { measurePlain } from '@ds/transport/internal';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  type ClientResponse,
  decodeRequest,
  decodeResponse,
  encodeBatchResponse,
  encodeRequest,
  PROPOSAL_OVERHEAD_BYTES,
} from '../../src/clients/client-protocol.ts';
import { MESSAGE_OVERHEAD_BYTES } from '../../src/core/message.ts';
import { MAX_COUNT } from '../../src/counts.ts';

const RUNS = { seed: 1, numRuns: 100 };
const count = fc.oneof(fc.nat(), fc.constant(MAX_COUNT));
const bytes = fc.uint8Array({ maxLength: 300, size: 'max' });
const proposal = fc.record({
  kind: fc.constant('propose' as const),
  command: bytes,
  tag: fc.record({ session: count, sequence: count, acknowledged: count }),
});
const response: fc.Arbitrary<ClientResponse> = fc.oneof(
  fc.record({ kind: fc.constant('result' as const), result: bytes }),
  fc.record({ kind: fc.constant('refused' as const), reason: fc.string() }),
  fc.constantFrom<ClientResponse>({ kind: 'not-leader', leader: 'b' }, { kind: 'expired' }),
);

it('a batch decodes to its proposals, and is no larger than the batcher assumes', async () => {
  const property = fc.property(count, fc.array(proposal), (group, proposals) => {
    const body = { kind: 'batch', maxMessageBytes: 4096, proposals } as const;
    const plain = encodeRequest(group, body);
    expect(decodeRequest(plain)).toEqual({ group, body });
    const sizes = proposals.map(({ command }) => command.length + PROPOSAL_OVERHEAD_BYTES);
    expect(measurePlain(plain)).toBeLessThan(
      sizes.reduce((a, b) => a + b, MESSAGE_OVERHEAD_BYTES / 2),
    );
  });
  await fc.assert(property, RUNS);
});

it('the response to a batch fits its limit, and omits only whole outcomes', async () => {
  const property = fc.property(
    fc.array(response),
    fc.integer({ min: 200, max: 2000 }),
    (responses, maxBytes) => {
      const plain = encodeBatchResponse(
        1,
        { kind: 'batch', maxMessageBytes: 9, responses },
        maxBytes,
      );
      expect(measurePlain(plain.slice(3))).toBeLessThanOrEqual(maxBytes + 3);
      const { body } = decodeResponse(plain);
      const decoded = body.kind === 'batch' ? body.responses : [];
      expect(decoded.map((each, i) => (each.kind === 'omitted' ? responses[i] : each))).toEqual(
        responses,
      );
    },
  );
  await fc.assert(property, RUNS);
});

it('a batch with a missing or invalid field is rejected whole', async () => {
  const property = fc.property(
    fc.array(proposal, { minLength: 1 }),
    fc.nat(),
    fc.constantFrom(-1, 0.5, 'x', null),
    (proposals, at, wrong) => {
      const plain = encodeRequest(1, { kind: 'batch', maxMessageBytes: 4096, proposals });
      expect(() => decodeRequest(plain.with(at % plain.length, wrong))).toThrow(TypeError);
      expect(() => decodeRequest(plain.slice(0, -1))).toThrow(TypeError);
      expect(() => decodeResponse([1, 'batch', 4096, wrong])).toThrow(TypeError);
    },
  );
  await fc.assert(property, RUNS);
});
