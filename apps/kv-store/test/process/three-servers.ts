/** A cluster of three processes with their data on disk. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reservePorts } from '@ds/internal/reserve-ports';
import { KvClient } from '../../src/client/http-client.ts';
import { buildPrograms, type Ended, Program, removePrograms } from './programs.ts';

export class ThreeServers implements AsyncDisposable {
  /**
   * The token of the client `test`, for HTTP and WebSockets. `dskv` gets it from the environment.
   */
  static readonly token: string = 'a-token-of-the-test';
  readonly directory: string;
  readonly #ports: readonly number[];
  readonly #programs = new Map<string, Program>();

  private constructor(directory: string, ports: readonly number[]) {
    this.directory = directory;
    this.#ports = ports;
    writeFileSync(join(directory, 'key'), 'a key that all three of them share');
    process.env.DSKV_TOKEN = ThreeServers.token;
    writeFileSync(join(directory, 'tokens'), `# who may\ntest ${ThreeServers.token}\n`);
  }

  static async start(): Promise<ThreeServers> {
    await buildPrograms();
    const directory = mkdtempSync(join(tmpdir(), 'ds-kv-process-'));
    const servers = new ThreeServers(directory, await reservePorts(9));
    await Promise.all(servers.ids.map((id) => servers.start(id, ['--bootstrap'])));
    return servers;
  }

  readonly ids: readonly string[] = ['n1', 'n2', 'n3'];

  get endpoints(): string[] {
    return this.ids.map((_, i) => `http://127.0.0.1:${this.#ports[i]}`);
  }

  /** The URLs for binary clients. */
  get binaryUrls(): Record<string, string> {
    return Object.fromEntries(
      this.ids.map((id, i) => [id, `ws://127.0.0.1:${this.#ports[6 + i]}`]),
    );
  }

  /** The `--peer` flags for a joining node. */
  get peerArgs(): string[] {
    const peers = this.ids.flatMap((id, i) => [
      '--peer',
      `${id}=ws://127.0.0.1:${this.#ports[3 + i]}`,
    ]);
    return [...peers, '--key-file', join(this.directory, 'key')];
  }

  dataOf(id: string): string {
    return join(this.directory, id);
  }

  argsOf(id: string): string[] {
    const at = this.ids.indexOf(id);
    const peers = this.ids.flatMap((peer, i) =>
      i === at ? [] : ['--peer', `${peer}=ws://127.0.0.1:${this.#ports[3 + i]}`],
    );
    return [
      ...['--id', id, '--data', this.dataOf(id)],
      ...['--http', `127.0.0.1:${this.#ports[at]}`, '--listen', `127.0.0.1:${this.#ports[3 + at]}`],
      ...['--key-file', join(this.directory, 'key'), '--election-timeout', '300', ...peers],
      ...['--binary', `127.0.0.1:${this.#ports[6 + at]}`, '--snapshot-entries', '100'],
      ...['--token-file', join(this.directory, 'tokens')],
    ];
  }

  /** Starts a node and waits for its ready line. */
  async start(id: string, extra: readonly string[] = []): Promise<Program> {
    const program = new Program('server', [...this.argsOf(id), ...extra]);
    this.#programs.set(id, program);
    await program.says(`${id} is ready`);
    return program;
  }

  program(id: string): Program {
    return this.#programs.get(id)!;
  }

  async kill(id: string, signal: NodeJS.Signals): Promise<Ended> {
    return this.program(id).kill(signal);
  }

  /** Waits for a leader and returns its name. */
  async leader(): Promise<string> {
    await using client = new KvClient({ token: ThreeServers.token, endpoints: this.endpoints });
    for (;;) {
      for (const status of await client.status()) {
        if (!(status instanceof Error) && status.role === 'leader') return status.id;
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#programs.values()].map((program) => program.kill('SIGKILL')));
    rmSync(this.directory, { recursive: true, force: true });
    removePrograms();
  }
}
