/** Shared idempotency keys on a private Redis server. Skipped without one, except with `CI=true`. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { Redis } from 'ioredis';
import { createClient, RESP_TYPES } from 'redis';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore how tests choose ports is decided once, at the root
import { freePort } from '../../../../scripts/testing/free-port.ts';
import { RedisIdempotencyStore, SharedIdempotentCalls } from '../../src/idempotency.ts';

const hasRedis = spawnSync('redis-server', ['--version']).status === 0;

describe.skipIf(!hasRedis && process.env.CI !== 'true')('idempotency keys on Redis', () => {
  let server: ChildProcess;
  let port: number;

  beforeAll(async () => {
    port = await freePort();
    server = spawn('redis-server', ['--port', String(port), '--bind', '127.0.0.1', '--save', '']);
    await new Promise((resolve, reject) => {
      server.once('error', reject).once('exit', () => reject(new Error('redis-server exited')));
      server.stdout!.on('data', (line) => /Ready to accept/.test(line) && resolve(undefined));
    });
  });
  afterAll(() => void server.kill('SIGKILL'));

  function ioredis(options: { keyPrefix?: string; stringNumbers?: boolean } = {}): Redis {
    const redis = new Redis(port, '127.0.0.1', options);
    onTestFinished(() => redis.disconnect());
    return redis;
  }

  it('run each request once across both clients and their reply mappings', async () => {
    const nodeRedis = await createClient({ url: `redis://127.0.0.1:${port}` }).connect();
    onTestFinished(() => nodeRedis.destroy());
    const buffers = nodeRedis.withTypeMapping({ [RESP_TYPES.BLOB_STRING]: Buffer });
    const processes = [ioredis(), ioredis({ stringNumbers: true }), nodeRedis, buffers].map(
      (redis) =>
        new SharedIdempotentCalls({
          prefix: 'idempotency/',
          store: new RedisIdempotencyStore({ redis }),
        }),
    );
    for (const first of processes.keys()) {
      const charge = vi.fn(async () => ({ paid: '5 €' }));
      const order = [...processes.slice(first), ...processes.slice(0, first)];
      const results = await Promise.all(order.map((each) => each.run(`order ${first}`, charge)));
      expect(results).toEqual(new Array(4).fill({ paid: '5 €' }));
      expect(charge).toHaveBeenCalledOnce();
    }
  });

  it('keep apart keys that differ only in a lone surrogate', async () => {
    const calls = new SharedIdempotentCalls({
      prefix: 'idempotency/',
      store: new RedisIdempotencyStore({ redis: ioredis() }),
    });
    const keys = ['a\ud800', 'a\ud801', 'a\ufffd'];
    for (const [i, key] of keys.entries()) expect(await calls.run(key, () => i)).toBe(i);
    for (const [i, key] of keys.entries()) expect(await calls.run(key, () => -1)).toBe(i);
  });

  it("honour the client's key prefix, expire results and delete released keys", async () => {
    const store = new RedisIdempotencyStore({ redis: ioredis({ keyPrefix: 'staging:' }) });
    const calls = new SharedIdempotentCalls({
      prefix: 'idempotency/',
      store,
      isUncertain: () => false,
    });
    await calls.run('paid', () => 5);
    await expect(calls.run('declined', () => Promise.reject(new Error('no')))).rejects.toThrow(
      'no',
    );
    const plain = ioredis();
    expect(await plain.keys('staging:*')).toEqual(['staging:idempotency/key/paid']);
    expect(await plain.pttl('staging:idempotency/key/paid')).toBeGreaterThan(0);
  });
});
