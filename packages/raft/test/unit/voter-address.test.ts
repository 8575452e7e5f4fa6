import { expect, it } from 'vitest';
import { Hosts } from './hosts.ts';

const ADDRESS = 'ws://127.0.0.1:7101';

/** A leader whose transport dials, and a node that waits to be added. */
async function leaderAndNewcomer({ links = {}, address = '' }) {
  const hosts = new Hosts();
  const leader = await hosts.open('a', ['a'], { links });
  await hosts.open('b', [], { address });
  await hosts.until(() => leader.status().commitIndex > 0);
  const add = (change = {}) =>
    hosts.done(leader.changeMembers([{ type: 'voter', id: 'b', ...change }]));
  return { leader, add };
}

it('a node without an address stays a learner until the change names one', async () => {
  const { leader, add } = await leaderAndNewcomer({});
  await expect(add()).rejects.toMatchObject({ code: 'RAFT_UNSAFE_CHANGE', refusal: 'no-address' });
  const { configuration, lastIndex } = leader.status();
  expect(configuration).toMatchObject({ voters: ['a'], learners: ['b'], votersNext: [] });

  await expect(add()).rejects.toThrow('no address');
  expect(leader.status().lastIndex, 'a repeated refusal appends nothing').toBe(lastIndex);

  const { voters, places } = await add({ address: ADDRESS });
  expect([voters, places.b!.address]).toEqual([['a', 'b'], ADDRESS]);
});

it.each([
  ['its own options', { address: ADDRESS }],
  ["the leader's transport", { links: { b: { url: ADDRESS } } }],
])('a node votes if %s name its address', async (_, known) => {
  const { add } = await leaderAndNewcomer(known);
  expect((await add()).voters).toEqual(['a', 'b']);
});
