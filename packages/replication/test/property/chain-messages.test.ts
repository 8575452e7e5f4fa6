import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeHeartbeat } from '../../src/chain/heartbeats.ts';
import { decodeNodeReport } from '../../src/chain/recovery.ts';

const last = { epoch: 2, position: 9 };
const disk = { last, commit: last, memberSince: 1, isFull: false };
const HEARTBEAT = {
  chain: 'c',
  epoch: 2,
  history: 'h',
  leased: true,
  position: 9,
  committed: 9,
  disk,
};
const REPORT = {
  chain: 'c',
  epoch: 2,
  nodes: ['a'],
  isMember: true,
  isLeased: false,
  last,
  self: { id: 'a', replica: 'r', incarnation: 'i', leaseMs: 1 },
};

it.each([
  ['heartbeat', decodeHeartbeat, HEARTBEAT],
  ['node report', decodeNodeReport, REPORT],
] as const)('the %s decoder rejects a field of another type', async (_, decode, valid) => {
  expect(decode(valid)).toEqual(valid);
  const fields = fc.constantFrom(...Object.entries(valid));
  const property = fc.property(
    fields,
    fc.jsonValue({ depthSize: 'medium' }),
    ([name, original], value) => {
      fc.pre(typeof value !== typeof original || value === null);
      expect(() => decode({ ...valid, [name]: value })).toThrow();
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 200 });
});
