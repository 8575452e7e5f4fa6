/** Stores on real files and sockets. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { restoreStores } from '../../src/admin.ts';
import {
  connectCluster,
  forceNewCluster,
  type MemberHandle,
  type OpenClusterOptions,
  openCluster,
  restoreCluster,
} from '../../src/index.ts';
import { freeAddress } from '../free-address.ts';

vi.setConfig({ testTimeout: 120_000 });
const data = mkdtempSync(join(tmpdir(), 'ds-stores-'));
afterAll(() => rmSync(data, { recursive: true, force: true }));

const key = 'a secret of more than 32 characters';
const token = 'a token of more than 32 characters';
const TEXT = { encoding: 'text' } as const;

async function open(folder: string, more: Partial<OpenClusterOptions> = {}): Promise<MemberHandle> {
  const directory = join(data, folder);
  const cluster = await openCluster({
    name: 'shop',
    bootstrap: true,
    directory,
    onProblem: () => {},
    ...more,
  });
  onTestFinished(() => cluster.close());
  return cluster;
}

it('a client reaches the stores, and a member with the wrong key is told so', async () => {
  const members = { a: await freeAddress(), b: await freeAddress(), c: await freeAddress() };
  const start = (self: string, secret = key) => open(self, { self, members, key: secret, token });
  const [, , c] = await Promise.all([start('a'), start('b'), start('c')]);
  await using client = await connectCluster({ members, token, onProblem: () => {} });
  const store = await client.store('orders', { topology: 'raft', shards: 2 }, TEXT);
  await store.transaction(async (tx) => {
    for (const name of ['p', 'q', 'r']) await tx.put(name, name);
  });
  await c.close();
  const wrong = await start('c', `another ${key}`);
  await expect(wrong.store('orders')).rejects.toMatchObject({
    code: 'CLUSTER_NOT_CONNECTED',
    message: expect.stringContaining('the same key'),
  });
  await wrong.close();
  expect((await store.range()).entries.map(({ value }) => value)).toEqual(['p', 'q', 'r']);
});

it('a cluster without stores creates nothing for them, and a dropped store leaves nothing', async () => {
  const cluster = await open('plain');
  await cluster.put('k', 1);
  expect(readdirSync(join(data, 'plain'))).not.toContain('stores');
  await cluster.store('s', { topology: 'raft', engine: 'btree', shards: 2 });
  await cluster.stores.drop('s');
  await vi.waitFor(
    () => expect(readdirSync(join(data, 'plain/stores'))).toEqual(['catalog']),
    60_000,
  );
});

it('stores survive forceNewCluster, and return from cluster.backup() with restoreStores', async () => {
  const before = await open('forced');
  await (await before.store('s', { topology: 'chain' })).put('k', 'v');
  const file = join(data, 'backup');
  await writeFile(file, before.backup());
  await before.close();
  const force = (folder: string) =>
    forceNewCluster({ name: 'shop', directory: join(data, folder) });
  // Twice, so that the copy of the catalog is older than the cluster's predecessor.
  await force('forced');
  await force('forced');
  const forced = await open('forced');
  expect((await (await forced.store('s', undefined, TEXT)).get('k'))?.value).toBe('v');

  await restoreCluster({ file, name: 'shop', directory: join(data, 'restored') });
  const restored = await open('restored');
  expect(await restored.stores.list()).toEqual([]);
  await restoreStores(restored, { read: () => [readFileSync(file)] });
  expect((await (await restored.store('s', undefined, TEXT)).get('k'))?.value).toBe('v');

  await restoreCluster({ file, name: 'shop', directory: join(data, 'both') });
  await force('both');
  expect(await (await open('both')).stores.list()).toEqual([]);
});

it.each(['bootstrapped', 'forced'])(
  'a %s cluster rejects the stores of another installation',
  async (how) => {
    const staging = await open(`staging-${how}`);
    await staging.store('s', { topology: 'leaderless' });
    await staging.close();
    const first = await open(`production-${how}`);
    await first.put('k', 1);
    await first.close();
    if (how === 'forced')
      await forceNewCluster({ name: 'shop', directory: join(data, 'production-forced') });
    const stores = join(data, `production-${how}/stores`);
    cpSync(join(data, `staging-${how}/stores`), stores, { recursive: true });
    const listing = readdirSync(stores, { recursive: true });
    const mixed = await open(`production-${how}`);
    for (const name of ['s', 'new']) {
      await expect(mixed.store(name, { topology: 'leaderless' })).rejects.toMatchObject({
        code: 'CLUSTER_FOREIGN_DISK',
      });
    }
    expect(readdirSync(stores, { recursive: true })).toEqual(listing);
  },
);
