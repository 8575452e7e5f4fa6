/** The common suite on one server, and servers that are connected but not healthy. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { Redis } from 'ioredis';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Deployment, hasRedis, startStandalone } from './deployments.ts';
import { eventually, LIBRARIES, never, useCaches } from './fixture.ts';
import { KEYS, testTier } from './suite.ts';

const AWAY = { code: 'CACHE_TIER_AWAY' };

describe.skipIf(!hasRedis).each(LIBRARIES)('one server with %s', { timeout: 60_000 }, (library) => {
  let server: Deployment;
  const admin = (...command: (string | number)[]) => server.nodes[0]!.call(...command);
  const fixture = useCaches(library, () => server);
  const { open, names } = fixture;
  const heal = () => admin('CONFIG', 'SET', 'maxmemory', 0, 'min-replicas-to-write', 0);
  beforeAll(async () => {
    server = await startStandalone();
  });
  afterEach(heal);
  afterAll(() => server?.close());

  testTier(library, fixture);

  it('reports refused writes, and replays them as deletions', async () => {
    const cache = open();
    for (const key of ['a', 'b', 'c', 'kept']) await cache.set(key, 'old', { tags: [key] });
    await admin('CONFIG', 'SET', 'min-replicas-to-write', 1);
    await expect(cache.delete('a')).rejects.toMatchObject(AWAY);
    await expect(cache.set('b', 'new')).rejects.toMatchObject(AWAY);
    await expect(cache.deleteTag('c')).rejects.toMatchObject(AWAY);
    expect(cache.status().problem?.message).toContain('NOREPLICAS');
    for (const key of ['a', 'b', 'c']) expect(await cache.fetch(key, () => 'new')).toBe('new');
    await heal();
    await eventually(() => expect(cache.status().problem).toBeUndefined());
    const other = open();
    for (const key of ['a', 'b', 'c']) expect(await other.fetch(key, () => 'new')).toBe('new');
    expect(await other.fetch('kept', never)).toBe('old');
  });

  it('reports a full server, and still reads, deletes and clears', async () => {
    const [one, other] = [open({ maxStaleMs: 1_000 }), open()];
    for (const key of ['a', 'b']) await other.set(key, 'old');
    // A tier connects at its first call.
    await one.getShared('absent');
    await admin('CONFIG', 'SET', 'maxmemory-policy', 'noeviction', 'maxmemory', 1);
    await eventually(() => expect(one.status().problem?.message).toContain('OOM'));
    await expect(one.set('a', 'new')).rejects.toMatchObject(AWAY);
    await eventually(() => expect(other.get('a')).toBeUndefined());
    expect([await one.fetch('a', () => 'new'), await one.fetch('b', never)]).toEqual([
      'new',
      'old',
    ]);
    await one.clear();
    await eventually(() => expect(other.get('b')).toBeUndefined());
    await heal();
    await eventually(() => expect(one.status().problem).toBeUndefined());
  });

  it('drops the values that its own writes evict', async () => {
    const cache = open();
    for (const key of KEYS) await cache.set(key, 'old', { ttlMs: 100_000 });
    const used = Number(/used_memory:(\d+)/.exec(String(await admin('INFO', 'memory')))![1]);
    await admin('CONFIG', 'SET', 'maxmemory-policy', 'volatile-ttl', 'maxmemory', used + 500_000);
    for (let i = 0; (await names('*:key*')).length > 0; i += 1)
      await cache.fetch(`page${i}`, () => 'x'.repeat(100_000));
    await eventually(() => expect(KEYS.filter((key) => cache.get(key))).toEqual([]));
  });

  it('does not restore a generation that was cleared and then evicted', async () => {
    const cache = open();
    await cache.set('key', 'old');
    const name = (await names('generation'))[0]!;
    const signal = name.replace('generation', 'cleared');
    const clearThenEvict = `for _, key in ipairs(KEYS) do
      redis.call('SET', key, 'x'); redis.call('DEL', key) end`;
    await admin('EVAL', clearThenEvict, 2, name, signal);
    await eventually(async () => expect(await cache.fetch('key', () => 'new')).toBe('new'));
  });

  it('shares values between users with and without INFO, and detects a new server run', async () => {
    await admin('ACL', 'SETUSER', 'app', 'on', '>secret', '~p*', '&*', '+@all', '-@dangerous');
    const client = { username: 'app', password: 'secret' };
    await open({ client }).set('key', 'old');
    expect(await open({ client }).fetch('key', never)).toBe('old');
    // A restart empties the script cache.
    await admin('SCRIPT', 'FLUSH');
    const restricted = open({ client });
    expect(await restricted.fetch('key', () => 'new')).toBe('new');
    await open().set('key', 'newer');
    await eventually(async () => expect(await restricted.fetch('key', never)).toBe('newer'));
  });

  it('bounds staleness for a user that may not subscribe to invalidations', async () => {
    await admin('ACL', 'SETUSER', 'deaf', 'on', '>secret', '~*', 'resetchannels', '+@all');
    const cache = open({ client: { username: 'deaf', password: 'secret' }, maxStaleMs: 100 });
    const other = open();
    await other.set('key', 'old');
    expect([await cache.fetch('key', never), cache.status().problem]).toEqual(['old', undefined]);
    await other.set('key', 'new');
    await eventually(async () => expect(await cache.fetch('key', never)).toBe('new'));
  });

  it('shares values without invalidations if tracking is refused in unknown words', async () => {
    const proxy = createServer((near) => {
      const far = connect(server.seeds[0]!.port, '127.0.0.1');
      for (const socket of [near, far]) socket.setEncoding('latin1').on('error', () => {});
      near.on('close', () => far.destroy());
      near.on('data', (text: string) =>
        far.write(text.replace(/\bTRACKING\b/, 'DECLINED'), 'latin1'),
      );
      far.on('data', (text: string) =>
        near.write(text.replace(/-ERR .*DECLINED.*/, '-NOPE not on this plan'), 'latin1'),
      );
    }).listen(0, '127.0.0.1');
    await once(proxy, 'listening');
    onTestFinished(() => void proxy.close());
    const address = { host: '127.0.0.1', port: (proxy.address() as AddressInfo).port };
    const client = library === 'ioredis' ? address : { socket: address };
    const [cache, other] = [open({ client, maxStaleMs: 100 }), open()];
    await cache.set('key', 'old');
    expect([await other.fetch('key', never), cache.status().problem]).toEqual(['old', undefined]);
    await other.set('key', 'new');
    await eventually(async () => expect(await cache.fetch('key', never)).toBe('new'));
  });

  it('reports the permission that its user lacks', async () => {
    await admin('ACL', 'SETUSER', 'plain', 'on', '>secret', '~*', '&*', '+@all', '-eval');
    const cache = open({ client: { username: 'plain', password: 'secret' } });
    expect(await cache.fetch('key', () => 'loaded')).toBe('loaded');
    expect(cache.status().problem?.message).toMatch(/NOPERM.*eval/);
  });

  it('reports a demotion to replica before any write fails', async () => {
    const cache = open({ maxStaleMs: 200 });
    await cache.set('key', 'old');
    await admin('REPLICAOF', server.seeds[0]!.host, server.seeds[0]!.port);
    await eventually(() => expect(cache.status().problem?.message).toContain('READONLY'));
    await eventually(() => expect(cache.get('key')).toBeUndefined());
    await admin('REPLICAOF', 'NO', 'ONE');
    await eventually(() => expect(cache.status().problem).toBeUndefined());
  });

  it('serves no value from an earlier term of the same primary', async () => {
    await open().set('key', 'old');
    await admin('SET', (await names('run-of-generation'))[0]!, 'another-primary');
    expect(await open().fetch('key', () => 'new')).toBe('new');
  });

  if (library === 'ioredis')
    it('follows a SELECT back to database 0', async () => {
      const redis = new Redis({ ...server.seeds[0]!, db: 3 });
      onTestFinished(() => redis.disconnect());
      await redis.select(0);
      await open({ redis }).set('key', 'value');
      expect(await names('*:key')).toHaveLength(1);
    });

  it("uses the client's database", async () => {
    await open({ client: { db: 1, database: 1 } }).set('key', 'value');
    expect(await names('*')).toEqual([]);
  });
});
