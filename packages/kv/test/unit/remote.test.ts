import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { sleep, systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { Requests, type Transport } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  Bookmark,
  type Change,
  connectKv,
  expectGuarantees,
  type Kv,
  KvError,
  openKv,
  scan,
  serveKv,
} from '../../src/index.ts';
import { createRemoteKv } from '../../src/internal.ts';

const text = (bytes: Uint8Array | undefined) => bytes && new TextDecoder().decode(bytes);
const turn = () => new Promise((resolve) => setImmediate(resolve));

/** Servers a and b of one store, and a client. `change` replaces methods of the store on a. */
async function setUp(change: (store: Kv) => Partial<Kv> = () => ({}), maxMessageBytes = 2 ** 20) {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock, maxMessageBytes });
  const store = await openKv({ store: new MemoryStore() });
  const [a, b] = [network.join('a'), network.join('b')];
  const servers = {
    a: serveKv({ ...store, ...change(store) }, { transport: a, clock }),
    b: serveKv(store, { transport: b, clock }),
  };
  /** Advances the clock until `promise` settles. */
  const run = async <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false;
    const settle = () => (isSettled = true);
    promise.then(settle, settle);
    while (!isSettled) {
      await clock.advance(10);
      await turn();
    }
    return promise;
  };
  const sent: unknown[] = [];
  const { transport, resend } = recording(network.join('client'), sent);
  const kv = await run(connectKv({ transport, servers: ['a', 'b'], clock, timeoutMs: 3_000 }));
  return { clock, network, store, servers, a, b, kv, run, sent, resend };
}

/** Records outgoing frames, and can send one to server a again. */
function recording(inner: Transport, sent: unknown[]) {
  const resends = new Map<unknown, () => unknown>();
  const transport: Transport = {
    self: inner.self,
    maxMessageBytes: inner.maxMessageBytes,
    peers: () => inner.peers(),
    onPeer: (listener) => inner.onPeer(listener),
    status: () => inner.status(),
    close: () => inner.close(),
    channel(name, decode) {
      const channel = inner.channel(name, decode);
      const send = channel.send.bind(channel);
      channel.send = (to, frame) => {
        sent.push(frame);
        resends.set(frame, () => send('a', frame));
        return send(to, frame);
      };
      return channel;
    },
  };
  return { transport, resend: (frame: unknown) => resends.get(frame)!() };
}

