import { expect, it } from 'vitest';
import { collect, FOUNDERS, groupWorld } from './group-world.ts';

it('no client waits for a leader that has closed while its transport stays open', async () => {
  const { world, members, connect, settle } = await groupWorld();
  // Each client asks the members in turn for the next leader, so some ask the closed one.
  const clients = [];
  for (let n = 0; n < 9; n += 1) clients.push(await connect(`web ${n}`));
  const watches = clients.map((client) => collect(client.watch('x')));
  await world.runFor(500);

  await settle(members.a!.close());
  await settle(Promise.all(clients.map((client) => client.propose({ x: 1 }))), 300);
  await world.runFor(300);
  expect(watches.map(({ seen }) => seen.at(-1))).toEqual(clients.map(() => 1));
});

it('no stale read waits for a follower that has closed while its transport stays open', async () => {
  const { world, members, connect, settle } = await groupWorld();
  // Such reads stay with the first member that a client was given.
  const client = await connect('web', FOUNDERS.toReversed());
  const read = () => client.query('x', { maxStalenessMs: 1_000 });
  await world.runFor(500);

  const reads: Promise<unknown>[] = [];
  const closed = members.c!.close();
  for (; reads.length < 30; await world.runFor(1)) reads.push(read());
  await settle(closed);
  expect(await settle(Promise.all(reads), 300)).toEqual(reads.map(() => 0));
});
