import { byteStore } from '@ds/internal';
import { openKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openChain, openMultiLeader, openSingleLeader } from '../../src/index.ts';

type Options = Parameters<typeof openChain>[0];
type Common = Pick<Options, 'cluster' | 'transport' | 'store' | 'name'>;

const OPENERS = {
  'single leader': (given: Common) =>
    openSingleLeader({ ...given, bootstrap: true, replicas: ['a'] }),
  'multi-leader': (given: Common) => openMultiLeader({ ...given, neighbors: [] }),
  chain: async (given: Common) =>
    openChain({ ...given, nodes: ['a'], authority: await openKv({ store: new MemoryStore() }) }),
};

function common(maxMessageBytes = 2 ** 20): Common {
  const transport = new MemoryNetwork({ maxMessageBytes }).join('a');
  onTestFinished(() => transport.close());
  return { cluster: 'shop', transport, store: new MemoryStore() };
}

describe.each(Object.entries(OPENERS))('opening: %s', (_, open) => {
  it('rejects small messages before it modifies the engine', async () => {
    const given = common(4096);
    await expect(open(given)).rejects.toThrow(RangeError);
    expect([...byteStore(given.store).range()]).toEqual([]);
  });

  it('releases the engine when the channel is taken', async () => {
    const [given, store] = [common(), new MemoryStore()];
    const first = await open(given);
    const taken = { code: 'TRANSPORT_CHANNEL_IN_USE' };
    await expect(open({ ...given, store })).rejects.toMatchObject(taken);
    await first.close();
    await (await open({ ...given, store })).close();
  });

  it('rejects an engine until the replica on it has closed', async () => {
    const given = common();
    const first = await open(given);
    await expect(open({ ...given, name: 'other' })).rejects.toMatchObject({ code: 'KV_REJECTED' });
    await first.close();
    await (await open(given)).close();
  });
});
