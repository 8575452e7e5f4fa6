/** How a client acts on stale, uncommitted and foreign membership announcements. */
import { ManualClock } from '@ds/clock/memory';
import type { Channel } from '@ds/transport';
import { expect, it } from 'vitest';
import { type Announcement, followMembers } from '../../src/member/membership/member-discovery.ts';

const UNCONNECTED = { peers: () => [], onPeer: () => () => {} };

function follow(given: Record<string, string>, clock = new ManualClock()) {
  const urls = { ...given };
  let deliver: (from: string, announcement: Announcement) => void = () => {};
  const channel = { onMessage: (handle: typeof deliver) => (deliver = handle) };
  followMembers({
    clock,
    transport: {
      ...UNCONNECTED,
      channel: <M>() => channel as unknown as Channel<M>,
      setNode: (id, url) => (urls[id] = url),
      removeNode: (id) => delete urls[id],
    },
    given: new Map(Object.entries(given)),
    urlOf: (address) => (address === 'unusable' ? undefined : address),
    onChange: (members) => expect(members).toEqual(Object.keys(urls)),
  });
  return (index: number, members: Record<string, string>, isCommitted = true, group = 1) => {
    deliver('a', [group, index, isCommitted, Object.entries(members)]);
    return urls;
  };
}

it('only a later, committed configuration of the same cluster removes a member', () => {
  const announce = follow({ a: 'A' });
  expect(announce(5, { a: 'A', b: 'B' })).toEqual({ a: 'A', b: 'B' });
  expect(announce(4, { a: 'A' })).toEqual({ a: 'A', b: 'B' });
  expect(announce(9, { x: 'X' }, true, 2)).toEqual({ a: 'A', b: 'B' });
  expect(announce(6, { b: 'B', c: 'C' }, false)).toEqual({ a: 'A', b: 'B', c: 'C' });
  expect(announce(6, { b: 'B', c: 'C' })).toEqual({ b: 'B', c: 'C' });
});

it('a given member is kept although an outdated member does not know it', () => {
  expect(follow({ a: 'A', d: 'D' })(1, { a: 'A' })).toEqual({ a: 'A', d: 'D' });
});

it('a given address is used until the member moves', () => {
  const announce = follow({ a: 'tunnel' });
  expect(announce(1, { a: 'A' })).toEqual({ a: 'tunnel' });
  expect(announce(2, { a: 'moved' })).toEqual({ a: 'moved' });
});

it('a given address that does not connect takes turns with an announced one that may be dialled', () => {
  const clock = new ManualClock();
  const urls = follow({ a: 'old', b: 'tunnel' }, clock)(1, { a: 'A', b: 'unusable' });
  clock.advance(4_000);
  expect(urls).toEqual({ a: 'A', b: 'tunnel' });
  clock.advance(4_000);
  expect(urls).toEqual({ a: 'old', b: 'tunnel' });
});

it('the last member that can be dialled is kept', () => {
  const announce = follow({ a: 'A' });
  announce(1, { a: 'A' });
  expect(announce(2, { b: 'unusable' })).toEqual({ a: 'A' });
});

it('a client follows the leader of the highest term of its own cluster', () => {
  let deliver: (from: string, announcement: Announcement) => void = () => {};
  const channel = { onMessage: (handle: typeof deliver) => (deliver = handle) };
  const leaders: string[] = [];
  followMembers({
    clock: new ManualClock(),
    transport: { ...UNCONNECTED, channel: <M>() => channel as unknown as Channel<M> },
    given: new Map(),
    urlOf: () => undefined,
    onChange: () => {},
    onLeader: (leader) => leaders.push(leader),
  });
  deliver('earlier release', [1, 1, true, []]);
  deliver('follower', [1, 1, true, [], 0]);
  deliver('b', [1, 1, true, [], 3]);
  deliver('deposed', [1, 1, true, [], 2]);
  deliver('foreign', [2, 1, true, [], 9]);
  deliver('c', [1, 1, true, [], 4]);
  expect(leaders).toEqual(['b', 'c']);
});
