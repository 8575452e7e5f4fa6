/**
 * One seeded run in which operators back up the name node, and restore any of those backups, between
 * repairs that move chunks.
 *
 * Each round changes objects, harms one node (a drain, an absence, bit rot, a wiped or an old disk),
 * and repairs, perhaps twice concurrently. A backup may be restored before or after that repair, and
 * may stem from a history that an earlier restore has abandoned.
 *
 * Property: an object of the restored backup that was never deleted or replaced is readable, before
 * any repair too, is never reported as lost, and ends with three listed, intact copies.
 */
import { Rendezvous, type View } from '@ds/hashring';
import { type Kv, openKv, scan } from '@ds/kv';
import {
  type DiskCopy,
  drawInteger,
  drawOne,
  injectOperatorFault,
  type NodeEnvironment,
  type Random,
  seededRandom,
  World,
} from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { pattern } from '../../src/conformance/context.ts';
import type { RepairReport, ReplicatedObjects } from '../../src/index.ts';
import { openReplicatedObjects } from '../../src/replicated/open-replicated-objects.ts';
import {
  CHUNK,
  type ChunkRecord,
  decodeRecord,
  includesCopy,
  parseCopyName,
  type Replica,
} from '../../src/replicated/records.ts';
import { isSuperseded } from '../../src/replicated/safety-rules.ts';
import { filesIn } from '../subjects.ts';
import { complete } from './scenario.ts';
import { NameService } from './unreliable-kv.ts';

export interface RestoreRun {
  readonly events: number;
  readonly restores: number;
  readonly adoptedCopies: number;
}

interface Backup {
  readonly records: readonly (readonly [Uint8Array, Uint8Array])[];
  readonly objects: ReadonlyMap<string, Uint8Array>;
}

const ROUNDS = 6;
const CHUNK_BYTES = 40;
const SETTLE_MS = 120_000;
const REPLICAS = 3;
/** The first letter of an id is its zone. */
const LAYOUTS = [
  ['a1', 'b1', 'c1'],
  ['a1', 'a2', 'b1', 'c1'],
  ['a1', 'a2', 'b1', 'b2', 'c1'],
];

export async function runRestores(seed: number): Promise<RestoreRun> {
  const world = new World({ seed });
  try {
    return await new RestoreScenario(world, seededRandom(seed, 'restores')).run();
  } finally {
    // A failed run has already thrown its error.
    await world.close().catch(() => {});
  }
}

