/**
 * Decisions through a private Redis on loopback, without persistence, with 100 in flight. All
 * programs use the same client. Skipped if no server is installed.
 */
import { spawn, spawnSync } from 'node:child_process';
import { createServer } from 'node:net';
import { type Measurements, peer } from '../contender.ts';
import { KEYS } from './load.ts';

const IN_FLIGHT = 100;

export interface Client {
  ping(): Promise<unknown>;
  disconnect(): void;
}

export interface RedisMeasurements {
  readonly measurements: Measurements;
  close(): void;
}

/** @param connect makes the function that decides */
export async function overRedis<Connected extends Client>(
  connect: (client: Connected) => (key: string) => Promise<unknown>,
): Promise<RedisMeasurements> {
  const program = ['redis-server', 'valkey-server'].find(
    (name) => spawnSync(name, ['--version']).status === 0,
  );
  if (!program) return { measurements: {}, close: () => {} };
  const port = await freePort();
  const settings = ['--bind', '127.0.0.1', '--save', '', '--appendonly', 'no'];
  const server = spawn(program, ['--port', String(port), ...settings], { stdio: 'ignore' });
  const { Redis } = await peer<{
    Redis: new (port: number, host: string, options: object) => Connected;
  }>('ioredis');
  const client = new Redis(port, '127.0.0.1', {
    retryStrategy: () => 20,
    maxRetriesPerRequest: null,
  });
  (client as unknown as NodeJS.EventEmitter).on('error', () => {});
  await client.ping();
  const decide = connect(client);
  const close = (): void => {
    client.disconnect();
    server.kill('SIGKILL');
  };
  return { measurements: { 'd. through Redis, 100 in flight': perSecond(decide) }, close };
}

function perSecond(decide: (key: string) => Promise<unknown>): Measurements[string] {
  return async (durationMs) => {
    const startMs = performance.now();
    let [done, next] = [0, 0];
    const work = async (): Promise<void> => {
      while (performance.now() - startMs < durationMs) {
        next = (next + 1) % KEYS.length;
        await decide(KEYS[next]!);
        done += 1;
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, work));
    return (done * 1_000) / (performance.now() - startMs);
  };
}

function freePort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer().once('error', reject);
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      server.close(() => resolve(typeof address === 'object' && address ? address.port : 0));
    });
  });
}
