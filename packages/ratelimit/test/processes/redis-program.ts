/** One of several processes behind a limit on Redis. */
import { writeSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { RedisLimiter } from '../../src/redis.ts';

const [port, limit] = process.argv.slice(2).map(Number);
const client = new Redis(port!, '127.0.0.1', { retryStrategy: () => 20 });
client.on('error', () => {});
const limiter = new RedisLimiter({
  name: 'api',
  limit: limit!,
  per: 'second',
  client,
  whenUnavailable: 'deny',
});

for (;;) {
  // While the server is unavailable, every request is denied.
  const decision = await limiter.decide('everybody').catch(() => undefined);
  if (decision?.allowed) writeSync(1, '.');
  await setTimeout(1);
}
