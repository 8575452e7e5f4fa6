/**
 * A private redis-server on a free loopback port, with its own directory. If the program is
 * missing, the tests are skipped, or fail with `CI=true`.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
// @boundaries-ignore how tests choose ports is decided once, at the root
import { freePort } from '../../../../scripts/testing/free-port.ts';
// @boundaries-ignore how tests pause a process is decided once, at the root
import { freeze } from '../../../../scripts/testing/freeze.ts';

const found = spawnSync('redis-server', ['--version']).error === undefined;
export const hasRedis: boolean = found || process.env.CI === 'true';

export class RedisServer {
  readonly port: number;
  readonly #folder = mkdtempSync(join(tmpdir(), 'ds-redis-'));
  readonly #clients: Redis[] = [];
  #process: ChildProcess | undefined;

  private constructor(port: number) {
    this.port = port;
  }

  static async start(): Promise<RedisServer> {
    const server = new RedisServer(await freePort());
    await server.run();
    return server;
  }

  /** Starts the server from its last snapshot. */
  async run(): Promise<void> {
    const settings = ['--port', `${this.port}`, '--bind', '127.0.0.1', '--dir', this.#folder];
    this.#process = spawn('redis-server', [...settings, '--save', ''], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await once(this.#process, 'spawn');
    for await (const line of this.#process.stdout!) {
      if (String(line).includes('Ready to accept connections')) break;
    }
  }

  client(): Redis {
    const client = new Redis({ port: this.port, host: '127.0.0.1', lazyConnect: true });
    client.on('error', () => {});
    this.#clients.push(client);
    return client;
  }

  /** Kills the server without a clean shutdown. */
  async kill(): Promise<void> {
    const process = this.#process;
    if (process === undefined) return;
    this.#process = undefined;
    const exited = once(process, 'exit');
    process.kill('SIGKILL');
    await exited;
  }

  /** Pauses the server process, leaving its connections open. */
  freeze(): Promise<void> {
    return freeze(this.#process!);
  }

  thaw(): void {
    this.#process?.kill('SIGCONT');
  }

  async close(): Promise<void> {
    for (const client of this.#clients) client.disconnect();
    await this.kill();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
