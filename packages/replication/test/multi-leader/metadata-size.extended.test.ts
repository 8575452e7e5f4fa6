import { Bookmark, connectKv, serveKv } from '@ds/kv';
import type { Transport } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import { expect, it } from 'vitest';
import type { MultiLeader } from '../../src/index.ts';
import { Leaders } from '../unit/leaders.ts';

const PUTS = 20;

it('3,000 restarts and 200 replaced disks enlarge no write, message or bookmark', async () => {
  const c = new Leaders({ conflicts: 'last-wins' });
  let wireBytes = 0;
  const join = c.network.join.bind(c.network);
  c.network.join = (...args) => counting(join(...args), (bytes) => (wireBytes += bytes));
  const bookmark = new Bookmark();

  /** The mean bytes of a put, in the writer's engine and between the leaders. */
  async function measure(kv: MultiLeader): Promise<{ engine: number; wire: number }> {
    const store = c.stores.get('a')!;
    const write = store.write;
    let engineBytes = 0;
    store.write = (batch, options) => {
      for (const each of batch)
        if (each.type === 'put') engineBytes += each.key.length + each.value.length;
      return write.call(store, batch, options);
    };
    await c.settle();
    wireBytes = 0;
    for (let i = 0; i < PUTS; i += 1) await kv.put('k', 'v').then(() => kv.sync());
    store.write = write;
    return { engine: engineBytes / PUTS, wire: wireBytes / PUTS };
  }

  let b = await c.start('b', '');
  let a = await c.start('a', 'b');
  const first = await measure(a);
  for (let restart = 1; restart <= 3000; restart += 1) {
    a = await c.start('a', restart % 15 === 0 ? 'b' : '');
    await a.put('k', 'v', { bookmark });
    if (restart % 15 !== 0) continue;
    c.stores.delete('b');
    b = await c.start('b', '');
    await b.put('k', 'w');
    await a.sync();
    await b.get('k', { bookmark });
  }
  const last = await measure(a);
  console.info('bytes of a put', { first, last, bookmark: `${bookmark}`.length });
  expect(last.engine).toBeLessThanOrEqual(2 * first.engine);
  expect(last.wire).toBeLessThanOrEqual(3 * first.wire);
  expect(`${bookmark}`.length).toBeLessThan(1000);
  expect(a.status().writers).toBeLessThanOrEqual(12);
  expect(a.status().archivedWriters).toBeGreaterThan(3100);

  // A remote client's bookmark shrinks too.
  const server = serveKv(b, { transport: c.network.join('server'), clock: c.clock });
  const client = await connectKv({
    transport: c.network.join('app'),
    servers: ['server'],
    clock: c.clock,
  });
  await client.get('k', { bookmark });
  await client.put('k', 'v', { bookmark });
  expect(bookmark.positions(bookmark.store!).size).toBe(1);
  await client.close();
  server.close();
  await c.close();
});

function counting<T extends Transport>(transport: T, count: (bytes: number) => void): T {
  const open = transport.channel.bind(transport);
  transport.channel = (name, decode) => {
    const channel = open(name, decode);
    const send = channel.send.bind(channel);
    channel.send = (to, message) => {
      count(measurePlain(message));
      return send(to, message);
    };
    return channel;
  };
  return transport;
}
