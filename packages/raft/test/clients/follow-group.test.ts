import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { type Announcement, MemberList } from '../../src/clients/member-list.ts';
import { connectRaftGroup } from '../../src/index.ts';
import { collect, groupWorld } from './group-world.ts';

it('a client that was given one member learns the others, and outlives them all', async () => {
  const { world, members, join, connect, settle, until, problems } = await groupWorld();
  const client = await connect('web', ['c']);
  const { seen } = collect(client.watch('x'));
  await until(() => client.status().servers.length === 3, 1_000);
  expect(client.status().server, 'proposals go to the leader').toBe('a');

  const newcomers = ['d', 'e'];
  for (const id of newcomers) await join(id);
  await settle(members.a!.node.changeMembers(newcomers.map((id) => ({ type: 'voter', id }))));
  await world.runFor(200);
  await settle(members.a!.node.transferLeadership('d'));
  await settle(members.d!.propose({ y: 1 }));
  await settle(members.d!.node.changeMembers([...'abc'].map((id) => ({ type: 'remove', id }))));
  for (const id of 'abc') world.crash(id);

  await settle(client.propose({ x: 1 }), 5_000);
  await until(() => seen.at(-1) === 1 && client.status().servers.length === 2, 2_000);
  expect(client.status().servers).toEqual(newcomers);
  expect(problems.filter((problem) => problem.startsWith('web'))).toEqual([]);
});

it('a client that starts after a member has moved dials its announced address', async () => {
  const { world, members, add, settle } = await groupWorld();
  await settle(members.a!.node.changeMembers([{ type: 'voter', id: 'b', address: 'ws://new' }]));
  await world.runFor(500);

  // This transport dials addresses, and does not find `b` at its old one.
  const links = { b: { url: 'ws://old' } };
  await add('web', ({ transport: inner, ...ports }) => {
    const transport = {
      self: inner.self,
      maxMessageBytes: inner.maxMessageBytes,
      channel: inner.channel.bind(inner),
      onPeer: inner.onPeer.bind(inner),
      close: () => inner.close(),
      status: () => ({ ...inner.status(), links }),
      peers: () => [...inner.peers()].filter((id) => id !== 'b'),
      setPeer: (id: string, url: string) => Object.assign(links, { [id]: { url } }),
    };
    return connectRaftGroup({ ...ports, transport, members: ['a', 'b'] });
  });

  await world.runFor(3_000);
  expect(links.b.url).toBe('ws://old');
  await world.runFor(2_000);
  expect(links.b.url).toBe('ws://new');
});

function memberList() {
  const dialled = new Map<string, string>();
  const list = new MemberList({
    transport: { peers: () => dialled.keys(), onPeer: () => () => {} },
    clock: new ManualClock(),
    members: ['a'],
    givenUrl: (id) => (id === 'a' ? 'ws://proxy' : undefined),
    urlOf: (address) => address,
    dial: (id, url) => dialled.set(id, url),
    drop: (id) => dialled.delete(id),
    onChange() {},
  });
  return (group: number, index: number, isCommitted: boolean, places: Record<string, string>) => {
    list.follow([group, index, isCommitted, Object.entries(places)] satisfies Announcement);
    return Object.fromEntries(dialled);
  };
}

it('a given address is used until its member moves', () => {
  const follow = memberList();
  expect(follow(7, 1, true, { a: 'ws://a', b: 'ws://b' })).toEqual({
    a: 'ws://proxy',
    b: 'ws://b',
  });
  expect(follow(7, 2, true, { a: 'ws://new', b: 'ws://b' })).toEqual({
    a: 'ws://new',
    b: 'ws://b',
  });
});

it('only a later, committed configuration of the same group drops a member', () => {
  const follow = memberList();
  follow(7, 5, true, { a: 'ws://a', b: 'ws://b' });
  expect(follow(7, 4, true, { a: 'ws://a' })).toHaveProperty('b');
  expect(follow(7, 6, false, { a: 'ws://a' })).toHaveProperty('b');
  expect(follow(8, 6, true, { a: 'ws://a' })).toHaveProperty('b');
  expect(follow(7, 6, true, { a: 'ws://a' })).not.toHaveProperty('b');
});
