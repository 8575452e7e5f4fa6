/** A tier uses the database that its client has at the first call. */
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type RedisClient, RedisTier, TieredCache } from '../../src/redis.ts';
import { eventually } from './fixture.ts';
import { hasRedis, RedisServer } from './redis-server.ts';

describe.skipIf(!hasRedis)("a tier's database", { timeout: 60_000 }, () => {
  let server: RedisServer;
  let admin: Redis;
  beforeAll(async () => {
    server = await RedisServer.start();
    admin = new Redis(server.port, '127.0.0.1');
  });
  afterAll(async () => {
    admin?.disconnect();
    await server?.close();
  });

  const clients = {
    ioredis() {
      const redis = new Redis(server.port, '127.0.0.1', { lazyConnect: true, db: 1 });
      onTestFinished(() => redis.disconnect());
      return redis.on('error', () => {});
    },
    'node-redis'() {
      const redis = createClient({ url: `redis://127.0.0.1:${server.port}/1` });
      onTestFinished(() => redis.destroy());
      return redis.on('error', () => {});
    },
  };

  function open(redis: RedisClient, timeoutMs = 20_000) {
    const problems: string[] = [];
    const onProblem = (problem: string) => void problems.push(problem);
    const tier = new RedisTier({ redis, prefix: 'users', timeoutMs, onProblem });
    const cache = new TieredCache<string>({ maxEntries: 9, tier });
    onTestFinished(() => cache.close());
    return { cache, problems };
  }

  const databasesInUse = async () => (await admin.info('keyspace')).match(/^db\d+/gm);

  it.each(['ioredis', 'node-redis'] as const)('follows select() of %s, and stays', async (name) => {
    await admin.flushall();
    const redis = clients[name]();
    const { cache, problems } = open(redis);
    await redis.connect();
    await redis.select(2);
    await cache.set('key', 'value');
    expect(await databasesInUse()).toEqual(['db2']);

    await redis.select(3);
    await admin.call('CLIENT', 'KILL', 'TYPE', 'pubsub');
    await eventually(() => expect(problems).not.toEqual([]));
    await eventually(() => cache.set('key', 'later'));
    expect(await databasesInUse()).toEqual(['db2']);
  });

  it('is not guessed while a node-redis client is blocked', async () => {
    await admin.flushall();
    const redis = clients['node-redis']();
    await redis.connect();
    await redis.select(2);
    const popped = redis.blPop('jobs', 0);
    const { cache, problems } = open(redis, 500);
    expect(await cache.fetch('key', () => 'loaded')).toBe('loaded');
    expect(problems).toEqual([expect.stringContaining('which database it uses')]);

    await admin.multi().select(2).lpush('jobs', 'job').exec();
    await popped;
    await eventually(() => cache.set('key', 'value'));
    expect(await databasesInUse()).toEqual(['db2']);
  });
});