describe('failover', () => {
  it('a write moves to the next server when the first is disconnected', async () => {
    const { a, kv, run, store, clock } = await setUp();
    await a.close();
    await run(sleep(clock, 10));
    const events: unknown[] = [];
    const record = (event: unknown) => void events.push(event);
    subscribe('ds:kv:failover', record);
    const version = await run(kv.put('k', 'v'));
    unsubscribe('ds:kv:failover', record);
    expect(events).toEqual([{ client: 'client', from: 'a', to: 'b' }]);
    expect(await store.get('k')).toMatchObject({ version });
    expect(kv.status()).toEqual({ server: 'b', failovers: 1, pending: 0 });
  });

  it('a write that a store rejects as unavailable is retried elsewhere', async () => {
    const batch = () => Promise.reject(new KvError('KV_UNAVAILABLE', 'no quorum'));
    const { kv, run, store } = await setUp(() => ({ batch }));
    await run(kv.put('k', 'v'));
    expect(text((await store.get('k'))?.value)).toBe('v');
  });

  it.each([
    ['gets no response', () => new Promise<string>(() => {})],
    ['fails without a code', () => Promise.reject(new Error('broken'))],
  ])('a write that %s is uncertain, and is not repeated', async (_, batch) => {
    const { kv, run, store } = await setUp(() => ({ batch }));
    await expect(run(kv.put('k', 'v'))).rejects.toMatchObject({ code: 'KV_UNCERTAIN' });
    expect(await store.get('k')).toBeUndefined();
    await run(kv.put('k', 'next'));
  });

  it('a write whose bookmark overflows is not reported as having no effect', async () => {
    const { kv, run } = await setUp((store) => ({
      async batch(writes, options) {
        options?.bookmark?.advance('store', 'x'.repeat(4_096), { epoch: 0, position: 1 });
        return store.batch(writes);
      },
    }));
    const writing = kv.put('k', 'v', { bookmark: new Bookmark() });
    await expect(run(writing)).rejects.toMatchObject({ code: 'KV_UNCERTAIN' });
  });

  it('an aborted write is uncertain, and an aborted read rejects with the reason', async () => {
    const never = () => new Promise<never>(() => {});
    const { kv } = await setUp(() => ({ batch: never, get: never }));
    const stop = new AbortController();
    const { signal } = stop;
    const [read, write] = [kv.get('k', { signal }), kv.put('k', 'v', { signal })];
    stop.abort('enough');
    await expect(read).rejects.toBe('enough');
    await expect(write).rejects.toMatchObject({ code: 'KV_UNCERTAIN', cause: 'enough' });
  });

  it('a read without a response is repeated on the next server', async () => {
    const { kv, run, store } = await setUp(() => ({ get: () => new Promise(() => {}) }));
    await store.put('k', 'v');
    expect(text((await run(kv.get('k')))?.value)).toBe('v');
  });

  it('a write that reaches no server is unavailable, not uncertain', async () => {
    const { a, servers, kv, run, clock } = await setUp();
    await a.close();
    servers.b.close();
    await run(sleep(clock, 10));
    await expect(run(kv.put('k', 'v'))).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
  });

  it.each([
    { restarts: false, isTraced: false },
    { restarts: true, isTraced: false },
    { restarts: false, isTraced: true },
    { restarts: true, isTraced: true },
  ])('a duplicated write is not applied: %o', async ({ restarts, isTraced }) => {
    const observe = () => {};
    if (isTraced) subscribe('ds:transport:request', observe);
    onTestFinished(() => void unsubscribe('ds:transport:request', observe));
    const { a, servers, kv, run, store, sent, resend, clock } = await setUp();
    await run(kv.put('k', 'old'));
    const frame = sent.at(-1) as unknown[];
    expect(frame[0]).toBe(isTraced ? 0 : 'calls');
    await store.put('k', 'new');
    if (restarts) {
      servers.a.close();
      serveKv(store, { transport: a, clock });
    }
    expect(resend(frame)).toBe('queued');
    await run(sleep(clock, 50));
    expect(text((await store.get('k'))?.value)).toBe('new');
  });

  it('calls follow a change of the first server', async () => {
    const { network, run, clock } = await setUp();
    let servers = ['a', 'b'];
    const kv = await run(
      connectKv({ transport: network.join('c'), servers: () => servers, clock }),
    );
    servers = ['b', 'a'];
    await run(kv.put('k', 'v'));
    expect(kv.status().server).toBe('b');
  });

  it('a read succeeds after its server has restarted on the same connection', async () => {
    const { a, servers, kv, run, store, clock } = await setUp();
    await run(kv.put('k', 'v'));
    for (const server of Object.values(servers)) server.close();
    serveKv(store, { transport: a, clock });
    expect(text((await run(kv.get('k')))?.value)).toBe('v');
  });

  it('a server with weaker guarantees is rejected', async () => {
    const { network, store, run, clock } = await setUp((store) => ({
      guarantees: { ...store.guarantees, reads: ['stale'] },
    }));
    const { guarantees } = store;
    const kv = createRemoteKv({ transport: network.join('c'), servers: ['a'], guarantees, clock });
    await expect(run(kv.get('k'))).rejects.toMatchObject({ code: 'KV_REJECTED' });
  });
});

describe('a draining server', () => {
  it('answers the write in progress, and sends the next one to another server', async () => {
    let delay!: Promise<void>;
    const { servers, kv, run, clock } = await setUp((store) => ({
      batch: (writes, options) => delay.then(() => store.batch(writes, options)),
    }));
    delay = sleep(clock, 1_000);
    const put = (key: string) => kv.put(key, 'v', { if: 'absent' });
    const writing = put('first').then(() => put('second'));
    await run(sleep(clock, 50));
    expect(servers.a.status().calls).toBe(1);
    await run(Promise.all([servers.a.drain(), writing]));
    expect(kv.status().server).toBe('b');
    expect(servers.a.status().clients).toBe(0);
  });

  it('moves a watch instead of waiting for it', async () => {
    const { servers, kv, run, clock } = await setUp();
    const watching = (async () => {
      for await (const { type } of kv.watch('k')) if (type === 'put') return;
    })();
    await run(sleep(clock, 100));
    const startMs = clock.monotonic();
    await run(servers.a.drain());
    expect(clock.monotonic() - startMs).toBeLessThan(500);
    await run(Promise.all([kv.put('k', 'v'), watching]));
  });

  it.each(['timeout', 'abort', 'close'])('abandons a hung write on %s', async (end) => {
    const { servers, kv, run, clock } = await setUp(() => ({ batch: () => new Promise(() => {}) }));
    const writing = kv.put('k', 'v').catch((error: KvError) => error.code);
    await run(sleep(clock, 50));
    const abort = new AbortController();
    const draining = servers.a.drain({ timeoutMs: 500, signal: abort.signal }).catch(String);
    if (end === 'timeout') await run(sleep(clock, 500));
    else if (end === 'abort') abort.abort('cancelled');
    else servers.a.close();
    expect(await draining).toBe(end === 'abort' ? 'cancelled' : undefined);
    expect(servers.a.status().clients).toBe(0);
    expect(await run(writing)).toBe('KV_UNCERTAIN');
  });
});

