import { expect, it } from 'vitest';
import { Installation } from '../../src/leaderless/installation.ts';
import { formatMembership, parseMembership } from '../../src/leaderless/membership.ts';
import type { LocalNode } from '../../src/leaderless/node.ts';

it('a leaderless membership of 0.3.0 is read from disk, and rejected from a peer', () => {
  const released = JSON.stringify(['origin', 0, [[1, ['a', 'b', 'c']]], ['f1', 'f2']]);
  const membership = parseMembership(released, 3);
  const settings = { self: 'a', minReplicas: 3 };
  const node = { membership, settings, replica: { metadata: { joining: '' } } };
  const installation = new Installation(node as unknown as LocalNode);
  expect(installation.check('b', formatMembership(membership))).toEqual(membership);
  expect(() => installation.check('b', released)).toThrow(/b runs release 0\.3\.0.*upgrade/);
});
