/** The shared workload: server setup, records and requests. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@ds/demo';
import { type Measurements, peer } from '../contender.ts';
import { draws, zipfIndexes } from '../random.ts';

const RECORDS = 100_000;
/** The Zipf exponent, as in YCSB. */
const SKEW = 0.99;

export interface Redis {
  get(key: string): Promise<string | null>;
  set(key: string, value: string): Promise<unknown>;
  disconnect(): void;
  duplicate(): Redis;
  call(...command: string[]): Promise<unknown>;
}

export interface RedisServer extends Disposable {
  readonly redis: Redis;
}

/** Starts a private server, and a client with auto-pipelining. */
export async function startRedis(): Promise<RedisServer> {
  const [port] = await freePorts(1);
  const folder = mkdtempSync(join(tmpdir(), 'ds-bench-redis-'));
  const settings = ['--port', `${port}`, '--bind', '127.0.0.1', '--dir', folder, '--save', ''];
  const server = spawn('redis-server', settings, { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(server, 'spawn');
  for await (const line of server.stdout) if (String(line).includes('Ready to accept')) break;
  const { Redis } = await peer<{ Redis: new (options: object) => Redis }>('ioredis');
  const redis = new Redis({ port, host: '127.0.0.1', enableAutoPipelining: true });
  return {
    redis,
    [Symbol.dispose]: () => {
      redis.disconnect();
      server.kill('SIGKILL');
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

export function keyOf(record: number): string {
  return `user:${record}`;
}

export function recordOf(key: string): object {
  return { key, name: 'Ada Lovelace', mail: 'ada@example.com', roles: ['admin', 'author'] };
}

/** Writes all records, concurrently. */
export async function fill(put: (key: string) => Promise<unknown>): Promise<void> {
  for (let from = 0; from < RECORDS; from += 1_000) {
    await Promise.all(Array.from({ length: 1_000 }, (_, i) => put(keyOf(from + i))));
  }
}

/** Keys in the order in which they are asked for; the same in each program. */
const REQUESTS: readonly string[] = zipf(400_000);

function zipf(count: number): string[] {
  const nextRecord = zipfIndexes(RECORDS, SKEW, draws(1));
  return Array.from({ length: count }, () => keyOf(nextRecord()));
}

/** Gets per second with a fixed number of closed-loop callers. */
export function gets(
  get: (key: string) => Promise<{ readonly key: string }>,
  callers: number,
): Measurements[string] {
  let next = 0;
  return async (durationMs) => {
    const startMs = performance.now();
    let done = 0;
    const ask = async (): Promise<void> => {
      while (performance.now() - startMs < durationMs) {
        for (let i = 0; i < 16; i += 1) {
          const key = REQUESTS[next]!;
          next = (next + 1) % REQUESTS.length;
          if ((await get(key)).key !== key) throw new Error(`a wrong answer for ${key}`);
          done += 1;
        }
      }
    };
    await Promise.all(Array.from({ length: callers }, ask));
    return (1_000 * done) / (performance.now() - startMs);
  };
}
