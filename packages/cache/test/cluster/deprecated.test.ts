import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { BroadcastDeletions, InvalidationBus } from '../../src/cluster.ts';
import { Cache } from '../../src/index.ts';

it('BroadcastDeletions and repeatMs still configure an invalidation bus', () => {
  const clock = new ManualClock();
  let heartbeats = 0;
  const channel = { onMessage() {}, isClosed: () => false, send: () => ++heartbeats, close() {} };
  const transport = { channel: () => channel, peers: () => ['b'], onPeer: () => () => {} } as never;
  const cache = new Cache<string, number>({ maxEntries: 1 });
  const bus: BroadcastDeletions<number> = new BroadcastDeletions({
    cache,
    transport,
    clock,
    repeatMs: 10,
  });
  clock.advance(10);
  bus.close();
  expect(bus).toBeInstanceOf(InvalidationBus);
  expect(heartbeats).toBe(2);
});
