import { expect, it } from 'vitest';
import { Network } from './network.ts';

it('a change that is dated in the future does not stop the retention of a feed, or shorten it', async () => {
  await using network = new Network(['a']);
  await network.started();
  const { world } = network;
  const definition = { topology: 'raft', changes: { retentionMs: 10_000 } } as const;
  const store = await network.run(network.at('a').store('s', definition, { encoding: 'json' }));
  const positionBeforeWrite = async (key: string): Promise<string> => {
    for await (const { type, position } of store.changes()) {
      if (type !== 'current') continue;
      await store.put(key, 1);
      return position!;
    }
    throw new Error('the feed has ended');
  };
  const keyAfter = async (after: string): Promise<unknown> => {
    for await (const change of store.changes({ after })) if ('key' in change) return change.key;
    return undefined;
  };

  world.node('a').clock.step(86_400_000);
  await network.run(store.put('misdated', 1));
  world.node('a').clock.step(-86_400_000);
  const old = await network.run(positionBeforeWrite('old'));
  await world.runFor(8_000);
  expect(await network.run(keyAfter(old))).toBe('old');
  const recent = await network.run(positionBeforeWrite('recent'));
  await world.runFor(5_000);
  await expect(network.run(keyAfter(old))).rejects.toMatchObject({
    code: 'CLUSTER_POSITION_EXPIRED',
  });
  expect(await network.run(keyAfter(recent))).toBe('recent');
});
