/**
 * A private SeaweedFS with its S3 gateway, for tests and benchmarks. It binds to loopback, keeps its
 * data in a temporary directory, sends no telemetry, and sees none of the caller's environment.
 */
import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';

export interface SeaweedFs {
  readonly endpoint: string;
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string };
  createBucket(name: string): Promise<void>;
  stop(): Promise<void>;
}

const HOST = '127.0.0.1';
const SERVICES = ['master', 'volume', 'filer', 's3'];
const START_TIMEOUT_MS = 180_000;

/** The path of a program on the PATH. */
export function findProgram(name: string): string | undefined {
  const paths = (process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, name));
  return paths.find((path) => existsSync(path));
}

export async function startSeaweedFs(parent: string = tmpdir()): Promise<SeaweedFs> {
  const weed = findProgram('weed');
  if (weed === undefined) throw new Error('weed is not on the PATH; .ci/run installs SeaweedFS');
  const folder = mkdtempSync(join(parent, 'ds-seaweedfs-'));
  const credentials = { accessKeyId: 'test', secretAccessKey: 'test-secret' };
  const keys = [{ accessKey: credentials.accessKeyId, secretKey: credentials.secretAccessKey }];
  const identities = [{ name: 'test', credentials: keys, actions: ['Admin'] }];
  writeFileSync(join(folder, 's3.json'), JSON.stringify({ identities }));
  const ports = await freePorts(2 * SERVICES.length);
  const urlOf = (service: string): string =>
    `http://${HOST}:${ports[2 * SERVICES.indexOf(service)]}`;
  const flags = [
    ...[`-dir=${folder}`, `-ip=${HOST}`, `-ip.bind=${HOST}`, '-master.telemetry=false'],
    ...['-master.peers=none', '-master.volumeSizeLimitMB=1024', '-volume.max=200'],
    ...['-s3', `-s3.config=${folder}/s3.json`, '-s3.port.iceberg=0'],
    ...[`-s3.localSocket=${folder}/s3.sock`, `-filer.localSocket=${folder}/filer.sock`],
    ...SERVICES.flatMap((service, at) => [
      `-${service}.port=${ports[2 * at]}`,
      `-${service}.port.grpc=${ports[2 * at + 1]}`,
    ]),
  ];
  const env = { HOME: folder, TMPDIR: folder, AWS_EC2_METADATA_DISABLED: 'true' };
  const server = spawn(weed, ['server', ...flags], {
    cwd: folder,
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  server.stderr.on('data', (text: Buffer) => {
    log = (log + text).slice(-4000);
  });
  const exited = once(server, 'exit');
  const kill = (): void => void server.kill('SIGKILL');
  process.once('exit', kill);
  const stop = async (): Promise<void> => {
    process.off('exit', kill);
    kill();
    await exited;
    rmSync(folder, { recursive: true, force: true });
  };

  // The gateway answers before a volume server has registered, so this waits for a write.
  const succeeds = (url: string, init?: RequestInit): Promise<boolean> =>
    fetch(url, init).then(
      async (response) => (await response.arrayBuffer()) && response.ok,
      () => false,
    );
  const isReady = async (): Promise<boolean> =>
    (await succeeds(`${urlOf('s3')}/healthz`)) &&
    (await succeeds(`${urlOf('filer')}/ready`, { method: 'PUT', body: 'ready' }));
  for (const giveUpAt = performance.now() + START_TIMEOUT_MS; !(await isReady());) {
    if (server.exitCode !== null || performance.now() > giveUpAt) {
      await stop();
      throw new Error(`SeaweedFS did not start:\n${log}`);
    }
    await setTimeout(100);
  }
  const createBucket = async (name: string): Promise<void> => {
    const isCreated = await succeeds(`${urlOf('filer')}/buckets/${name}/`, { method: 'POST' });
    if (!isCreated) throw new Error(`SeaweedFS did not create the bucket ${name}:\n${log}`);
  };
  return { endpoint: urlOf('s3'), credentials, createBucket, stop };
}

/**
 * SeaweedFS binds some of its ports many seconds after it starts. They are below the ephemeral
 * range, so that the kernel gives them to no other socket in the meantime.
 */
async function freePorts(count: number): Promise<number[]> {
  const ports = new Set<number>();
  while (ports.size < count) {
    const port = randomInt(12_000, 20_000);
    const server = createServer().listen(port, HOST);
    try {
      await once(server, 'listening');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') continue;
      throw error;
    }
    await once(server.close(), 'close');
    ports.add(port);
  }
  return [...ports];
}
