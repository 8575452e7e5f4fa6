import { type Kv, openKv } from '@ds/kv';
import { kvConformance } from '@ds/kv/conformance';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { openSharded } from '../../src/index.ts';

const node = (): Promise<Kv> => openKv({ store: new MemoryStore() });

/** Each call first yields to the event loop, so that the mover's steps interleave with the test's. */
function remote(kv: Kv): Kv {
  const later =
    <A extends unknown[], R>(call: (...args: A) => Promise<R>) =>
    async (...args: A): Promise<R> => {
      await new Promise(setImmediate);
      return call(...args);
    };
  const { get, range, put, batch } = kv;
  return { ...kv, get: later(get), range: later(range), put: later(put), batch: later(batch) };
}

async function cluster() {
  const stores = [await node(), await node(), await node(), await node()] as const;
  const [map, a, b, c] = stores.map(remote) as [Kv, Kv, Kv, Kv];
  const partitionKey = (key: Uint8Array) => key.subarray(0, 1);
  const router = () =>
    openSharded({ name: 'test', map, shards: { a, b, c }, splitAt: ['m', 'x'], partitionKey });
  return { stores, routers: [await router(), await router(), await router()] as const };
}

kvConformance({ describe, it }, 'openSharded while its keys move', {
  guarantees: (await cluster()).routers[0].guarantees,
  shards: ['a', 'n'],
  async open() {
    const { stores, routers } = await cluster();
    const [kv, other, mover] = routers;
    let moves = 0;
    let isOpen = true;
    const moving = (async () => {
      for (; isOpen; moves += 1) await mover.move({ lt: 'm' }, moves % 2 === 0 ? 'c' : 'a');
    })();
    return {
      kv,
      others: [other],
      async settle() {},
      async close() {
        isOpen = false;
        await moving;
        expect(moves).toBeGreaterThan(0);
        for (const each of [...routers, ...stores]) await each.close();
      },
    };
  },
});
