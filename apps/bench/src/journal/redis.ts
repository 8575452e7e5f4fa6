/** A Redis Stream of a private server, which syncs before it answers. */
import { peer } from '../contender.ts';
import { withDurableRedis } from '../durable-redis.ts';
import { measure } from './load.ts';

interface Client {
  xadd(...values: readonly string[]): Promise<unknown>;
  disconnect(): void;
}

const { Redis } = await peer<{ Redis: new (options: object) => Client }>('ioredis');

await withDurableRedis(async ({ path, version }) => {
  const client = new Redis({ path, enableAutoPipelining: true });
  const about = {
    name: 'Redis Streams',
    version,
    configuration: 'appendfsync always, a Unix socket, ioredis with automatic pipelining',
  };
  const append = (stream: string, event: object): Promise<unknown> =>
    client.xadd(stream, '*', 'type', 'ordered', 'data', JSON.stringify(event));
  await measure(about, { append }, ['appends']);
  client.disconnect();
});
