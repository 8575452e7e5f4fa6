/** After an upgrade, the planner completes the indexes by an alteration that no user has asked for. */
import { expect, it } from 'vitest';
import type { Alteration } from '../../src/stores/alteration.ts';
import type { StoreRecord } from '../../src/stores/catalog-records.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

function beginRepair(store: StoreRecord | undefined): StoreRecord {
  const { definition, shards } = store!;
  const unchanged = { former: definition, target: definition, formerShards: shards.length };
  const alteration: Alteration = {
    id: 'r',
    ...unchanged,
    repairs: true,
    phase: 'starting',
    keys: 0,
  };
  return { ...store!, alteration };
}

it('alter waits for the repair of the indexes', async () => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const a = await cluster.member('a');
  const indexes = { open: { fields: ['customer', 'items.shippedOn'] } };
  await cluster.run(a.store('orders', { topology: 'raft', indexes }));
  const { catalog, closed } = await storeHostOf(a);
  await cluster.run(catalog.updateStore('orders', beginRepair, closed));

  await cluster.run(a.stores.alter('orders', { indexes: { open: null } }));
  const [orders] = await cluster.run(a.stores.list());
  expect(orders!.definition.indexes).toBeUndefined();
});
