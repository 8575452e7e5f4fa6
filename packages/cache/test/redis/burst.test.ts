/** A burst of commands or loads delays the heartbeat, which must cost no connection and no claim. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RedisTier, TieredCache } from '../../src/redis.ts';
import { never } from './fixture.ts';
import { hasRedis, RedisServer } from './redis-server.ts';

const KEYS = Array.from({ length: 500 }, (_, nth) => `key ${nth}`);
const VALUE = 'v'.repeat(1_000);
/** At this rate, the replies to all keys take over twice the default `timeoutMs`. */
const BYTES_PER_TICK = 2_000;
const TICK_MS = 10;

/** Starts a proxy that passes the server's replies on slowly but steadily, and returns its port. */
async function startNarrowLink(port: number): Promise<number> {
  const proxy = createServer((client) => {
    const server = connect(port, '127.0.0.1');
    let backlog = Buffer.alloc(0);
    client.pipe(server);
    server.on('data', (chunk: Buffer) => {
      backlog = Buffer.concat([backlog, chunk]);
    });
    const timer = setInterval(() => {
      client.write(backlog.subarray(0, BYTES_PER_TICK));
      backlog = backlog.subarray(BYTES_PER_TICK);
    }, TICK_MS);
    const end = (): void => {
      clearInterval(timer);
      client.destroy();
      server.destroy();
    };
    for (const socket of [client, server]) socket.on('close', end).on('error', end);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  return (proxy.address() as AddressInfo).port;
}

/** Blocks the event loop, as a loader that computes does. */
function block(forMs: number): string {
  return Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, forMs);
}

const CLIENTS = {
  ioredis: (port: number) => new Redis(port, '127.0.0.1', { lazyConnect: true }),
  'node-redis': (port: number) => createClient({ socket: { host: '127.0.0.1', port } }),
};

describe.skipIf(!hasRedis).each(Object.entries(CLIENTS))('with %s', (_, clientOf) => {
  it('a server that keeps answering is not declared away', async () => {
    const server = await RedisServer.start();
    onTestFinished(() => server.close());
    const problems: string[] = [];
    function open(port: number, timeoutMs?: number): TieredCache<string> {
      const redis = clientOf(port);
      const onProblem = (problem: string) => void problems.push(problem);
      const options = { redis, prefix: 'burst', maxStaleMs: 60_000, onProblem };
      const tier = new RedisTier({ ...options, ...(timeoutMs && { timeoutMs }) });
      const cache = new TieredCache<string>({ maxEntries: KEYS.length, tier });
      onTestFinished(() => cache.close());
      return cache;
    }

    const writer = open(server.port, 60_000);
    await Promise.all(KEYS.map((key) => writer.set(key, VALUE)));

    const reader = open(await startNarrowLink(server.port));
    const values = await Promise.all(KEYS.map((key) => reader.fetch(key, never)));
    expect(new Set(values)).toEqual(new Set([VALUE]));
    expect(problems).toEqual([]);
  }, 60_000);

  /** Opens a cache whose claims last for a second. */
  async function openWithShortClaims() {
    const server = await RedisServer.start();
    onTestFinished(() => server.close());
    const problems: string[] = [];
    const onProblem = (problem: string) => void problems.push(problem);
    const times = { claimMs: 1_000, maxStaleMs: 200, timeoutMs: 60_000 };
    const tier = new RedisTier({
      redis: clientOf(server.port),
      prefix: 'burst',
      onProblem,
      ...times,
    });
    const cache = new TieredCache<string>({ maxEntries: KEYS.length, tier });
    onTestFinished(() => cache.close());
    return { cache, problems };
  }

  it('the loaders of a burst let the claims be renewed', async () => {
    const { cache, problems } = await openWithShortClaims();
    const keys = KEYS.slice(0, 150);
    let hasTurned = false;
    const render = (): string => {
      setImmediate(() => (hasTurned = true));
      block(10);
      return `${hasTurned}`;
    };
    const values = await Promise.all(keys.map((key) => cache.fetch(key, render)));
    expect(values.at(-1)).toBe('true');
    // A stall of the machine may still cost claims, but never in silence.
    const stored = await Promise.all(keys.map((key) => cache.getShared(key)));
    if (problems.length === 0) expect(stored).toEqual(values);
  }, 60_000);

  it('a load that has outlasted its claim is reported, and one that was deleted is not', async () => {
    const { cache, problems } = await openWithShortClaims();
    await cache.fetch('deleted', () => cache.delete('deleted').then(() => VALUE));
    expect(problems).toEqual([]);
    await cache.fetch('slow', () => block(1_100));
    expect(await cache.getShared('slow')).toBeUndefined();
    expect(problems).toEqual([expect.stringContaining('too busy to renew their claims')]);
  }, 60_000);
});
