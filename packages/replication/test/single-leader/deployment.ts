/** Single-leader nodes in a simulated world, on model disks or on real engines. */
import type { Clock } from '@ds/clock';
import type { NodeEnvironment, World } from '@ds/sim';
import type { KeyValueStore } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { openSingleLeader, type SingleLeader, type SingleLeaderOptions } from '../../src/index.ts';
import { Disk } from '../simulation/disk.ts';

export type Engine = 'model' | 'lsm' | 'btree';

export interface DeploymentOptions
  extends Pick<
    SingleLeaderOptions,
    'replicas' | 'mode' | 'writeQuorum' | 'leader' | 'maxLogBytes' | 'timeoutMs'
  > {
  /** The voters and the read replicas. @default replicas */
  readonly nodes?: readonly string[];
  /** The engine of each node, in the order of `nodes`. @default 'model' */
  readonly engines?: readonly Engine[];
  /** The mean duration of a sync on a model disk. @default 1 */
  readonly syncMs?: number;
}

interface Incarnation {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly random: () => number;
}

/** Longer than any call takes on a healthy cluster. */
const WITHIN_MS = 20_000;

export class Deployment {
  readonly world: World;
  readonly ids: readonly string[];
  readonly settings: DeploymentOptions;
  readonly #disks = new Map<string, Disk>();
  readonly #incarnations = new Map<string, Incarnation>();

  constructor(world: World, settings: DeploymentOptions) {
    this.world = world;
    this.settings = settings;
    this.ids = settings.nodes ?? settings.replicas;
    for (const id of this.ids) {
      this.#disks.set(id, new Disk());
      world.addNode(id, (environment) => this.#open(environment));
    }
  }

  node(id: string): SingleLeader {
    return this.world.node<SingleLeader>(id).handle;
  }

  incarnation(id: string): Incarnation {
    return this.#incarnations.get(id)!;
  }

  running(): string[] {
    return this.ids.filter((id) => this.world.node(id).state === 'running');
  }

  /** The running nodes that consider themselves the leader, latest epoch first. */
  leaders(): string[] {
    return this.running()
      .map((id) => ({ id, ...this.node(id).status() }))
      .filter(({ role }) => role === 'leader')
      .sort((a, b) => b.epoch - a.epoch)
      .map(({ id }) => id);
  }

  /** Restarts a node on an empty disk. */
  loseDisk(id: string): void {
    this.world.crash(id, { disk: 'lost' });
    this.#disks.set(id, new Disk());
    this.world.restart(id);
  }

  /** Runs the world until `promise` settles. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let settled = false;
    const settle = () => (settled = true);
    promise.then(settle, settle);
    if (await this.world.reaches(() => settled, { withinMs: WITHIN_MS })) return promise;
    throw this.stalled('a call did not settle');
  }

  async until(holds: () => boolean, failure: string): Promise<void> {
    for (const endMs = this.world.now + WITHIN_MS; !holds(); await this.world.runFor(25)) {
      if (this.world.now > endMs) throw this.stalled(failure);
    }
  }

  /** Waits until `ids` follow one leader and have committed its whole log. */
  level(ids: readonly string[] = this.ids): Promise<void> {
    return this.until(() => {
      const running = this.running();
      const leader = this.leaders().find((id) => ids.includes(id));
      if (leader === undefined || !ids.every((id) => running.includes(id))) return false;
      const goal = this.node(leader).status();
      return ids.every((id) => {
        const { role, epoch, position, committed, voting } = this.node(id).status();
        const isLevel = position === goal.position && committed === position;
        const isCounted = voting || !goal.replicas.includes(id);
        return role !== 'bootstrapping' && epoch === goal.epoch && isLevel && isCounted;
      });
    }, 'the replicas have not caught up');
  }

  stalled(failure: string): Error {
    const show = (_: string, value: unknown) => (value instanceof Error ? value.message : value);
    const states = this.running().map(
      (id) => `\n${id}: ${JSON.stringify(this.node(id).status(), show)}`,
    );
    return this.world.violated('progress after healing', failure + states.join(''));
  }

  async #open(environment: NodeEnvironment): Promise<SingleLeader> {
    const { self, clock, transport, random, fileSystem } = environment;
    const { nodes: _, engines = [], syncMs = 1, ...options } = this.settings;
    const engine = engines[this.ids.indexOf(self)] ?? 'model';
    const files = { directory: '/data', fileSystem, logPreallocateBytes: 4096 };
    let store: KeyValueStore;
    if (engine === 'lsm') store = await openLsmStore(files);
    else if (engine === 'btree') store = await openBtreeStore(files);
    else {
      const disk = this.#disks.get(self)!;
      disk.losePower(random() < 0.5 ? 0 : random());
      store = disk.open(clock, () => 2 * syncMs * random());
    }
    this.#incarnations.set(self, { store, clock, random });
    return openSingleLeader({
      cluster: 'simulated',
      bootstrap: true,
      transport,
      store,
      clock,
      random,
      ...options,
    });
  }
}

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function text(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** The keys of all writes that `node` lists as lost. */
export async function lostKeys(node: SingleLeader): Promise<string[]> {
  const keys: string[] = [];
  for await (const { changes } of node.lostWrites()) {
    keys.push(...changes.map(({ key }) => text(key)));
  }
  return keys;
}
