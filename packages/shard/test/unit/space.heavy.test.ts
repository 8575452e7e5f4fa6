import { sleep } from '@ds/clock';
import { openKv } from '@ds/kv';
import { World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openSharded } from '../../src/index.ts';
import { keysOf, machine, problemsOf, shop } from './machines.ts';
import { layoutOf } from './move-cluster.ts';

const VALUE = new Uint8Array(1000);

it('a shard that is full to the last byte reports it, and is drained with the map in it', async () => {
  const [a, b] = [await machine(50_000), await machine()];
  const { kv } = await shop('m', { map: a.kv, shards: { a: a.kv, b: b.kv } });
  let records = 0;
  for (const size of [1000, 0]) {
    const put = () => kv.put(`item/${records}`, new Uint8Array(size)).then(Boolean, () => false);
    while (await put()) records += 1;
  }
  await kv.health!();
  expect(problemsOf(kv)).toEqual(['disk-full a']);
  expect(kv.status().shards[0]).toMatchObject({ health: 'full', usedBytes: expect.any(Number) });
  await kv.move({ lt: 'item/2' }, 'b');
  await kv.moveMap('b');
  await kv.drainShard('a');
  expect(await keysOf(kv)).toHaveLength(records + 5);
});

it('a drain gives no shard more than it has room for, and fails early if none has', async () => {
  const [a, b, c] = [await machine(), await machine(30_000), await machine(200_000)];
  const { kv } = await shop('m', { shards: { a: a.kv, b: b.kv, c: c.kv } });
  for (let i = 100; i < 400; i += 1) await kv.put(`item/${i}`, VALUE);
  await expect(kv.drainShard('a')).rejects.toThrow(/more than the other shards have room for/);
  expect(await layoutOf(kv)).toBe(':a m:b');
  for (let i = 220; i < 400; i += 1) await kv.delete(`item/${i}`);
  await kv.drainShard('a');
  expect(await keysOf(kv)).toHaveLength(125);
});

it('the balancer empties a shard that is low on space, and does not fill it again', async () => {
  const [a, b] = [await machine(100_000), await machine(2_000_000)];
  const { kv } = await shop('m', { shards: { a: a.kv, b: b.kv }, pieceBytes: 4000 });
  for (let i = 100; i < 190; i += 1) await kv.put(`item/${i}`, VALUE);
  for (let i = 100; i < 600; i += 1) await kv.put(`order/${i}`, VALUE);
  const { steps } = await kv.balance({ minBytes: 0 });
  expect(steps[0]).toMatchObject({ shard: 'a', to: 'b', reason: expect.stringMatching(/free/) });
  expect((await a.kv.health!()).freeBytes).toBeGreaterThan(20_000);
});

it('writers that outrun the balancer are slowed, and none fails while there is room', async () => {
  const world = new World({ seed: 1 });
  let outcome: { throttled: number } | undefined;
  world.addNode('router', async ({ clock, random }) => {
    const store = (maxBytes: number) =>
      openKv({ store: new MemoryStore({ maxBytes }), clock, random });
    const shards = { a: await store(200_000), b: await store(200_000), c: await store(200_000) };
    const kv = await openSharded({
      name: 'shop',
      map: await store(2 ** 20),
      shards,
      clock,
      random,
      maxMoveBytesPerSecond: 1000,
      pieceBytes: 5000,
    });
    kv.startBalancer({ minBytes: 10_000, sizeMaxAgeMs: 1000 });
    for (let i = 1000; i < 1400; i += 1) {
      await kv.put(`table/${i}`, VALUE);
      await sleep(clock, 100);
    }
    outcome = kv.status();
    await kv.close();
  });
  await world.reaches(() => outcome !== undefined, { withinMs: 3_600_000 });
  await world.close();
  expect(outcome?.throttled).toBeGreaterThan(0);
});
