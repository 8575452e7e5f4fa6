import { readFileSync } from 'node:fs';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { Cluster } from './cluster.ts';

async function golden(): Promise<MemoryStore> {
  const text = readFileSync(new URL('../golden/leaderless-v1.json', import.meta.url), 'utf8');
  const store = new MemoryStore();
  for (const [key, value] of Object.entries<string>(JSON.parse(text))) {
    await store.write([
      { type: 'put', key: Buffer.from(key, 'hex'), value: Buffer.from(value, 'hex') },
    ]);
  }
  return store;
}

it('opens a replica of format 1', () =>
  new Cluster('abc').run('', async (c) => {
    c.stores.set('a', await golden());
    await c.start('a');
    expect(c.node('a').status()).toMatchObject({ keys: 2, tombstones: 1, hints: 1, epoch: 1 });
    const read = (key: string) => c.text('a').get(key, { consistency: 'stale' });
    expect((await read('siblings'))?.siblings).toEqual(['x', 'y']);
    expect((await read('hinted'))?.value).toBe('v');
    expect(await read('deleted')).toBeUndefined();
  }));

it('reports damaged metadata as corruption', () =>
  new Cluster('abc').run('', async (c) => {
    const store = await golden();
    const [metadata] = store.range({ limit: 1 });
    await store.write([
      { type: 'put', key: metadata!.key, value: metadata!.value.subarray(0, 40) },
    ]);
    c.stores.set('a', store);
    await expect(c.start('a')).rejects.toMatchObject({ code: 'KV_CORRUPT' });
  }));
