/** Clients that read, write and delete a few keys through any node, and check every read. */
import { type Entry, type Kv, KvError, type Version } from '@ds/kv';
import {
  drawOne,
  History,
  type KvInput,
  type KvOutput,
  type Random,
  recordKv,
  type World,
} from '@ds/sim';
import {
  checkCausalRead,
  checkLastWinsRead,
  type ReadRecord,
  type WriteRecord,
} from './causal-history.ts';
import { elements, type SimulatedCluster } from './cluster.ts';

export type Conflicts = 'siblings' | 'merge' | 'last-wins';

export const KEYS: readonly string[] = ['a', 'b', 'c', 'd', 'e', 'f'];

/** What a client knows about a key, from a read or from its own put. */
interface Context {
  readonly version: Version;
  readonly ids: readonly number[];
}

export class Workload {
  readonly counts = { writes: 0, deletes: 0, freshReads: 0, conflicts: 0, failedCalls: 0 };
  readonly history: History<KvInput, KvOutput> = new History();
  /** The first violation. It is thrown by the scenario, since clients run in the background. */
  failure: unknown;
  /** Quorum reads that start while this is false may be stale. */
  expectFresh = true;
  readonly #cluster: SimulatedCluster;
  readonly #world: World;
  readonly #random: Random;
  readonly #conflicts: Conflicts;
  readonly #writes = new Map(KEYS.map((key) => [key, [] as WriteRecord[]]));
  readonly #contexts = new Map(KEYS.map((key) => [key, [] as Context[]]));
  /** The virtual time of each position in the global order. */
  readonly #times: number[] = [];
  #lastId = 0;

  constructor(cluster: SimulatedCluster, conflicts: Conflicts) {
    this.#cluster = cluster;
    this.#world = cluster.world;
    this.#random = cluster.world.fork('workload');
    this.#conflicts = conflicts;
  }

  /** Starts one random operation on `node`, without waiting for it. */
  step(node: string): void {
    const random = this.#random;
    // The last keys are rarely written, so their tombstones are collected and faults stay visible.
    const key = KEYS[Math.floor(random() ** 2 * KEYS.length)]!;
    const choice = random();
    const operate = async (): Promise<unknown> => {
      if (choice < 0.25) return this.read(node, drawOne(random, KEYS));
      if (choice < 0.3) return this.#readRange(node);
      if (choice < 0.35) return this.read(node, key, 'stale');
      if (choice < 0.45) return this.write(node, key, 'put');
      if (choice < 0.55) return this.write(node, key, 'delete');
      // Some clients act on a version that they obtained long ago.
      const known = this.#contexts.get(key)!;
      const isOld = known.length > 0 && random() < 0.3;
      const context = isOld ? drawOne(random, known) : await this.read(node, key);
      if (!this.#cluster.isRunning(node)) return;
      return this.write(node, key, choice < 0.85 ? 'put' : 'delete', context);
    };
    operate().catch((error: unknown) => {
      if (isExpected(error)) this.counts.failedCalls += 1;
      else this.failure ??= error;
    });
  }

  async read(
    node: string,
    key: string,
    consistency: 'quorum' | 'stale' = 'quorum',
  ): Promise<Context | undefined> {
    const start = this.#tick();
    const fresh = consistency === 'quorum' && this.expectFresh;
    const entry = await this.#kv(node).get(key, { consistency });
    const ids = idsOf(entry);
    this.#check(key, { node, ids, start, end: this.#tick(), fresh: fresh && this.expectFresh });
    if (entry === undefined) return undefined;
    const context = { version: entry.version, ids };
    this.#contexts.get(key)!.push(context);
    return context;
  }

  async write(node: string, key: string, type: 'put' | 'delete', context?: Context): Promise<void> {
    const kv = this.#kv(node);
    const isCausal = this.#conflicts !== 'last-wins';
    const ack = this.#random() < 0.2 ? 'one' : 'quorum';
    const id = type === 'put' ? ++this.#lastId : undefined;
    const replaces = isCausal && (context?.ids ?? (type === 'put' && []));
    const write: WriteRecord = {
      id,
      replaces: replaces || 'visible',
      outcome: 'possible',
      start: this.#tick(),
      end: Number.POSITIVE_INFINITY,
    };
    this.#writes.get(key)!.push(write);
    const options = { ack, ...(isCausal && context && { replaces: context.version }) } as const;
    // Without a version to replace, a write supersedes only what its own quorum reports.
    const wasFresh = this.expectFresh;
    try {
      if (id === undefined) await kv.delete(key, options);
      else {
        const version = await kv.put(key, String(id), options);
        this.#contexts.get(key)!.push({ version, ids: [id] });
      }
      const isComplete = write.replaces !== 'visible' || (wasFresh && this.expectFresh);
      if (ack === 'quorum' && isComplete) write.outcome = 'durable';
      this.counts[type === 'put' ? 'writes' : 'deletes'] += 1;
    } catch (error) {
      if (error instanceof KvError && error.code !== 'KV_UNCERTAIN') write.outcome = 'rejected';
      throw error;
    } finally {
      write.end = this.#tick();
    }
  }

  async #readRange(node: string): Promise<void> {
    const start = this.#tick();
    const wasFresh = this.expectFresh;
    const { entries } = await this.#kv(node).range();
    const read = { node, start, end: this.#tick(), fresh: wasFresh && this.expectFresh };
    for (const key of KEYS) {
      const entry = entries.find((each) => elements(each.key)[0] === key);
      this.#check(key, { ...read, ids: idsOf(entry) });
    }
  }

  #check(key: string, read: ReadRecord): void {
    const writes = this.#writes.get(key)!;
    if (read.fresh) this.counts.freshReads += 1;
    if (read.ids.length > 1) this.counts.conflicts += 1;
    const violation =
      this.#conflicts === 'last-wins'
        ? checkLastWinsRead(writes, read)
        : checkCausalRead(writes, read);
    if (violation === undefined) return;
    const span = ({ start, end }: { start: number; end: number }): string =>
      `${start}..${end} (${this.#times[start]?.toFixed(0)}..${this.#times[end]?.toFixed(0)} ms)`;
    const history = writes.map(
      (write) =>
        `\n  ${span(write)} ${write.id ?? 'delete'} replaces [${write.replaces}]: ${write.outcome}`,
    );
    const message = `${violation.message}: a read of '${key}' at ${span(read)} returned [${read.ids}]`;
    throw this.#world.violated(violation.property, message + history.join(''), read.node);
  }

  #kv(node: string): Kv {
    return recordKv(this.#cluster.node(node), this.history);
  }

  #tick(): number {
    return this.#times.push(this.#world.now) - 1;
  }
}

export function idsOf(entry: Entry | undefined): number[] {
  if (entry === undefined) return [];
  return (entry.siblings ?? [entry.value]).flatMap(elements).map(Number);
}

export function isExpected(error: unknown): boolean {
  return error instanceof KvError && ['KV_UNAVAILABLE', 'KV_UNCERTAIN'].includes(error.code);
}
