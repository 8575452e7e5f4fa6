/**
 * One seeded run of a replicated store.
 *
 * 1. Clients and repairers run under crashes, partitions, failing disks and an unreliable name node.
 *    Operators step clocks, fill disks and change the view. One zone also suffers bit rot and gets
 *    wiped, old and foreign disks, any number of times.
 * 2. That zone is lost entirely, before any repair. Every object must be readable.
 * 3. The zone returns empty. Repair must restore every copy, and leave no other file or record.
 * 4. The other zones stop. Every object must be readable from the restored zone alone.
 */
import { sleep } from '@ds/clock';
import { Rendezvous, type View } from '@ds/hashring';
import { type Kv, openKv } from '@ds/kv';
import {
  chaos,
  drawFaults,
  drawOne,
  drawOperatorFault,
  injectOperatorFault,
  type NodeEnvironment,
  type Random,
  seededRandom,
  skewClocks,
  World,
} from '@ds/sim';
import type { FileSystem } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { hasCode } from '../../src/errors.ts';
import type { ReplicatedObjects } from '../../src/index.ts';
import { listAll } from '../../src/internal.ts';
import { openReplicatedObjects } from '../../src/replicated/open-replicated-objects.ts';
import { blobOf, type ChunkRecord, copyName, parseCopyName } from '../../src/replicated/records.ts';
import { filesIn } from '../subjects.ts';
import { NameService } from './unreliable-kv.ts';
import { Workload } from './workload.ts';

/** A bug that is planted through a port. */
export interface Plant {
  wrapKv?(sound: Kv): Kv;
  wrapFileSystem?(sound: FileSystem): FileSystem;
}

export type ObjectsRun = Workload['counts'] & {
  readonly hash: string;
  readonly events: number;
  readonly crashes: number;
  readonly uncertainWrites: number;
  readonly corruptions: number;
  readonly operatorFaults: number;
  readonly refusedDisks: number;
};

interface Handle {
  readonly store: ReplicatedObjects;
  readonly environment: NodeEnvironment;
}

/** The first letter of an id is its zone. */
const LAYOUTS = [
  ['a1', 'b1', 'c1'],
  ['a1', 'a2', 'b1', 'c1'],
  ['a1', 'a2', 'b1', 'b2', 'c1'],
  ['a1', 'a2', 'a3', 'b1', 'c1'],
];
const CHAOS_MS = 2_000;
const SETTLE_MS = 120_000;
const DRAIN_MS = 3_600_000;
const TIMEOUT_MS = 150;

export async function runObjects(seed: number, plant: Plant = {}): Promise<ObjectsRun> {
  const faults = drawFaults(seededRandom(seed, 'faults'), { staleTails: true, failingDisks: true });
  const world = new World({ seed, network: faults.network, disk: faults.disk });
  try {
    return await new Scenario(world, seededRandom(seed, 'scenario'), plant).run(faults);
  } finally {
    // A failed run has already thrown its error.
    await world.close().catch(() => {});
  }
}

class Scenario {
  readonly #world: World;
  readonly #random: Random;
  readonly #plant: Plant;
  readonly #ids: readonly string[];
  /** The zone whose data may be destroyed. */
  readonly #doomed: readonly string[];
  readonly #settings: { chunkBytes: number; retentionMs: number; uploadTimeoutMs: number };
  readonly #names: NameService;
  readonly #workload: Workload;
  readonly #views = new Map<string, View>();
  readonly #counts = { corruptions: 0, operatorFaults: 0, refusedDisks: 0 };
  /** Whether the view changes all the time, and repairs run almost simultaneously. */
  readonly #isReshuffled: boolean;
  /** The copies that were removed and not written again, as `node name`. */
  readonly #removed = new Set<string>();
  #epoch = 0;
  #isCalm = false;

