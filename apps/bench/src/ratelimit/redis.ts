/**
 * Decisions through a private Redis on loopback, without persistence. All
 * programs use the same client. Skipped if no server is installed.
 */
import { spawn, spawnSync } from 'node:child_process';
import { freePorts } from '@ds/demo';
import { type Measurements, peer } from '../contender.ts';

export interface Client {
  ping(): Promise<unknown>;
  info(section: 'cpu'): Promise<string>;
  disconnect(): void;
}

export interface RedisMeasurements {
  readonly measurements: Measurements;
  close(): void;
}

/** @param connect makes the measurements that use the server */
export async function overRedis<Connected extends Client>(
  connect: (client: Connected, serverCpuUs: () => Promise<number>) => Measurements,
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
  const measurements = connect(client, () => cpuUsOf(client));
  const close = (): void => {
    client.disconnect();
    server.kill('SIGKILL');
  };
  return { measurements, close };
}

async function cpuUsOf(client: Client): Promise<number> {
  const seconds = (await client.info('cpu')).matchAll(/^used_cpu_(?:sys|user):([\d.]+)/gm);
  return seconds.reduce((us, [, each]) => us + 1e6 * Number(each), 0);
}
