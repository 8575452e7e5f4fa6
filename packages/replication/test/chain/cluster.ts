/** Chain nodes and their authority, a single-node `Kv` behind the network, in a simulated world. */

import { type Guarantees, openKv, serveKv } from '@ds/kv';
import { createRemoteKv } from '@ds/kv/internal';
import type { NodeEnvironment, World } from '@ds/sim';
import { type Chain, type ChainOptions, openChain } from '../../src/index.ts';
import { Disk } from '../simulation/disk.ts';

export const AUTHORITY = 'authority';
export const LEASE_MS = 200;
const WITHIN_MS = 20_000;
const AUTHORITY_GUARANTEES: Guarantees = {
  reads: ['linearizable', 'session', 'stale'],
  acks: ['quorum', 'all', 'one'],
  atomic: 'store',
  conflicts: 'none',
  conditions: true,
  watch: true,
  maxKeyBytes: 512,
  maxBatchBytes: 8192,
  maxBatchWrites: 1,
};

export class SimulatedChain {
  readonly world: World;
  readonly ids: string[] = [];
  readonly #nodes: readonly string[];
  readonly #options: (id: string) => Partial<ChainOptions>;
  readonly #syncMs: number;
  readonly #disks = new Map<string, Disk>([[AUTHORITY, new Disk()]]);

  constructor(
    world: World,
    nodes: readonly string[],
    options: (id: string) => Partial<ChainOptions> = () => ({}),
    syncMs = 1,
  ) {
    this.world = world;
    this.#nodes = nodes;
    this.#options = options;
    this.#syncMs = syncMs;
    world.addNode(AUTHORITY, async (environment) => {
      const { transport, clock, random } = environment;
      const kv = await openKv({ store: this.#store(environment, 1), clock, random });
      serveKv(kv, { transport, clock, random });
      return kv;
    });
    for (const id of nodes) this.start(id);
  }

  /** Starts a node on an empty disk. */
  start(id: string): void {
    this.ids.push(id);
    this.#disks.set(id, new Disk());
    this.world.addNode(id, (environment) => {
      const { transport, clock, random } = environment;
      const authority = createRemoteKv({
        transport,
        clock,
        random,
        timeoutMs: LEASE_MS,
        servers: [AUTHORITY],
        guarantees: AUTHORITY_GUARANTEES,
      });
      return openChain({
        cluster: 'simulated',
        transport,
        clock,
        random,
        authority,
        nodes: this.#nodes,
        store: this.#store(environment, this.#syncMs),
        leaseMs: LEASE_MS,
        timeoutMs: 2_000,
        ...this.#options(id),
      });
    });
  }

  node(id: string): Chain {
    return this.world.node<Chain>(id).handle;
  }

  isRunning(id: string): boolean {
    return this.world.node(id).state === 'running';
  }

  setHung(id: string, isHung: boolean): void {
    this.#disks.get(id)!.isHung = isHung;
  }

  setFull(id: string, isFull: boolean): void {
    this.#disks.get(id)!.isFull = isFull;
  }

  backUp(id: string): Disk {
    return this.#disks.get(id)!.copy();
  }

  /** Restarts a node on a copy of `backup`, or on an empty disk. */
  replaceDisk(id: string, backup: Disk = new Disk()): void {
    this.world.crash(id);
    this.#disks.set(id, backup.copy());
    this.world.restart(id);
  }

  /** Whether exactly `ids` are leased members of one view that accepts writes. */
  isSettled(ids: readonly string[] = this.ids): boolean {
    if (!ids.every((id) => this.isRunning(id))) return false;
    const all = ids.map((id) => this.node(id).status());
    return all.every(
      ({ leased, reconfiguring, nodes, epoch, committed }) =>
        leased &&
        !reconfiguring &&
        nodes.length === ids.length &&
        epoch === all[0]!.epoch &&
        all.every(({ position }) => position === committed),
    );
  }

  settled(ids: readonly string[] = this.ids): Promise<void> {
    return this.until(() => this.isSettled(ids), `the chain of ${ids} did not settle`);
  }

  async until(holds: () => boolean, failure: string): Promise<void> {
    for (const endMs = this.world.now + WITHIN_MS; !holds(); await this.world.runFor(20)) {
      if (this.world.now <= endMs) continue;
      const states = this.ids
        .filter((id) => this.isRunning(id))
        .map((id) => this.node(id).status())
        .map((status) => JSON.stringify({ ...status, error: status.error?.message }));
      throw this.world.violated('progress after healing', [failure, ...states].join('\n'));
    }
  }

  /** Runs the world until `promise` settles. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = () => (isSettled = true);
    promise.then(settle, settle);
    await this.until(() => isSettled, 'a call did not settle');
    return promise;
  }

  async close(): Promise<void> {
    for (const { id } of this.world.nodes) this.world.crash(id);
    await this.world.close();
  }

  #store({ self, clock, random }: NodeEnvironment, syncMs: number) {
    const disk = this.#disks.get(self)!;
    disk.losePower(random() < 0.5 ? 0 : random());
    return disk.open(clock, () => 2 * syncMs * random());
  }
}
