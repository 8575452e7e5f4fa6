/** Connects each supported library to any kind of Redis deployment. */
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster, createSentinel } from 'redis';
// @boundaries-ignore the cache's tests know how to start Redis deployments
import { type Deployment, SENTINEL_NAME } from '../../../cache/test/redis/deployments.ts';
import type { RedisClient } from '../../src/redis.ts';

/** @param keyPrefix only for a cluster */
type Connect = (
  deployment: Deployment,
  keyPrefix?: string,
) => Promise<[client: RedisClient, close: () => unknown]>;

export const CLIENTS: Readonly<Record<string, Connect>> = {
  async ioredis({ kind, seeds }, keyPrefix) {
    const sentinel = { sentinels: [...seeds], name: SENTINEL_NAME, failoverDetector: true };
    const client =
      kind === 'cluster'
        ? new Cluster([...seeds], { enableAutoPipelining: true, ...(keyPrefix && { keyPrefix }) })
        : new Redis(kind === 'sentinel' ? sentinel : seeds[0]!);
    client.on('error', () => {});
    return [client, () => client.disconnect()];
  },
  async redis({ kind, seeds }, keyPrefix) {
    const client =
      kind === 'cluster'
        ? createCluster({
            rootNodes: seeds.map((socket) => ({ socket })),
            ...(keyPrefix && { keyPrefix }),
          })
        : kind === 'sentinel'
          ? createSentinel({ name: SENTINEL_NAME, sentinelRootNodes: [...seeds] })
          : createClient({ socket: seeds[0]! });
    (client as NodeJS.EventEmitter).on('error', () => {});
    await client.connect();
    return [client, () => client.destroy()];
  },
};
