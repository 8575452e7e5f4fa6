/** Caches and limiters of the previous release beside ours, as in a rolling upgrade and its rollback. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { HashRing } from '@ds/hashring';
import { MemoryNetwork } from '@ds/transport/memory';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore the cache's tests know how to start a server
import { hasRedis, RedisServer } from '../../../../packages/cache/test/redis/redis-server.ts';
import { PREVIOUS_RELEASE as RELEASE } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './caches-and-limiters.ts';

const KEYS = Array.from({ length: 20 }, (_, nth) => `key ${nth}`);
const POLICY = { limit: 5, per: 'day', timeoutMs: 60_000, whenUnavailable: 'deny' } as const;
const PATIENT = { timeout: 60_000 };

interface SomeLimiter {
  decide(key: string): { allowed: boolean } | Promise<{ allowed: boolean }>;
}

interface SomeCache {
  fetch(key: string, load: () => number): Promise<number>;
  delete(key: string): Promise<unknown>;
}

/** Asks each limiter in turn, until all keys are far over their limit. */
async function expectOneLimit(limiters: readonly SomeLimiter[]): Promise<void> {
  const countAllowed = async (key: string): Promise<number> => {
    let allowed = 0;
    for (let nth = 0; nth < 4 * POLICY.limit; nth += 1) {
      if ((await limiters[nth % 2]!.decide(key)).allowed) allowed += 1;
    }
    return allowed;
  };
  expect(await Promise.all(KEYS.map(countAllowed))).toEqual(KEYS.map(() => POLICY.limit));
}

/** Each cache must serve what the other has loaded, until the other deletes it. */
async function expectOneCache(first: SomeCache, second: SomeCache): Promise<void> {
  const check = async (key: string, writer: SomeCache, reader: SomeCache): Promise<void> => {
    expect(await writer.fetch(key, () => 1)).toBe(1);
    expect(await reader.fetch(key, () => 2)).toBe(1);
    await writer.delete(key);
    await expect.poll(() => reader.fetch(key, () => 3), PATIENT).toBe(3);
  };
  await Promise.all(KEYS.map((key) => check(key, first, second)));
  await Promise.all(KEYS.map((key) => check(`other ${key}`, second, first)));
}

describe.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(
  `beside ${RELEASE}`,
  PATIENT,
  () => {
    let previous: typeof current;
    beforeAll(async () => {
      const work = mkdtempSync(join(tmpdir(), 'ds-caches-and-limiters-'));
      const library = join(work, 'previous.mjs');
      extractRelease(RELEASE, join(work, RELEASE));
      await bundle(
        join(import.meta.dirname, 'caches-and-limiters.ts'),
        join(work, RELEASE),
        library,
      );
      previous = await import(pathToFileURL(library).href);
      return () => rmSync(work, { recursive: true, force: true });
    }, PATIENT.timeout);

    it('nodes of both releases own keys of one limit and one cache', async () => {
      const network = new MemoryNetwork();
      const view = new HashRing({ epoch: 1, nodes: ['previous', 'current'] });
      expect(new Set(KEYS.map((key) => view.ownerOf(key).node)).size).toBe(2);
      const nodes = Object.entries({ previous, current }).map(([name, release]) => {
        const ports = { transport: network.join(name), view };
        const limiter = new release.DistributedLimiter({ ...POLICY, ...ports, name: 'default' });
        const cache = new release.ClusterCache<number>({ maxEntries: 100, ...ports });
        onTestFinished(async () => void (await Promise.all([limiter.close(), cache.close()])));
        return { limiter, cache };
      });

      await expectOneLimit(nodes.map(({ limiter }) => limiter));
      // A deletion resolves only once the new owners serve their keys.
      await Promise.all(KEYS.map((key) => nodes[0]!.cache.delete(key)));
      await expectOneCache(nodes[0]!.cache, nodes[1]!.cache);
    });

    it.skipIf(!hasRedis)('both releases share a limit and a cache in Redis', async () => {
      const server = await RedisServer.start();
      onTestFinished(() => server.close());
      const client = server.client();
      const releases = [previous, current];

      await expectOneLimit(
        releases.map((release) => new release.RedisLimiter({ ...POLICY, client, name: 'api' })),
      );

      const times = { timeoutMs: PATIENT.timeout, maxStaleMs: PATIENT.timeout };
      const [before, after] = releases.map((release) => {
        const tier = new release.RedisTier({ redis: client, prefix: 'users', ...times });
        const cache = new release.TieredCache<number>({ maxEntries: 100, tier });
        onTestFinished(() => cache.close());
        return cache;
      });
      await expectOneCache(before!, after!);
    });

    it.skipIf(!hasRedis)('both releases share idempotency keys', async () => {
      const server = await RedisServer.start();
      onTestFinished(() => server.close());
      const store = new current.RedisIdempotencyStore({ redis: server.client() });
      const before = new previous.SharedIdempotentCalls({ store, prefix: 'idempotency/' });
      const after = new current.SharedIdempotentCalls({ store, prefix: 'idempotency/' });

      expect(await before.run('order-1', () => 'charged before')).toBe('charged before');
      expect(await after.run('order-1', () => 'charged again')).toBe('charged before');
      expect(await after.run('order-2', () => 'charged after')).toBe('charged after');
      expect(await before.run('order-2', () => 'charged again')).toBe('charged after');
    });
  },
);
