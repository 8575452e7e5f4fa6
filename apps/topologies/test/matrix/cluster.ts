/** Three nodes of any protocol on any transport and engine, in real time, under write load. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Transport } from '@ds/transport';
import { expect } from 'vitest';
import type { Disk, Engine } from './engines.ts';
import type { Network } from './networks.ts';
import { type Deployment, NODES, type Protocol, type Replica } from './protocol.ts';
import { eventually } from './waiting.ts';

const WRITERS_PER_NODE = 2;

export interface ClusterOptions {
  readonly protocol: Protocol;
  readonly network: Network;
  readonly engine: Engine;
  /** A writer's pause between writes. It keeps the history short enough for the checkers. */
  readonly thinkTimeMs: number;
}

interface RunningNode {
  readonly transport: Transport;
  readonly replica: Replica;
  readonly stopping: AbortController;
  readonly writers: Promise<void>[];
}

/** An acknowledged write. */
export interface Write {
  readonly node: string;
  readonly item: string;
  readonly startMs: number;
  readonly endMs: number;
}

export class Cluster {
  /** In order of acknowledgement. */
  readonly acknowledged: Write[] = [];
  attempted = 0;
  readonly #deployment: Deployment;
  readonly #network: Network;
  readonly #thinkTimeMs: number;
  readonly #disks: ReadonlyMap<string, Disk>;
  readonly #running = new Map<string, RunningNode>();
  readonly #problems: string[] = [];
  readonly #unexpectedErrors: unknown[] = [];
  #isWriting = true;

  /** The caller must `close` the cluster, also if a node fails to start. */
  static async create(options: ClusterOptions): Promise<Cluster> {
    return new Cluster(await options.protocol.deploy(), options);
  }

  private constructor(deployment: Deployment, { network, engine, thinkTimeMs }: ClusterOptions) {
    this.#thinkTimeMs = thinkTimeMs;
    this.#deployment = deployment;
    this.#network = network;
    this.#disks = new Map(NODES.map((id) => [id, engine.createDisk()]));
  }

  /** Starts nodes from their disks, and their writers unless writing has stopped. */
  async start(...ids: readonly string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#start(id)));
  }

  /** Stops nodes with their calls in flight. The transport closes first, so nothing is handed over. */
  async stop(...ids: readonly string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#stop(id)));
  }

  node(id: string): Pick<RunningNode, 'transport' | 'replica'> {
    return this.#running.get(id)!;
  }

  /** The leader, or node `a` if the protocol has none. */
  leader(): Promise<string> {
    return eventually('one leader', () => {
      if (this.node('a').replica.isLeader === undefined) return 'a';
      const leaders = NODES.filter((id) => this.node(id).replica.isLeader?.());
      expect(leaders).toHaveLength(1);
      return leaders[0]!;
    });
  }

  /** Waits until every running node has acknowledged `count` writes that start after this call. */
  async progress(count: number, phase: string): Promise<void> {
    const sinceMs = performance.now();
    await eventually(`${count} writes through each node ${phase}`, () => {
      if (this.#unexpectedErrors.length > 0) return;
      const writes = this.acknowledged.filter(({ startMs }) => startMs > sinceMs);
      for (const id of this.#running.keys()) {
        const done = writes.filter(({ node }) => node === id).length;
        if (done < count) throw new Error(`${id} acknowledged ${done}. ${this.#describe()}`);
      }
    });
    this.#throwUnexpectedError();
  }

  async stopWriting(): Promise<void> {
    this.#isWriting = false;
    await Promise.all([...this.#running.values()].flatMap(({ writers }) => writers));
    this.#throwUnexpectedError();
  }

  /** Waits until all nodes have equal contents, with every acknowledged item exactly once. */
  async converge(phase: string): Promise<void> {
    const contents = await eventually(`convergence ${phase}`, async () => {
      const copies = await Promise.all(NODES.map((id) => this.node(id).replica.contents()));
      for (const [index, copy] of copies.entries()) {
        const present = new Set(copy);
        const lost = this.acknowledged.map(({ item }) => item).filter((item) => !present.has(item));
        expect(lost, `acknowledged, but not on ${NODES[index]}. ${this.#describe()}`).toEqual([]);
        expect(copy, `${NODES[index]} against a`).toEqual(copies[0]);
      }
      return copies[0]!;
    });
    expect(contents, 'duplicates').toEqual([...new Set(contents)]);
  }

  async check(): Promise<void> {
    await this.#deployment.check?.();
  }

  async close(): Promise<void> {
    await this.stop(...this.#running.keys());
    for (const disk of this.#disks.values()) disk.remove();
  }

  async #start(id: string): Promise<void> {
    const onProblem = (problem: unknown): void => {
      this.#problems.push(`${id}: ${problem instanceof Error ? problem : JSON.stringify(problem)}`);
    };
    const stopping = new AbortController();
    const transport = await this.#network.join(id, onProblem);
    const context = { transport, disk: this.#disks.get(id)!, signal: stopping.signal, onProblem };
    const replica = await this.#deployment.open(context).catch(async (error: unknown) => {
      await this.#network.leave(transport);
      throw error;
    });
    const writers = Array.from({ length: WRITERS_PER_NODE }, () =>
      this.#write(id, replica, stopping.signal).catch((error: unknown) => {
        this.#unexpectedErrors.push(error);
      }),
    );
    this.#running.set(id, { transport, replica, stopping, writers });
  }

  async #stop(id: string): Promise<void> {
    const { transport, replica, stopping, writers } = this.#running.get(id)!;
    this.#running.delete(id);
    stopping.abort();
    await this.#network.leave(transport);
    await replica.close();
    await Promise.all(writers);
    await this.#disks.get(id)!.closeStore();
  }

  /** A failed write is not repeated, because it may have taken effect. The next has a new item. */
  async #write(node: string, replica: Replica, stopped: AbortSignal): Promise<void> {
    while (this.#isWriting && !stopped.aborted) {
      const item = `${node}${++this.attempted}`;
      const startMs = performance.now();
      if (await replica.add(item)) {
        this.acknowledged.push({ node, item, startMs, endMs: performance.now() });
      }
      await sleep(this.#thinkTimeMs);
    }
  }

  #throwUnexpectedError(): void {
    if (this.#unexpectedErrors.length > 0) throw this.#unexpectedErrors[0];
  }

  #describe(): string {
    const peers = [...this.#running].map(([id, node]) => `${id}: [${[...node.transport.peers()]}]`);
    return `Peers: ${peers.join(', ')}. Last problems: ${this.#problems.slice(-5).join('; ') || 'none'}`;
  }
}
