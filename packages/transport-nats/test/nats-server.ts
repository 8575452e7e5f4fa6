/**
 * Private NATS servers on free loopback ports. If nats-server is missing, the tests are skipped, or
 * fail with `CI=true`.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
// @boundaries-ignore how tests choose ports is decided once, at the root
import { freePort } from '../../../scripts/testing/free-port.ts';
// @boundaries-ignore how tests pause a process is decided once, at the root
import { freeze } from '../../../scripts/testing/freeze.ts';

// Debian installs it outside the PATH of ordinary users.
const program = ['nats-server', '/usr/sbin/nats-server'].find(
  (name) => spawnSync(name, ['--version']).error === undefined,
);
export const hasNats: boolean = program !== undefined || process.env.CI === 'true';

// A test that crashes its process must not leave servers behind.
const running = new Set<ChildProcess>();
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

export interface NatsServerOptions {
  /** Further lines of the configuration file, such as `max_payload: 1024`. */
  readonly config?: string;
}

export class NatsServer {
  readonly #folder = mkdtempSync(join(tmpdir(), 'ds-nats-'));
  /** The other servers of its cluster, or undefined for a single server. */
  readonly #cluster: readonly NatsServer[] | undefined;
  #config: string;
  #port = 0;
  #routePort = 0;
  #process: ChildProcess | undefined;
  #log = '';

  private constructor(config: string, cluster: readonly NatsServer[] | undefined) {
    this.#config = config;
    this.#cluster = cluster;
  }

  /** Starts a server. With `cluster`, it has routes to the servers that the list then holds. */
  static async start(
    { config = '' }: NatsServerOptions = {},
    cluster?: readonly NatsServer[],
  ): Promise<NatsServer> {
    const server = new NatsServer(config, cluster);
    server.#port = await freePort();
    if (cluster !== undefined) server.#routePort = await freePort();
    try {
      await server.restart();
    } catch (error) {
      await server.close();
      throw error;
    }
    return server;
  }

  get port(): number {
    return this.#port;
  }

  get url(): string {
    return `nats://127.0.0.1:${this.#port}`;
  }

  /** The output of the current process. */
  get log(): string {
    return this.#log;
  }

  /** Kills the server if it runs, and starts it on the same ports. */
  async restart({ config = this.#config }: NatsServerOptions = {}): Promise<void> {
    await this.kill();
    const child = spawn(program ?? 'nats-server', ['-c', this.#writeConfig(config)], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.#log = '';
    child.stderr.on('data', (chunk) => {
      this.#log += chunk;
    });
    await once(child, 'spawn');
    this.#process = child;
    running.add(child);
    child.once('exit', () => running.delete(child));
    await this.logged(/(Listening for client connections)/);
    await this.logged(/(Server is ready)/);
    if (this.#cluster !== undefined) await this.logged(/(Listening for route connections)/);
  }

  /** Applies another configuration without closing connections. */
  async reload({ config = this.#config }: NatsServerOptions): Promise<void> {
    this.#writeConfig(config);
    this.#log = '';
    this.#process?.kill('SIGHUP');
    await this.logged(/(Reloaded server configuration)/);
  }

  /** Waits until the log matches, and returns the first group. */
  async logged(pattern: RegExp): Promise<string | undefined> {
    const child = this.#process!;
    while (!pattern.test(this.#log)) {
      if (child.stderr!.readableEnded) throw new Error(`nats-server exited:\n${this.#log}`);
      await new Promise<void>((resolve) => {
        const next = (): void => {
          child.stderr!.off('data', next).off('end', next);
          resolve();
        };
        child.stderr!.on('data', next).on('end', next);
      });
    }
    return pattern.exec(this.#log)![1];
  }

  /** Kills the server without a clean shutdown. */
  async kill(): Promise<void> {
    const child = this.#process;
    this.#process = undefined;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const exited = once(child, 'close');
    child.kill('SIGKILL');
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
    await this.kill();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #writeConfig(config: string): string {
    this.#config = config;
    const lines = ['host: 127.0.0.1', `port: ${this.#port}`, config];
    if (this.#cluster !== undefined) {
      const others = this.#cluster.filter((server) => server !== this);
      const routes = others.map((server) => `"nats://127.0.0.1:${server.#routePort}"`);
      lines.push(
        `cluster { name: test, host: 127.0.0.1, port: ${this.#routePort}, routes: [${routes}] }`,
      );
    }
    const file = join(this.#folder, 'nats.conf');
    writeFileSync(file, `${lines.join('\n')}\n`);
    return file;
  }
}

/** Servers in a full mesh. Kill and restart them through `servers`. */
export class NatsCluster {
  readonly servers: NatsServer[] = [];

  static async start(size = 3, options: NatsServerOptions = {}): Promise<NatsCluster> {
    const cluster = new NatsCluster();
    try {
      for (let others = 0; others < size; others += 1) {
        const server = await NatsServer.start(options, cluster.servers);
        cluster.servers.push(server);
        await server.logged(new RegExp(`(Route connection created[^]*){${others}}`));
      }
    } catch (error) {
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  get urls(): string[] {
    return this.servers.map(({ url }) => url);
  }

  async close(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.close()));
  }
}
