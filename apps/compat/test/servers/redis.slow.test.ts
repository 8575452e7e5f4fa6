import { afterAll, beforeAll, describe } from 'vitest';
// @boundaries-ignore the cache's tests know how to start a server
import { hasRedis, RedisServer } from '../../../../packages/cache/test/redis/redis-server.ts';
import { REDIS_FORMATS } from '../formats/redis.ts';
import { testGoldens } from '../stored/golden-files.ts';

describe.skipIf(!hasRedis)('Redis values', () => {
  let server: RedisServer;
  beforeAll(async () => {
    server = await RedisServer.start();
  });
  afterAll(() => server?.close());

  testGoldens(REDIS_FORMATS, () => server);
});
