/** A shard whose configurations are preceded by the downgrade guard. */
import { expect, it } from 'vitest';
import { withNullElements } from '../../src/alter/configuration.ts';
import { configureShards } from '../../src/alter/shard-work.ts';
import type { ShardServer } from '../../src/replica/server.ts';
import { startStore } from './start-store.ts';

it('a shard on full disks accepts a guarded configuration, but no put', async () => {
  await using test = await startStore({ indexes: { by: { fields: ['a', 'b'] } } }, { node: 'a' });
  const { stores, inner, store, run } = test;
  const leader = await run(stores.leaderOf('s', 0));
  const { directory } = stores.storeOn(leader, 's').router.network;
  const { node, machine } = directory.local(0) as ShardServer;
  Object.defineProperty(node, 'isOutOfSpace', { value: true });

  const config = { ...withNullElements(inner.router.config), epoch: 2 };
  await run(configureShards(inner, 1, config, inner.closed));
  expect(machine.state.config).toEqual(config);
  await expect(run(store.put('key', 1))).rejects.toThrow(/full/);
});
