import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isCount } from '../../src/counts.ts';
import { decodeNodeMessage } from '../../src/groups/node-heartbeats.ts';

it('a list of claims decodes field by field', () => {
  expect(decodeNodeMessage([2, 7, 'x', 5, 1, 9])).toEqual({
    kind: 'list',
    version: 7,
    claims: [{ name: 'x', group: 5, term: 1, index: 9 }],
  });
  expect(() => decodeNodeMessage([2, 7, 'x', 5, 1])).toThrow(TypeError);
});

it('any input decodes to valid numbers, or throws a TypeError', async () => {
  const field = fc.oneof(fc.integer({ min: -1, max: 4 }), fc.constantFrom('x', 0.5, null, 2 ** 60));
  const property = fc.property(fc.array(field, { maxLength: 7 }), (plain) => {
    let message: ReturnType<typeof decodeNodeMessage>;
    try {
      message = decodeNodeMessage(plain);
    } catch (error) {
      return error instanceof TypeError;
    }
    const claims = message.kind === 'list' ? message.claims : [];
    const numbers = claims.flatMap(({ group, term, index }) => [group, term, index]);
    const rejected = message.kind === 'response' ? message.rejected : [];
    return [message.version, ...numbers, ...rejected].every(isCount);
  });
  await fc.assert(property, { seed: 1, numRuns: 1_000 });
});
