/** Each read is a `GET` of a private server on the same machine. */
import { recordOf, startRedis } from '../cache-redis/load.ts';
import { peerVersion } from '../contender.ts';
import { KEYS, measureReads } from './load.ts';

using server = await startRedis();
const { redis } = server;
await Promise.all(KEYS.map((key) => redis.set(key, JSON.stringify(recordOf(key)))));
const figures = await measureReads(async (key) => JSON.parse((await redis.get(key))!));

const configuration = 'enableAutoPipelining, values parsed from JSON';
console.log(
  JSON.stringify({ name: 'ioredis', version: peerVersion('ioredis'), configuration, figures }),
);
