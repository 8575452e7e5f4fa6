import { World } from '@ds/sim';
import { expect, it } from 'vitest';
import { openSimulatedMember } from '../../src/sim.ts';

const members = ['a', 'b', 'c'];

async function run(seed: number): Promise<{ read: string[]; trace: string }> {
  const world = new World({ seed });
  const read: string[] = [];
  for (const id of members) {
    world.addNode(id, async (node) => {
      const cluster = await openSimulatedMember(node, {
        members,
        bootstrap: true,
        onProblem: () => {},
      });
      const store = await cluster.store('s', { topology: 'raft' }, { encoding: 'text' });
      await store.transaction((tx) => tx.put(id, 'written'));
      read.push(`${id} ${(await store.get(id))?.value}`);
    });
  }
  await world.runUntil(() => read.length === 3, { withinMs: 60_000 });
  const trace = world.traceHash();
  await world.close();
  return { read: read.sort(), trace };
}

it('simulated members host a store, and a seed determines their run', async () => {
  const first = await run(1);
  expect(first.read).toEqual(['a written', 'b written', 'c written']);
  expect(await run(1)).toEqual(first);
});

it.each([
  [undefined, { members }, /the environment must be/],
  [{ self: 'd', random: () => 0 }, { members }, /must include the node's id, 'd'/],
  [{ self: 'a', random: () => 0 }, {}, /members/],
  [{ self: 'a', random: () => 0 }, { members, key: 'secret' }, /key/],
])('rejects invalid arguments (%#)', async (environment, options, message) => {
  await expect(openSimulatedMember(environment as never, options as never)).rejects.toThrow(
    message,
  );
});
