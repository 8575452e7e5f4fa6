import type { IoredisClient } from '../../src/redis.ts';

/** A client that loses the reply to every third command, and sends that command again, as ioredis does. */
export function resending(client: IoredisClient): IoredisClient {
  let commands = 0;
  const wrap =
    (method: 'eval' | 'evalsha'): IoredisClient['eval'] =>
    async (...given) => {
      if (++commands % 3 === 0) await client[method](...given);
      return client[method](...given);
    };
  const { isCluster } = client as { isCluster?: boolean };
  return Object.assign({ eval: wrap('eval'), evalsha: wrap('evalsha') }, { isCluster });
}
