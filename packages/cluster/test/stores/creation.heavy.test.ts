import { expect, it } from 'vitest';
import type { StoreDefinition } from '../../src/index.ts';
import { MEMBERS } from '../simulated-member.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

it.each<StoreDefinition>([
  { topology: 'multi-leader' },
  { topology: 'multi-leader', shards: 2 },
  { topology: 'single-leader', mode: 'asynchronous' },
])('the first writes of %j are replicated without delay', async (definition) => {
  for (const [seed, creator] of MEMBERS.entries()) {
    await using cluster = new SimulatedCluster({ world: { seed } });
    const store = await cluster.run((await cluster.member(creator)).store('s', definition));
    await cluster.run(store.put('k', 'v'));
    await cluster.world.runFor(300);
    cluster.world.partition(MEMBERS.map((id) => [id]));
    for (const id of MEMBERS) {
      const local = await cluster.run((await cluster.member(id)).store('s'));
      expect(await cluster.run(local.get('k', { consistency: 'stale' })), id).toBeDefined();
    }
  }
});
