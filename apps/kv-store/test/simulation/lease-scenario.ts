/**
 * A client keeps a lease alive under faults through any responsive node, and measures its validity
 * from the send time of the last acknowledged renewal.
 *
 * Checks: no node deletes the leased key while the holder may rely on it, and the key is deleted
 * after the holder stops renewing.
 */
import { encodeCommand } from '@ds/raft/coordination';
import { SimulationError, World } from '@ds/sim';
import { readAnswer } from '../../src/formats/write-result.ts';
import { type OpenKvNodeOptions, openKvNode } from '../../src/node/open-kv-node.ts';
import { FaultInjector, type ServerHandle } from './fault-injector.ts';
import { Operator } from './operator.ts';
import type { OpenNode } from './run-store.ts';
import { drawSwarm } from './swarm.ts';

const TTL_MS = 1_000;
const KEY = Buffer.from('mine');
const ANSWER_WITHIN_MS = 400;
const CALM_WITHIN_MS = 60_000;

export interface LeaseStory {
  /** The failure, if any. */
  readonly failure: string | undefined;
  /** Acknowledged renewals. */
  readonly kept: number;
}

export async function runLeaseStory(
  seed: number,
  open: OpenNode = openKvNode,
): Promise<LeaseStory> {
  const world = new World({ seed });
  const swarm = { ...drawSwarm(world.fork('swarm')), servers: 3 };
  world.configureNetwork(swarm.network);
  world.configureDisks(swarm.disk);
  const servers = ['s1', 's2', 's3'];
  for (const id of servers) {
    world.addNode(id, async ({ self, clock, transport, fileSystem, random }) => {
      const ports = { transport, clock, fileSystem, random, directory: 'data' };
      const { raft, store, segmentBytes } = swarm;
      const limits: OpenKvNodeOptions['limits'] = { timeoutMs: ANSWER_WITHIN_MS };
      const identity = { self, members: servers, clusterId: 'leases' };
      const settings = {
        raft: { ...raft, bootstrap: true, onProblem: () => {} },
        store,
        segmentBytes,
        limits,
      };
      const node = await open({ ...identity, ...ports, ...settings });
      return { node, stop: () => node.close() };
    });
  }
  const holder = new Holder(world, servers);
  const operator = new Operator(world, servers);
  const injector = new FaultInjector(world, swarm, { servers, clients: [], operator });
  let failure: string | undefined;
  try {
    await world.runFor(500);
    void holder.run();
    await world.runUntil(() => holder.reliesUntilMs > 0, { withinMs: CALM_WITHIN_MS });
    world.always('a lease that is kept alive keeps its key', () => holder.complaint());
    injector.start();
    await world.runFor(swarm.chaosMs);
    injector.stop();
    holder.isSilent = true;
    await world.runUntil(() => holder.isGoneEverywhere(), { withinMs: CALM_WITHIN_MS });
  } catch (error) {
    if (!(error instanceof SimulationError)) throw error;
    failure = error.message;
  }
  await world.close().catch(() => {});
  return { failure, kept: holder.kept };
}

class Holder {
  isSilent = false;
  kept = 0;
  /** The lease is guaranteed until this time. */
  reliesUntilMs = 0;
  readonly #world: World;
  readonly #servers: readonly string[];
  #lease = 0;
  #version = 0;
  #turn = 0;

  constructor(world: World, servers: readonly string[]) {
    this.#world = world;
    this.#servers = servers;
  }

  async run(): Promise<void> {
    while (this.#version === 0) {
      const sentMs = this.#world.now;
      await this.#ask(async (node) => {
        const { version } = readAnswer(
          await node.write(encodeCommand({ kind: 'grant', ttlMs: TTL_MS })),
        );
        const put = await node.put(KEY, KEY, { lease: version });
        [this.#lease, this.#version] = [version, put.version];
        this.reliesUntilMs = sentMs + TTL_MS;
      });
    }
    while (!this.isSilent) {
      const sentMs = this.#world.now;
      await this.#ask(async (node) => {
        readAnswer(await node.write(encodeCommand({ kind: 'keep-alive', lease: this.#lease })));
        if (this.isSilent) return;
        this.kept += 1;
        this.reliesUntilMs = Math.max(this.reliesUntilMs, sentMs + TTL_MS);
      });
      await this.#wait(40);
    }
  }

  complaint(): string | undefined {
    if (this.#world.now >= this.reliesUntilMs) return undefined;
    const culprit = this.#running().find(({ node }) => this.#hasDeleted(node));
    return (
      culprit && `${culprit.node.self} deleted it ${this.reliesUntilMs - this.#world.now} ms early`
    );
  }

  isGoneEverywhere(): boolean {
    const running = this.#running();
    return running.length === 3 && running.every(({ node }) => this.#hasDeleted(node));
  }

  #hasDeleted({ parts: { machine } }: ServerHandle['node']): boolean {
    if (machine.appliedIndex < this.#version) return false;
    try {
      return machine.lookup(KEY) === undefined;
    } catch {
      // A snapshot is being restored.
      return false;
    }
  }

  #running(): ServerHandle[] {
    return this.#servers
      .map((id) => this.#world.node<ServerHandle>(id))
      .filter(({ state }) => state === 'running')
      .map(({ handle }) => handle);
  }

  /** Sends to the next running node, which may crash before responding. */
  async #ask(work: (node: ServerHandle['node']) => Promise<void>): Promise<void> {
    const running = this.#running();
    const next = running[this.#turn++ % Math.max(1, running.length)];
    const asked = next === undefined ? undefined : work(next.node).catch(() => {});
    await Promise.race([asked, this.#wait(ANSWER_WITHIN_MS)]);
  }

  #wait(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#world.after(ms, resolve);
    });
  }
}
