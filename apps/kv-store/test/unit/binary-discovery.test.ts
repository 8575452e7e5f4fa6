import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { discoverNodes } from '../../src/client/binary-discovery.ts';
import type { MemberDirectory } from '../../src/formats/member-directory.ts';

const GIVEN = { n1: 'ws://one', n2: 'ws://old' };
const MEMBERS = Object.entries({ n1: 'ws://one', n2: 'ws://new' });

it('a given node that has moved is dialled at its advertised URL, and used once it is verified', () => {
  const clock = new ManualClock();
  const urls: Record<string, string> = { ...GIVEN };
  let usable: readonly string[] = [];
  let deliver: (from: string, directory: MemberDirectory) => void = expect.unreachable;
  const transport = {
    channel: () => ({ onMessage: (handle: typeof deliver) => (deliver = handle) }),
    peers: () => ['n1'],
    onPeer: () => () => {},
    setNode: (id: string, url: string) => (urls[id] = url),
  };
  discoverNodes(transport as never, clock, GIVEN, (nodes) => (usable = nodes));
  deliver('n1', { cluster: 7, index: 1, members: MEMBERS });
  expect([urls.n2, usable]).toEqual(['ws://old', ['n1', 'n2']]);

  clock.advance(4_000);
  deliver('n2', { cluster: 8, index: 1, members: [] });
  expect([urls.n2, usable]).toEqual(['ws://new', ['n1']]);
  deliver('n2', { cluster: 7, index: 1, members: MEMBERS });
  expect(usable).toEqual(['n1', 'n2']);

  // The given URL outlives the node's membership.
  deliver('n1', { cluster: 7, index: 2, members: MEMBERS.slice(0, 1) });
  clock.advance(4_000);
  expect([urls, usable]).toEqual([GIVEN, ['n1', 'n2']]);
});
