/**
 * A LAN of network namespaces: a bridge in this process's namespace, and a veth pair to each host.
 * This process must be in a network namespace of its own; see launch.ts.
 *
 * Packets are dropped by nftables as they enter a host, so neither end gets an error. They are
 * delayed by VDE's wirefilter, which also works on kernels without netem.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { acceptsConnections } from '@ds/internal/accepts-connections';

function run(command: readonly string[], input = ''): void {
  execFileSync(command[0]!, command.slice(1), { input, stdio: ['pipe', 'ignore', 'pipe'] });
}

function ip(commands: readonly string[], prefix: readonly string[] = []): void {
  run([...prefix, 'ip', '-batch', '-'], `${commands.join('\n')}\n`);
}

export class Lan {
  readonly #names: readonly string[];
  readonly #pids = new Map<string, number>();
  readonly #filtering = new Set<string>();
  #delayed: string | undefined;

  constructor(names: readonly string[]) {
    // A new namespace has no routes.
    if (readFileSync('/proc/self/net/route', 'utf8').trim().includes('\n')) {
      throw new Error('this network namespace is in use; start the run with `npm run faults`');
    }
    this.#names = names;
    ip(['link add lan type bridge', 'link set lan up']);
  }

  /** From the range that RFC 2544 reserves for tests. Nothing routes out of the namespaces. */
  addressOf(name: string): string {
    return `198.18.0.${this.#names.indexOf(name) + 1}`;
  }

  /** Connects the network namespace of process `pid`. */
  connect(name: string, pid: number): void {
    this.#pids.set(name, pid);
    ip([
      `link add to-${name} type veth peer name eth0 netns ${pid}`,
      `link set to-${name} master lan up`,
    ]);
    ip(
      [`address add ${this.addressOf(name)}/24 dev eth0`, 'link set eth0 up', 'link set lo up'],
      this.#inside(name),
    );
  }

  /** Silently drops the packets in each of the directions. */
  drop(directions: readonly (readonly [from: string, to: string])[]): void {
    for (const to of new Set(directions.map(([, to]) => to))) {
      const sources = directions
        .filter((each) => each[1] === to)
        .map(([from]) => this.addressOf(from));
      const chain = `type filter hook input priority 0; ip saddr { ${sources.join(', ')} } drop;`;
      run(
        [...this.#inside(to), 'nft', '-f', '-'],
        `table ip faults { chain input { ${chain} }; }\n`,
      );
      this.#filtering.add(to);
    }
  }

  /** Builds a second bridge, 'slow', whose link to the LAN takes `delayMs` in each direction. */
  async addDelayLine(directory: string, delayMs: number): Promise<void> {
    ip([
      'link add slow type bridge',
      'link set slow up',
      'tuntap add near mode tap',
      'tuntap add far mode tap',
      'link set near master slow up',
      'link set far master lan up',
    ]);
    const socket = join(directory, 'vde');
    // Each exits when its standard input closes, and so with this process.
    const start = async (program: string, ...args: string[]): Promise<ChildProcess> => {
      const child = spawn(program, args, { stdio: ['pipe', 'ignore', 'ignore'] });
      await once(child, 'spawn');
      return child.on('exit', (code) => {
        throw new Error(`${program} ended with ${code}`);
      });
    };
    await start('vde_switch', '--hub', '--tap', 'near', '--sock', socket);
    while (!(await acceptsConnections(join(socket, 'ctl')))) await sleep(20);
    await start('wirefilter', '-v', `${socket}:tap://far`, '-d', String(delayMs));
  }

  delay(name: string): void {
    ip([`link set to-${name} master slow`]);
    this.#delayed = name;
  }

  heal(): void {
    for (const name of this.#filtering)
      run([...this.#inside(name), 'nft', 'delete', 'table', 'ip', 'faults']);
    this.#filtering.clear();
    if (this.#delayed !== undefined) ip([`link set to-${this.#delayed} master lan`]);
    this.#delayed = undefined;
  }

  #inside(name: string): string[] {
    return ['nsenter', '--target', String(this.#pids.get(name)), '--net'];
  }
}
