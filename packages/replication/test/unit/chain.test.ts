import { readFileSync } from 'node:fs';
import { byteStore } from '@ds/internal';
import { openKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { decodeView, encodeView } from '../../src/chain/view.ts';
import { type ChainOptions, openChain } from '../../src/index.ts';

async function options(): Promise<ChainOptions> {
  const authority = await openKv({ store: new MemoryStore() });
  const transport = new MemoryNetwork().join('a');
  return { cluster: 'shop', transport, store: new MemoryStore(), authority, nodes: ['a'] };
}

it('reads and writes a view of format 1', () => {
  const golden = readFileSync(new URL('../golden/chain-view-v1.json', import.meta.url));
  expect(JSON.parse(encodeView(decodeView(golden, 'shop')))).toEqual(JSON.parse(`${golden}`));
});

it.each([
  ['no nodes', { nodes: [] }],
  ['a node listed twice', { nodes: ['a', 'a'] }],
  ['minNodes above the nodes', { minNodes: 2 }],
])('rejects a chain with %s', async (_, overrides) => {
  await expect(openChain({ ...(await options()), ...overrides })).rejects.toThrow(RangeError);
});

it('rejects an authority without linearizable reads', async () => {
  const given = await options();
  const guarantees = { ...given.authority.guarantees, reads: ['stale'] };
  const authority = Object.create(given.authority, { guarantees: { value: guarantees } });
  await expect(openChain({ ...given, authority })).rejects.toMatchObject({
    code: 'KV_UNSUPPORTED',
  });
});

it('leaves the engine of another cluster unchanged', async () => {
  const given = await options();
  const chain = await openChain(given);
  await chain.put('k', 'v');
  await chain.close();
  const before = [...byteStore(given.store).range()];
  const reopened = openChain({ ...given, cluster: 'other' });
  await expect(reopened).rejects.toMatchObject({ code: 'KV_REJECTED' });
  expect([...byteStore(given.store).range()]).toEqual(before);
});
