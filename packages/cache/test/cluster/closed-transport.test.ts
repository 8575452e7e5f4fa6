/** A program that closes its transport but not its cache must still exit. */
import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { ClusterCache, InvalidationBus } from '../../src/cluster.ts';
import { Cache } from '../../src/index.ts';

const clock = new ManualClock();

it('a deletion rejects immediately and leaves no timer', async () => {
  const transport = new MemoryNetwork({ clock }).join('a');
  const cache = new ClusterCache({ transport, clock, view: () => undefined, maxEntries: 10 });
  const asked = cache.delete('key');
  await transport.close();
  const refusal = {
    code: 'CACHE_NOT_INVALIDATED',
    message: "the key 'key' may still be served: the transport is closed",
  };
  await expect(cache.delete('key')).rejects.toMatchObject(refusal);
  const refused = expect(asked).rejects.toMatchObject(refusal);
  await clock.run(1_000);
  await refused;
  expect(clock.nextDeadline).toBe(Number.POSITIVE_INFINITY);
});

it('an invalidation bus stops its heartbeat', async () => {
  const transport = new MemoryNetwork({ clock }).join('a');
  const users = new Cache<string, number>({ maxEntries: 10, clock });
  new InvalidationBus({ cache: users, transport, clock }).delete('key');
  await transport.close();
  await clock.run(1_000);
  expect(clock.nextDeadline).toBe(Number.POSITIVE_INFINITY);
});