it('a second client or server of one name is rejected with the remedy', async () => {
  const { a, store, clock } = await setUp();
  expect(() => serveKv(store, { transport: a, clock })).toThrow('its own name option');
  await expect(connectKv({ transport: a, servers: ['b'], clock })).rejects.toMatchObject({
    code: 'TRANSPORT_CHANNEL_IN_USE',
    message: expect.stringContaining('its own name option'),
  });
});

describe('messages', () => {
  it('the calls of a tick share a frame, and a slow one holds up no other', async () => {
    const { kv, run, sent } = await setUp(() => ({ get: () => new Promise(() => {}) }));
    const before = sent.length;
    const slow = kv.get('slow');
    await run(Promise.all(Array.from({ length: 50 }, (_, i) => kv.put(`k${i}`, 'v'))));
    expect(sent).toHaveLength(before + 1);
    expect(kv.status()).toEqual({ server: 'a', failovers: 0, pending: 1 });
    expect(await run(slow)).toBeUndefined();
  });

  it.each(['client', 'server'])('frames fit a %s with the lower message limit', async (lower) => {
    const network = new MemoryNetwork();
    const sent: unknown[] = [];
    const join = (id: string): Transport =>
      id === lower
        ? { ...recording(network.join(id), []).transport, maxMessageBytes: 16_384 }
        : recording(network.join(id), sent).transport;
    await using store = await openKv({ store: new MemoryStore() });
    using _ = serveKv(store, { transport: join('server') });
    await using kv = await connectKv({ transport: join('client'), servers: ['server'] });
    const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);
    await Promise.all(keys.map((key) => kv.put(key, new Uint8Array(1_000))));
    await Promise.all(keys.map((key) => kv.get(key)));
    expect(Math.max(...sent.map((frame) => measurePlain(frame)))).toBeLessThanOrEqual(16_384);
  });

  it('concurrent reads succeed although their results exceed what a server holds', async () => {
    const { kv, run, store } = await setUp();
    await store.put('k', new Uint8Array(900_000));
    const entries = await run(Promise.all(Array.from({ length: 45 }, () => kv.get('k'))));
    expect(entries.map((entry) => entry?.value.length)).toEqual(Array(45).fill(900_000));
  });

  it('pages and batch limits fit the transport', async () => {
    const { kv, run, store } = await setUp(undefined, 16_384);
    const { maxBatchBytes } = kv.guarantees;
    for (const key of 'abc') await run(kv.put(key, new Uint8Array(maxBatchBytes - 1)));
    expect(await run(kv.range())).toMatchObject({ entries: { length: 1 }, more: true });
    const keys = async () => {
      const found = [];
      for await (const { key } of scan(kv)) found.push(text(key));
      return found;
    };
    expect(await run(keys())).toEqual(['a', 'b', 'c']);
    await store.put('large', new Uint8Array(20_000));
    expect((await run(kv.get('large')))?.value).toHaveLength(20_000);
    expect(await run(keys())).toEqual(['a', 'b', 'c', 'large']);
    const watch = kv.watch('large')[Symbol.asyncIterator]();
    expect((await run(watch.next())).value).toMatchObject({ value: { length: 20_000 } });
    await run(watch.return!());
    const condition = { if: { version: 'x'.repeat(20_000) } };
    await expect(run(kv.put('a', '', condition))).rejects.toMatchObject({ code: 'KV_TOO_LARGE' });
  });

  it('other protocol versions and malformed requests are rejected', async () => {
    const { network, clock, run, store } = await setUp();
    const same = (plain: unknown) => plain;
    const codecs = { decodeRequest: same, decodeResponse: same };
    const raw = new Requests({ transport: network.join('raw'), clock, name: 'kv', ...codecs });
    const ask = (body: unknown) => run(raw.request('a', body, { timeoutMs: 500, wait: true }));
    expect(await ask([0, 2, 'x', 'more'])).toEqual([
      false,
      expect.arrayContaining(['KV_REJECTED']),
    ]);
    const put = ['put', Uint8Array.of(1), null, null, null];
    for (const body of [null, [], [9], ['length'], [3, 'quorum', [], null, 's', 0, [put]]]) {
      await expect(ask(body)).rejects.toMatchObject({ remoteCode: 'REQUEST_MALFORMED' });
    }
    expect((await store.range()).entries).toEqual([]);
  });
});

