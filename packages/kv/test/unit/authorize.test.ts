import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { connectKv, openKv, serveKv } from '../../src/index.ts';

it('a call waits for an asynchronous authorize, and has no effect if that rejects', async () => {
  const network = new MemoryNetwork();
  await using kv = await openKv({ store: new MemoryStore() });
  let isAllowed = false;
  const server = serveKv(kv, {
    transport: network.join('server'),
    async authorize() {
      if (!isAllowed) throw new Error('forbidden');
    },
  });
  await using remote = await connectKv({ transport: network.join('client'), servers: ['server'] });
  await expect(remote.put('key', 'value')).rejects.toMatchObject({ code: 'KV_REJECTED' });
  isAllowed = true;
  expect(await remote.get('key')).toBeUndefined();
  await server.close();
});
