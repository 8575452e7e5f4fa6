import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { DistributedLimiter } from '../../src/distributed.ts';
import { NestThrottlerStorage } from '../../src/nestjs.ts';
import { openPostgresLimiter } from '../../src/postgres.ts';
import { connectLimiter } from '../../src/processes.ts';
import { RedisLimiter } from '../../src/redis.ts';

const POLICY = { limit: 5, per: 'hour' };
const unused = (): never => expect.unreachable('nothing must be sent');
const client = { eval: unused, evalsha: unused };

it.each(
  Object.entries({
    RedisLimiter: async () => new RedisLimiter({ ...POLICY, client } as never),
    NestThrottlerStorage: async () => new NestThrottlerStorage({ client }),
    openPostgresLimiter: () =>
      openPostgresLimiter({ ...POLICY, pool: { connect: unused } } as never),
    DistributedLimiter: async () =>
      new DistributedLimiter({
        ...POLICY,
        transport: new MemoryNetwork().join('a'),
        view: unused,
      } as never),
    connectLimiter: () => connectLimiter(POLICY as never),
  }),
)('%s shares no counts without a name', async (_, open) => {
  await expect(open()).rejects.toThrow(/\bname\b.*tells this limit from your others/);
});