describe('watch', () => {
  const label = (change: Change) => ('key' in change ? text(change.key) : change.type);

  it('continues on another server with a reset, and frees its cursor', async () => {
    const { a, kv, run, store, servers, clock } = await setUp();
    await store.put('x', '1');
    const changes = kv.watch('')[Symbol.asyncIterator]();
    const next = async () => label((await run(changes.next())).value);
    expect([await next(), await next()]).toEqual(['x', 'current']);
    await a.close();
    await store.batch([
      { type: 'delete', key: 'x' },
      { type: 'put', key: 'y', value: '2' },
    ]);
    expect([await next(), await next(), await next()]).toEqual(['reset', 'y', 'current']);
    expect(servers.b.status().watches).toBe(1);
    await changes.return?.();
    await run(sleep(clock, 50));
    expect(servers.b.status().watches).toBe(0);
  });

  it('resets when a duplicate of the first poll has replaced its cursor', async () => {
    const { kv, run, store, clock, servers, sent, resend } = await setUp();
    await store.put('k', 'v');
    const before = sent.length;
    const changes = kv.watch('')[Symbol.asyncIterator]();
    expect((await run(changes.next())).value).toMatchObject({ type: 'put' });
    const firstPoll = sent[before];
    expect(sent).toHaveLength(before + 1);
    await clock.advance(31_000);
    expect(servers.a.status().watches).toBe(0);
    await store.delete('k');
    resend(firstPoll);
    await run(sleep(clock, 10));
    expect(servers.a.status().watches).toBe(1);
    await store.put('later', 'v');
    let change = (await run(changes.next())).value;
    if (change.type === 'current') change = (await run(changes.next())).value;
    expect(change).toEqual({ type: 'reset' });
    await kv.close();
  });

  it('leaves a server whose store is cut off from its peers', async () => {
    const get = () => Promise.reject(new KvError('KV_UNAVAILABLE', 'no quorum'));
    const { kv, run } = await setUp(() => ({ get }));
    const changes = kv.watch('')[Symbol.asyncIterator]();
    await run(changes.next());
    expect((await run(changes.next())).value).toEqual({ type: 'reset' });
    expect(kv.status().server).toBe('b');
  });

  it('reads at most two pages ahead of a slow consumer', async () => {
    let produced = 0;
    async function* watch(): AsyncGenerator<Change> {
      for (; produced < 10_000; produced += 1) {
        yield { type: 'put', key: Uint8Array.of(1), value: new Uint8Array(1_024), version: 'v' };
      }
    }
    const { kv, run, clock } = await setUp(() => ({ watch }));
    await run(kv.watch('')[Symbol.asyncIterator]().next());
    await run(sleep(clock, 200));
    expect(produced).toBeLessThanOrEqual(128);
  });
});

describe('health', () => {
  it("reports the served store's space and lossy failover", async () => {
    const network = new MemoryNetwork({ clock: systemClock });
    const store = await openKv({ store: new MemoryStore({ maxBytes: 5000 }) });
    const guarantees = { ...store.guarantees, lossyFailover: true };
    using _server = serveKv({ ...store, guarantees }, { transport: network.join('a') });
    await using kv = await connectKv({ transport: network.join('client'), servers: ['a'] });
    await kv.put('key', new Uint8Array(1000));
    const { usedBytes = 0, freeBytes = 0, lossyFailover } = await kv.health!();
    expect(usedBytes).toBeGreaterThan(1000);
    expect(usedBytes + freeBytes).toBe(5000);
    expect([lossyFailover, kv.guarantees.lossyFailover]).toEqual([true, true]);
    expect(() => expectGuarantees(kv, { lossyFailover: false })).toThrow(/lossyFailover/);
  });
});

it('a reused fence travels packed, and is checked on every call', async () => {
  const { kv, store, run, sent } = await setUp();
  const key = Uint8Array.of(1, 2, 3);
  const version = await store.put(key, 'first');
  const fence = Object.freeze([{ key, version }]);
  await run(kv.put('a', 'one', { fence }));
  expect(text((await run(kv.get('a', { fence })))?.value)).toBe('one');
  expect(JSON.stringify(sent.at(-1))).toContain(`AQID ${version}`);
  await store.put(key, 'second');
  await expect(run(kv.get('a', { fence }))).rejects.toMatchObject({ code: 'KV_FENCED', key });
  await expect(run(kv.put('a', 'two', { fence }))).rejects.toMatchObject({ code: 'KV_FENCED' });
});
