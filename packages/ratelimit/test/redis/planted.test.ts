/** The generated histories must notice these bugs of the limiter on Redis. */
import { importPatched } from '@ds/internal/planted';
import { Redis } from 'ioredis';
import { beforeAll, expect, it } from 'vitest';
import { checkHistory } from '../conformance/histories.ts';
import { resending } from './resending.ts';
import { describeWithRedis, startRedis } from './server.ts';

type Module = typeof import('../../src/redis.ts');
const MODULE = new URL('../../src/redis.ts', import.meta.url);

const BUGS = {
  'a resent command is applied again': ['receipts.ts', 'storedSerial == serial', 'false'],
  'each limit has a label of its own': ['label.ts', 'if storedLimit and', 'if false and'],
  'a block stays in its period': [
    'blocks.ts',
    'if value and #value == 17 then\n    local ends',
    'if false then\n    local ends',
  ],
  'the copy of a lifted block counts': ['blocks.ts', 'if isCopy then', 'if endInState <= now then'],
} as const;

describeWithRedis('planted bugs on Redis', () => {
  let redis: Redis;
  beforeAll(async () => {
    const server = await startRedis();
    redis = new Redis(server.port, '127.0.0.1');
    return () => {
      redis.disconnect();
      return server.kill();
    };
  });

  async function run({ RedisLimiter }: Module): Promise<void> {
    await redis.flushall();
    const shared = { name: 'api', client: resending(redis), timeoutMs: 60_000 };
    const open = (options: object) => new RedisLimiter({ limit: 1, ...options, ...shared });
    await checkHistory({ open }, 'sliding-window', 1, 300);
  }

  it('the history passes without a bug', async () => run(await importPatched<Module>(MODULE)));

  it.each(Object.entries(BUGS))('catches the bug: %s', async (_, [file, find, replace]) => {
    const patch = { file: `packages/ratelimit/src/redis/${file}`, find, replace };
    await expect(run(await importPatched<Module>(MODULE, patch))).rejects.toMatchObject({
      code: 'ERR_ASSERTION',
    });
  });
});
