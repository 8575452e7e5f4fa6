import { ManualClock } from '@ds/clock/memory';
import { KvError } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { Requests } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { openMultiLeader } from '../../src/index.ts';
import { Installation } from '../../src/leaderless/installation.ts';
import { formatMembership, parseMembership } from '../../src/leaderless/membership.ts';
import type { LocalNode } from '../../src/leaderless/node.ts';

it('a leaderless membership in its oldest form is read from disk, and rejected from a peer', () => {
  const released = JSON.stringify(['origin', 0, [[1, ['a', 'b', 'c']]], ['f1', 'f2']]);
  const membership = parseMembership(released, 3);
  const settings = { self: 'a', minReplicas: 3 };
  const node = { membership, settings, replica: { metadata: { joining: '' } } };
  const installation = new Installation(node as unknown as LocalNode);
  expect(installation.check('b', formatMembership(membership))).toEqual(membership);
  expect(() => installation.check('b', released)).toThrow(/b runs too old a release; upgrade/);
});

/** The options of a node `a`, whose peer `b` answers every request with `answer`. */
function besideOldPeer(answer: () => unknown) {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const decoders = { decodeRequest: Object, decodeResponse: Object };
  new Requests({ transport: network.join('b'), clock, name: 'shop', ...decoders }).serve(answer);
  return {
    cluster: 'shop',
    name: 'shop',
    transport: network.join('a'),
    store: new MemoryStore(),
    clock,
  };
}

it('a multi-leader node reports the refusal of a leader of another protocol', async () => {
  const options = besideOldPeer(() => {
    throw new KvError('KV_REJECTED', 'b runs protocol 1 with {}, but a runs protocol 2 with {}');
  });
  await using node = await openMultiLeader({ ...options, neighbors: ['b'] });
  await options.clock.run(2000);
  expect(node.status().error?.message).toMatch(/b runs protocol 1 .* a runs protocol 2/);
});
