/** Runs one topology as node processes in a temporary directory, and injects faults. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DemoError, freePorts, type NatsServer, startNatsServer } from '@ds/demo';
import type { LinkFaults } from './node/faulty-transport.ts';
import type { NetworkSettings } from './node/protocol.ts';
import { NodeProcess } from './node-process.ts';
import { retry } from './retry.ts';
import type { Topology } from './topology.ts';
import type { TransportName } from './transports.ts';
import type { Declared } from './verdict.ts';

export const INITIAL_NODES: readonly string[] = ['n1', 'n2', 'n3'];
export const ADDED_NODE = 'n4';
const WARM_UP_CARTS = 10;
const MAX_WARM_UP_ROUNDS = 4;
/** A lighter load gets a shorter warm-up: one round per this many requests per second. */
const RATE_PER_WARM_UP_ROUND = 6;
/** The roles that the scripted faults hit. */
const LEADING_ROLES = ['leader', 'head', 'server', 's1 leader'];

export class Supervisor {
  readonly topology: Topology;
  readonly transport: TransportName;
  /** The latest process of each node, running or not. */
  readonly nodes: Map<string, NodeProcess> = new Map();
  /** The nodes that receive requests. A killed node stays listed. */
  readonly members: string[] = [];
  faults: LinkFaults = {};
  readonly #stop = new AbortController();
  readonly #directory = mkdtempSync(join(tmpdir(), 'ds-topologies-'));
  readonly #key = randomBytes(32).toString('hex');
  readonly #ports: Record<string, number> = {};
  #startingServer: Promise<NatsServer> | undefined;
  #network: NetworkSettings = { kind: 'websocket', ports: this.#ports };

  constructor(topology: Topology, transport: TransportName) {
    this.topology = topology;
    this.transport = transport;
  }

  /** Aborts on {@link close}, and when a node or the NATS server exits unexpectedly. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /** Starts the initial nodes. Resolves with the store's guarantees once each node can write. */
  async open(rate: number): Promise<Declared> {
    if (this.transport === 'nats') {
      this.#startingServer = startNatsServer((error) => this.#stop.abort(error));
      const { url, pid } = await this.#startingServer;
      this.#network = { kind: 'nats', url, serverPid: pid };
    }
    await this.#assignPorts(INITIAL_NODES);
    const [declared] = await Promise.all(INITIAL_NODES.map((id) => this.start(id)));
    const rounds = Math.min(Math.floor(rate / RATE_PER_WARM_UP_ROUND) || 1, MAX_WARM_UP_ROUNDS);
    await Promise.all(INITIAL_NODES.map((id) => this.#warmUp(id, rounds)));
    this.members.push(...INITIAL_NODES);
    return declared!;
  }

  /** Starts a node on its existing data, unless it is running. */
  async start(id: string): Promise<Declared> {
    this.signal.throwIfAborted();
    if (!this.nodes.get(id)?.isRunning) {
      this.nodes.set(id, new NodeProcess(id, (error) => this.#stop.abort(error)));
    }
    return this.nodes.get(id)!.call('open', {
      topology: this.topology.name,
      self: id,
      view: { epoch: 1, nodes: [...INITIAL_NODES] },
      network: this.#network,
      key: this.#key,
      directory: join(this.#directory, id),
      faults: this.faults,
    });
  }

  async untilWritable(id: string, cart: string = `probe/${id}`): Promise<void> {
    await retry(this.signal, () => this.nodes.get(id)!.call('add', cart, 0, 2_000));
  }

  async kill(id: string): Promise<void> {
    await this.nodes.get(id)?.kill();
  }

  /** Resolves when every running node applies the changed faults. */
  async setFaults(change: LinkFaults): Promise<void> {
    this.faults = { ...this.faults, ...change };
    const running = [...this.nodes.values()].filter((node) => node.isRunning);
    await Promise.all(running.map((node) => node.call('setFaults', this.faults)));
  }

  /** Starts a fourth node, and resolves when it is a member. Idempotent. */
  async addNode(): Promise<void> {
    if (this.members.includes(ADDED_NODE)) return;
    await this.#assignPorts([ADDED_NODE]);
    await this.start(ADDED_NODE);
    const view = { epoch: 2, nodes: [...INITIAL_NODES, ADDED_NODE] };
    await retry(this.signal, async () =>
      this.nodes.get((await this.leader()).id)!.call('grow', ADDED_NODE, view),
    );
    await this.untilWritable(ADDED_NODE);
    if (!this.members.includes(ADDED_NODE)) this.members.push(ADDED_NODE);
  }

  /** The members that are running and not isolated. Throws if there is none. */
  reachable(): string[] {
    const ids = this.members.filter(
      (id) => this.nodes.get(id)!.isRunning && id !== this.faults.isolated,
    );
    if (ids.length === 0) throw new DemoError('No node is reachable: restart one.');
    return ids;
  }

  /** The leader, head or server. Without one, the first node that is running and not isolated. */
  async leader(): Promise<{ id: string; canFailOver: boolean }> {
    const reachable = this.reachable();
    const reports = await Promise.all(reachable.map((id) => this.nodes.get(id)!.call('report')));
    const index = reports.findIndex(({ role }) => LEADING_ROLES.includes(role));
    const id = reachable[Math.max(index, 0)]!;
    return { id, canFailOver: reports[index]?.role !== 'server' };
  }

  /** Kills all nodes and the NATS server, and removes the data. Idempotent. */
  async close(): Promise<void> {
    this.#stop.abort(new DemoError('The cluster was stopped.'));
    await Promise.all([...this.nodes.values()].map((node) => node.kill()));
    rmSync(this.#directory, { recursive: true, force: true });
    // `open` reports a server that failed to start.
    const [server] = await Promise.allSettled([this.#startingServer]);
    if (server.status === 'fulfilled') await server.value?.close();
  }

  async #assignPorts(ids: readonly string[]): Promise<void> {
    if (this.transport !== 'websocket') return;
    const ports = await freePorts(ids.length);
    for (const [index, id] of ids.entries()) this.#ports[id] ??= ports[index]!;
  }

  /** Keeps the first election and code compilation out of the measured latency. */
  async #warmUp(id: string, rounds: number): Promise<void> {
    const carts = Array.from({ length: WARM_UP_CARTS }, (_, index) => `warm-up/${id}/${index}`);
    for (let round = 0; round < rounds; round++) {
      await Promise.all(carts.map((cart) => this.untilWritable(id, cart)));
    }
  }
}