class RestoreScenario {
  readonly #world: World;
  readonly #random: Random;
  readonly #ids: readonly string[];
  readonly #names: NameService;
  readonly #backups: Backup[] = [];
  readonly #oldDisks = new Map<string, DiskCopy>();
  /**
   * For each body that must survive: the disks harmed since it was last repaired. A body leaves
   * when it is deleted or replaced in any history, or when every copy may have been destroyed.
   */
  readonly #harms = new Map<Uint8Array, number>();
  readonly #counts = { restores: 0, adoptedCopies: 0 };
  /** What the name node lists now. */
  #objects = new Map<string, Uint8Array>();
  #view: View;
  #puts = 0;

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
    this.#ids = drawOne(random, LAYOUTS);
    this.#view = this.#viewWithout(undefined, 1);
    this.#names = new NameService(world, () => this.#kv);
  }

  async run(): Promise<RestoreRun> {
    const [world, random] = [this.#world, this.#random];
    world.addNode('names', ({ clock, random }) =>
      openKv({ store: new MemoryStore(), clock, random }),
    );
    await this.#untilRunning();
    for (const id of this.#ids) world.addNode(id, (environment) => this.#open(environment));
    await this.#untilRunning();

    for (let round = 0; round < ROUNDS; round += 1) {
      if (round === 0 || random() < 0.5) await this.#complete(this.#write());
      if (round === 0 || random() < 0.4) await this.#complete(this.#backUp());
      const absent = await this.#harm(drawOne(random, this.#ids));
      if (random() < 0.25) await this.#restore(absent);
      await this.#complete(this.#repair(absent));
      if (absent !== undefined) world.restart(absent);
      await this.#untilRunning();
      if (random() < 0.25) await this.#restore(undefined);
    }
    await this.#restore(undefined);
    await this.#complete(this.#checkConvergence());
    return { events: world.counts().events, ...this.#counts };
  }

  get #kv(): Kv {
    return this.#world.node<Kv>('names').handle;
  }

  #open(environment: NodeEnvironment): Promise<ReplicatedObjects> {
    const { clock, random, transport, fileSystem } = environment;
    const options = {
      kv: this.#names.connect(environment),
      transport,
      view: () => this.#view,
      directory: 'chunks',
      fileSystem,
      chunkBytes: CHUNK_BYTES,
      retentionMs: 0,
      repairIntervalMs: Number.POSITIVE_INFINITY,
      clock,
      random,
    };
    return openReplicatedObjects(options);
  }

  #anyStore(except?: string): ReplicatedObjects {
    const running = this.#ids.filter((id) => id !== except);
    return this.#world.node<ReplicatedObjects>(drawOne(this.#random, running)).handle;
  }

  #viewWithout(drained: string | undefined, epoch: number): View {
    const nodes = this.#ids.map((id) => ({ id, zone: id[0]!, weight: id === drained ? 0 : 1 }));
    return new Rendezvous({ epoch, nodes });
  }

  async #write(): Promise<void> {
    const key = `k${drawInteger(this.#random, 0, 5)}`;
    const previous = this.#objects.get(key);
    if (previous !== undefined) this.#harms.delete(previous);
    if (previous !== undefined && this.#random() < 0.5) {
      this.#objects.delete(key);
      return this.#anyStore().delete(key);
    }
    const body = pattern(drawInteger(this.#random, 4, 2 * CHUNK_BYTES), 1_000 * this.#puts++);
    await this.#anyStore().put(key, body);
    this.#objects.set(key, body);
    this.#harms.set(body, 0);
  }

  async #backUp(): Promise<void> {
    const records: [Uint8Array, Uint8Array][] = [];
    for await (const { key, value } of scan(this.#kv)) records.push([key, value]);
    this.#backups.push({ records, objects: new Map(this.#objects) });
    for (const id of this.#ids) {
      if (this.#random() < 0.5) this.#oldDisks.set(id, this.#world.node(id).disk.copy());
    }
  }

  /** Returns the node if it stays away during the next repair. */
  async #harm(id: string): Promise<string | undefined> {
    const world = this.#world;
    const { disk } = world.node(id);
    const kind = drawOne(this.#random, ['drain', 'absence', 'rot', 'wipe', 'wipe', 'old disk']);
    if (kind === 'absence') {
      world.crash(id);
      await world.runFor(1_000);
      return id;
    }
    if (kind === 'drain') {
      const drained = this.#ids.length > REPLICAS ? id : undefined;
      this.#view = this.#viewWithout(drained, this.#view.epoch + 1);
      return undefined;
    }
    const old = this.#oldDisks.get(id);
    if (kind === 'rot') {
      for (const path of filesIn(disk.fileSystem(), 'chunks')) disk.flipBit({ path });
    } else if (kind === 'old disk' && old !== undefined) {
      injectOperatorFault(world, { kind: 'old-restore', nodes: [id] }, { copyOf: () => old });
    } else injectOperatorFault(world, { kind: 'wiped-disk', nodes: [id] });
    for (const [body, harms] of this.#harms) {
      if (harms + 1 < REPLICAS) this.#harms.set(body, harms + 1);
      else this.#harms.delete(body);
    }
    await this.#untilRunning();
    return undefined;
  }

  async #restore(absent: string | undefined): Promise<void> {
    const { records, objects } = drawOne(this.#random, this.#backups);
    const replaceRecords = async (): Promise<void> => {
      for await (const { key } of scan(this.#kv)) await this.#kv.delete(key);
      for (const [key, value] of records) await this.#kv.put(key, value);
    };
    await this.#complete(replaceRecords());
    this.#objects = new Map(objects);
    this.#counts.restores += 1;
    // The absent node may hold the last copy.
    if (absent === undefined) await this.#complete(this.#readAll());
  }

  async #repair(absent: string | undefined): Promise<void> {
    const passes = this.#random() < 0.3 ? 2 : 1;
    const scrub = this.#random() < 0.8;
    const doomed = await this.#supersededCopies();
    const reports = await Promise.all(
      Array.from({ length: passes }, () => this.#anyStore(absent).repair({ scrub })),
    );
    for (const report of reports) this.#check(report);
    const records = await this.#chunkRecords();
    for (const { chunk, ...copy } of doomed) {
      if (!includesCopy(records.get(chunk)?.replicas ?? [], copy)) continue;
      throw this.#world.violated('a delayed removal hits no listed copy', chunk, copy.node);
    }
    if (absent !== undefined || !scrub) return;
    for (const [, body] of this.#survivors()) this.#harms.set(body, 0);
  }

  /** The files that a slow, concurrent pass may have decided to remove by now. */
  async #supersededCopies(): Promise<(Replica & { chunk: string })[]> {
    const records = await this.#chunkRecords();
    return this.#ids
      .flatMap((node) =>
        filesIn(this.#world.node(node).disk.fileSystem(), 'chunks').map((path) => ({
          node,
          ...parseCopyName(path.split('/').at(-1)!),
        })),
      )
      .filter((copy) => records.has(copy.chunk) && isSuperseded(copy, records.get(copy.chunk)!));
  }

  async #chunkRecords(): Promise<Map<string, ChunkRecord>> {
    const prefix = 'objects/default/c/';
    const records = new Map<string, ChunkRecord>();
    for await (const entry of scan(this.#kv, { prefix })) {
      records.set(
        Buffer.from(entry.key).toString().slice(prefix.length),
        decodeRecord(entry, CHUNK),
      );
    }
    return records;
  }

  #check({ lost, adoptedCopies = 0 }: RepairReport): void {
    this.#counts.adoptedCopies += adoptedCopies;
    const [key] = this.#survivors().find(([each]) => lost.includes(each)) ?? [];
    if (key !== undefined) throw this.#world.violated('no intact object is reported as lost', key);
  }

  #survivors(): [string, Uint8Array][] {
    return [...this.#objects].filter(([, body]) => this.#harms.has(body));
  }

  async #readAll(): Promise<void> {
    for (const [key, body] of this.#survivors()) {
      const found = await (await this.#anyStore().get(key))?.bytes();
      if (found !== undefined && Buffer.compare(found, body) === 0) continue;
      throw this.#world.violated('an object of the backup stays readable', key);
    }
  }

  /** After one repair, the survivors are on three nodes each, and nothing else is on any disk. */
  async #checkConvergence(): Promise<void> {
    const store = this.#anyStore();
    for (const [key, body] of this.#objects) if (!this.#harms.has(body)) await store.delete(key);
    this.#check(await store.repair({ removeOrphans: true }));
    const { chunks, underReplicated, damagedCopies, createdCopies } = await store.repair();
    const files = this.#ids.flatMap((id) =>
      filesIn(this.#world.node(id).disk.fileSystem(), 'chunks'),
    );
    if (underReplicated + damagedCopies + createdCopies > 0 || files.length !== REPLICAS * chunks) {
      const facts = { chunks, files: files.length, underReplicated, damagedCopies, createdCopies };
      throw this.#world.violated('one repair converges', JSON.stringify(facts));
    }
    await this.#readAll();
  }

  /** Also lets the nodes connect. */
  async #untilRunning(): Promise<void> {
    const world = this.#world;
    const areRunning = (): boolean => world.nodes.every(({ state }) => state === 'running');
    await world.runUntil(areRunning, { withinMs: SETTLE_MS });
    await world.runFor(1_000);
  }

  #complete(work: Promise<void>): Promise<void> {
    return complete(this.#world, work);
  }
}
