/**
 * Decisions through a private Redis on loopback, without persistence. All
 * programs use the same client. Skipped if no server is installed.
 */
import { spawn, spawnSync } from 'node:child_process';
import { freePorts } from '@ds/demo';
import { type Measurements, peer } from '../contender.ts';
import { perSecond } from '../timing.ts';
import { KEYS } from './load.ts';

export interface Client {
  ping(): Promise<unknown>;
  disconnect(): void;
}

export interface RedisMeasurements {
  readonly measurements: Measurements;
  close(): void;
}

/** @param connect makes the measurements that use the server */
export async function overRedis<Connected extends Client>(
  connect: (client: Connected) => Measurements,
): Promise<RedisMeasurements> {
  const program = ['redis-server', 'valkey-server'].find(
    (name) => spawnSync(name, ['--version']).status === 0,
  );
  if (!program) return { measurements: {}, close: () => {} };
  const port = (await freePorts(1))[0]!;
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
  const measurements = connect(client);
  const close = (): void => {
    client.disconnect();
    server.kill('SIGKILL');
  };
  return { measurements, close };
}

/** Decisions per second, for all keys in turn. */
export function concurrent(
  callers: number,
  decide: (key: string, nth: number) => unknown,
): Measurements[string] {
  return async (durationMs) => {
    let next = 0;
    return perSecond(callers, durationMs, () => {
      next = (next + 1) % KEYS.length;
      return decide(KEYS[next]!, next);
    });
  };
}

/** A key's leases grow with its demand, so the steady state follows a longer warm-up. The peer gets the same. */
export function inSteadyState(measure: Measurements[string]): Measurements[string] {
  let warmUp: Promise<number> | undefined;
  return async (durationMs) => {
    await (warmUp ??= measure(3_000));
    return measure(durationMs);
  };
}