  constructor(world: World, random: Random, plant: Plant) {
    this.#world = world;
    this.#random = random;
    this.#plant = plant;
    this.#ids = drawOne(random, LAYOUTS);
    const zone = drawOne(random, this.#ids)[0]!;
    this.#doomed = this.#ids.filter((id) => id.startsWith(zone));
    // A few seeds have chunks of several pieces, which cost more to simulate.
    const chunkBytes = random() < 0.05 ? 70_000 : 40;
    const retentionMs = drawOne(random, [0, 0, 300]);
    this.#settings = { chunkBytes, retentionMs, uploadTimeoutMs: drawOne(random, [60, 400]) };
    this.#isReshuffled = random() < 0.25;
    world.configureNetwork({ maxMessageBytes: 96 * 1024 });
    this.#workload = new Workload(world, Math.floor(2.2 * chunkBytes));
    this.#names = new NameService(world, () => world.node<Kv>('names').handle);
    this.#names.onPut = (key) =>
      key.startsWith('/c/') && this.#checkListed(key.slice('/c/'.length));
  }

  async run(faults: ReturnType<typeof drawFaults>): Promise<ObjectsRun> {
    const world = this.#world;
    world.addNode('names', ({ clock, random }) =>
      openKv({ store: new MemoryStore(), clock, random }),
    );
    await this.#untilRunning(['names']);
    this.#setView(undefined, 0);
    await world.runFor(1);
    for (const id of this.#ids) world.addNode(id, (environment) => this.#boot(environment));
    await this.#untilRunning(this.#ids);

    await this.#injectFaults(faults);
    const survivors = this.#ids.filter((id) => !this.#doomed.includes(id));
    await this.#restartCalmly(survivors);
    await this.#complete(this.#readAll(survivors[0]!));

    for (const id of this.#doomed) world.restart(id);
    await this.#untilRunning(this.#ids);
    await world.runFor(4 * TIMEOUT_MS);
    await this.#complete(this.#repairFully(drawOne(this.#random, this.#ids)));

    for (const id of survivors) world.crash(id);
    await this.#complete(this.#readAll(this.#doomed[0]!));
    this.#workload.check();
    const { events, crashes } = world.counts();
    const { uncertainWrites } = this.#names;
    const counts = { ...this.#workload.counts, ...this.#counts, uncertainWrites };
    return { hash: world.traceHash(), events, crashes, ...counts };
  }

  async #injectFaults(faults: ReturnType<typeof drawFaults>): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    skewClocks(world, faults.clocks);
    this.#names.failureRate = drawOne(random, [0, 0.03, 0.15]);
    this.#names.hasSlowScans = this.#isReshuffled;
    const nodes = [...this.#ids];
    const nemesis = chaos(world, { ...faults.chaos, nodes, durationMs: CHAOS_MS, downMs: 200 });
    let backups = new Map(nodes.map((id) => [id, world.node(id).disk.copy()]));
    for (let round = 0; round < 4; round += 1) {
      if (this.#isReshuffled) this.#setView(drawOne(random, this.#ids), 100);
      await world.runFor(CHAOS_MS / 8);
      for (const id of this.#doomed) {
        const { disk } = world.node(id);
        if (random() < 0.5 || disk.status().bytes === 0) continue;
        disk.flipBit();
        this.#counts.corruptions += 1;
      }
      const undo = random() < 0.7 ? this.#operate(backups) : undefined;
      await world.runFor(CHAOS_MS / 8);
      undo?.();
      if (random() < 0.5) backups = new Map(nodes.map((id) => [id, world.node(id).disk.copy()]));
    }
    nemesis.stop();
    this.#setView(undefined, 0);
  }

  #operate(
    backups: Map<string, ReturnType<ReturnType<World['node']>['disk']['copy']>>,
  ): () => void {
    const random = this.#random;
    const drawn = drawOperatorFault(random, this.#ids);
    const destroys = !['cancelled-change', 'clock-step', 'full-disk'].includes(drawn.kind);
    const nodes = destroys
      ? this.#doomed.filter((_, at) => at === 0 || random() < 0.5)
      : drawn.nodes;
    const otherThan = (id: string): string =>
      drawOne(
        random,
        this.#ids.filter((each) => each !== id),
      );
    this.#counts.operatorFaults += 1;
    return injectOperatorFault(
      this.#world,
      { ...drawn, nodes },
      {
        copyOf: (id) => backups.get(drawn.kind === 'foreign-disk' ? otherThan(id) : id)!,
        startChange: () => {
          this.#setView(drawOne(random, this.#ids), 200);
          return () => this.#setView(undefined, 200);
        },
      },
    );
  }

  /** Each node learns of the new view at its own time. `leaving` is drained or removed. */
  #setView(leaving: string | undefined, withinMs: number): void {
    const isDrained = this.#random() < 0.5;
    const nodes = this.#ids
      .filter((id) => isDrained || id !== leaving)
      .map((id) => ({ id, zone: id[0]!, weight: id === leaving ? 0 : 1 }));
    const view = new Rendezvous({ epoch: (this.#epoch += 1), nodes });
    for (const id of this.#ids) {
      this.#world.after(withinMs * this.#random(), () => {
        if ((this.#views.get(id)?.epoch ?? 0) < view.epoch) this.#views.set(id, view);
      });
    }
  }

  /** Cuts the power everywhere, loses the doomed zone, and starts the rest without any faults. */
  async #restartCalmly(survivors: readonly string[]): Promise<void> {
    const world = this.#world;
    this.#isCalm = true;
    this.#names.failureRate = 0;
    const instant = { kind: 'constant', ms: 0.5 } as const;
    world.configureNetwork({
      loss: 0,
      duplicate: 0,
      reorder: 0,
      delay: instant,
      bytesPerMs: Infinity,
    });
    world.configureDisks({ sync: instant, bytesPerMs: Infinity, capacityBytes: 2 ** 30 });
    for (const id of this.#ids)
      world.node(id).disk.crash(survivors.includes(id) ? 'random' : 'lost');
    // Uncertain writes may still apply, and a link may still be clogged.
    await world.runFor(5_000);
    // The backlog of a throttled link outlives its sender, and holds up the link's later messages.
    const isDrained = (): boolean => {
      const { sent, duplicated, delivered, lost } = world.counts();
      return sent + duplicated === delivered + lost;
    };
    await world.runUntil(isDrained, { withinMs: DRAIN_MS });
    for (const id of survivors) world.restart(id);
    await this.#untilRunning(survivors);
  }

  async #boot(environment: NodeEnvironment): Promise<Handle> {
    const store = await this.#open(environment);
    if (!this.#isCalm) {
      void this.#runClient(store, environment);
      void this.#runRepairs(store, environment);
    }
    return { store, environment };
  }

  async #open(environment: NodeEnvironment): Promise<ReplicatedObjects> {
    const { self, clock, random, transport } = environment;
    const { wrapKv = (kv) => kv, wrapFileSystem = (each) => each } = this.#plant;
    for (;;) {
      const options = {
        ...this.#settings,
        kv: wrapKv(this.#names.connect(environment)),
        transport,
        view: () => this.#views.get(self)!,
        directory: 'chunks',
        fileSystem: this.#watchRemovals(self, wrapFileSystem(environment.fileSystem)),
        prefix: '/',
        timeoutMs: TIMEOUT_MS,
        repairIntervalMs: this.#isCalm ? Infinity : 400,
        scrubIntervalMs: 1_000,
        lostAfterMs: 300,
        clock,
        random,
      };
      try {
        return await openReplicatedObjects(options);
      } catch (error) {
        const isRefused = hasCode(error, 'OBJECTS_FOREIGN', 'OBJECTS_CORRUPT');
        if (isRefused && this.#doomed.includes(self)) {
          // The operator gives the node an empty disk.
          this.#counts.refusedDisks += 1;
          clock.setTimer(100, () => this.#world.after(0, () => this.#replaceDisk(self)));
          return new Promise(() => {});
        }
        if (!hasCode(error, 'OBJECTS_UNAVAILABLE', 'STORAGE_IO', 'STORAGE_FULL')) throw error;
        await sleep(clock, 50);
      }
    }
  }

  #replaceDisk(id: string): void {
    if (!this.#isCalm) injectOperatorFault(this.#world, { kind: 'wiped-disk', nodes: [id] });
  }

  #watchRemovals(node: string, fileSystem: FileSystem): FileSystem {
    const nameOf = (path: string): string => path.split('/').at(-1)!;
    return override(fileSystem, {
      remove: (path) => {
        fileSystem.remove(path);
        this.#removed.add(`${node} ${nameOf(path)}`);
        this.#checkListed(parseCopyName(nameOf(path)).chunk);
      },
      rename: (from, to) => {
        fileSystem.rename(from, to);
        this.#removed.delete(`${node} ${nameOf(to)}`);
      },
    });
  }

  /** Runs after each removal and each change of a record: no live object lists a removed copy. */
  #checkListed(chunk: string): void {
    const { records } = this.#names;
    const { key, replicas = [] } = JSON.parse(
      records.get(`/c/${chunk}`) ?? '{}',
    ) as Partial<ChunkRecord>;
    if (!records.get(`/o/${key}`)?.includes(blobOf(chunk))) return;
    for (const { node, generation } of replicas) {
      if (!this.#removed.has(`${node} ${copyName(chunk, generation)}`)) continue;
      this.#world.violated('no live chunk is collected', `${chunk} of ${key}`, node);
    }
  }

  async #runClient(store: ReplicatedObjects, environment: NodeEnvironment): Promise<void> {
    for (;;) {
      await sleep(environment.clock, 200 * environment.random());
      await this.#workload.step(store, environment).catch((error: Error) => {
        this.#world.violated(
          'a client meets only transient errors',
          error.stack!,
          environment.self,
        );
      });
    }
  }

  /** Manual passes, which run concurrently with each other and with the background ones. */
  async #runRepairs(
    store: ReplicatedObjects,
    { self, clock, random }: NodeEnvironment,
  ): Promise<void> {
    for (;;) {
      const untilNextRound = 500 - ((this.#world.now - 200) % 500) + 60 * random();
      await sleep(clock, this.#isReshuffled ? untilNextRound : 2_500 * random());
      try {
        const { lost } = await store.repair({ scrub: random() < 0.3, removeOrphans: true });
        if (lost.length > 0) this.#world.violated('no object is lost', lost.join(), self);
      } catch (error) {
        if (hasCode(error, 'OBJECTS_UNAVAILABLE')) continue;
        this.#world.violated('repair meets only transient errors', (error as Error).stack!, self);
      }
    }
  }

  async #readAll(id: string): Promise<void> {
    const { store } = this.#world.node<Handle>(id).handle;
    const existing: string[] = [];
    for (const key of this.#workload.keys) {
      if (await this.#workload.read(store, key)) existing.push(key);
    }
    const listed: string[] = [];
    for await (const { key } of listAll(store)) listed.push(key);
    this.#expect('a listing has exactly the objects', listed.join(), existing.sort().join());
  }

  async #repairFully(id: string): Promise<void> {
    const { store, environment } = this.#world.node<Handle>(id).handle;
    await this.#workload.put(store, environment, this.#workload.newKey(), null, false);
    const options = { retentionMs: 0, removeOrphans: true };
    await store.repair(options);
    await sleep(environment.clock, 2 * this.#settings.uploadTimeoutMs);
    const { lost, underReplicated, pendingGarbage } = await store.repair({
      ...options,
      scrub: false,
    });
    this.#expect('repair converges', `${lost} ${underReplicated} ${pendingGarbage}`, ' 0 0');

    let [objects, chunks] = [0, 0];
    for await (const { size } of listAll(store)) {
      objects += 1;
      chunks += Math.ceil(size / this.#settings.chunkBytes);
    }
    const files = this.#ids.flatMap((each) =>
      filesIn(this.#world.node(each).disk.fileSystem(), 'chunks'),
    );
    this.#expect('each chunk has three files, and no other file remains', files.length, 3 * chunks);
    this.#expect('only live records remain', this.#names.records.size, 1 + objects + chunks);
  }

  #expect<T>(property: string, actual: T, expected: T): void {
    if (actual !== expected) throw this.#world.violated(property, `${actual}, not ${expected}`);
  }

  #untilRunning(ids: readonly string[]): Promise<unknown> {
    const isRunning = (id: string): boolean => this.#world.node(id).state === 'running';
    return this.#world.runUntil(() => ids.every(isRunning), { withinMs: SETTLE_MS });
  }

  #complete(work: Promise<void>): Promise<void> {
    return complete(this.#world, work);
  }
}

/** Runs the world until `work` has settled. */
export async function complete(world: World, work: Promise<void>): Promise<void> {
  let isSettled = false;
  void Promise.allSettled([work]).then(() => {
    isSettled = true;
  });
  await world.runUntil(() => isSettled, { withinMs: SETTLE_MS });
  return work;
}

/** Replaces some methods of an object whose others use private fields. */
export function override<T extends object>(sound: T, changed: Partial<T>): T {
  return new Proxy(sound, {
    get(target, name) {
      const value: unknown = Reflect.get(name in changed ? changed : target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
