/**
 * Repair compares the name node's records with the data nodes' files. One pass covers the store:
 * it collects garbage, and then, shard by shard, repairs chunks and looks for orphans.
 *
 * In the background, the first node of the view that responds and can repair runs the passes. That
 * election only saves work: concurrent passes are safe.
 *
 * Cost: a scan of the chunk records and a listing of each node's files, with 1/256 of both in memory.
 * Data is read only to scrub or copy it.
 */
import type { Timer } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { problem } from '../diagnostics.ts';
import { ObjectsError } from '../errors.ts';
import type { Context } from './context.ts';
import { GarbageCollector } from './garbage-collector.ts';
import type { Responses } from './protocol.ts';
import { blobOf, type Chunk, copyName, parseCopyName, type Replica } from './records.ts';
import { repairChunk } from './repair-chunk.ts';
import { RepairPass, type RepairReport } from './repair-pass.ts';

export interface PassSettings {
  /** The probability that a chunk which seems healthy is scrubbed. */
  readonly scrubShare: number;
  readonly retentionMs: number;
  readonly lostAfterMs: number;
  readonly removeOrphans: boolean;
}

/** What a pass learned before it visits the shards. */
interface Survey {
  readonly statuses: ReadonlyMap<string, Responses['status']>;
  readonly awaited: ReadonlySet<string>;
  readonly dead: ReadonlySet<string>;
  readonly settings: PassSettings;
}

const CONCURRENT_CHUNKS = 4;
/** How many dead blobs a starting node removes. */
const MAX_OVERDUE_BLOBS = 10_000;

export class Repairer {
  lastReport: RepairReport | undefined;
  /** Why the last background pass failed. Another node takes over while this is set. */
  lastError: unknown;
  readonly #context: Context;
  readonly #collector: GarbageCollector;
  #absentSince = new Map<string, number>();
  #previous: Promise<unknown> = Promise.resolve();
  #timer: Timer | undefined;

  constructor(context: Context) {
    this.#context = context;
    this.#collector = new GarbageCollector(context);
  }

  /** Runs a pass after any that this node is already running. */
  async run(settings: PassSettings, signal: AbortSignal): Promise<RepairReport> {
    const previous = this.#previous;
    const pass = orAborted(previous, signal).then(() => this.#pass(settings, signal));
    this.#previous = Promise.allSettled([previous, pass]).then(() => {});
    return (this.lastReport = await pass);
  }

  /** Runs passes until `signal` aborts, each `intervalMs` after the end of the last. */
  start(intervalMs: number, settings: PassSettings, signal: AbortSignal): void {
    const { clock, peers } = this.#context;
    const tick = async (): Promise<void> => {
      try {
        if (await this.#isElected(signal)) await this.run(settings, signal);
        this.lastError = undefined;
      } catch (error) {
        if (signal.aborted) return;
        this.lastError = error;
        problem.publish({ node: peers.self, error });
      }
      if (!signal.aborted) this.start(intervalMs, settings, signal);
    };
    this.#timer = clock.setTimer(intervalMs, () => void tick());
  }

  /**
   * Removes the blobs that have been dead for `ageMs`. A pass measures ages from this process's start,
   * so nodes that only ever run briefly would keep all garbage. An abort leaves the rest to the next
   * start. Never rejects.
   */
  async collectOverdue(ageMs: number, signal: AbortSignal): Promise<void> {
    const { nameNode, clock, peers } = this.#context;
    try {
      const dead = await nameNode.deadBefore(clock.now() - ageMs, MAX_OVERDUE_BLOBS, signal);
      if (dead.length === 0 || signal.aborted) return;
      await this.#collector.removeAll(new RepairPass(this.#context, signal), dead);
    } catch (error) {
      if (!signal.aborted) problem.publish({ node: peers.self, error });
    }
  }

  /** Call it after the signals of all passes have aborted. */
  async close(): Promise<void> {
    this.#timer?.cancel();
    await this.#previous;
  }

  async #isElected(signal: AbortSignal): Promise<boolean> {
    const pass = new RepairPass(this.#context, signal);
    for (const { id } of pass.view.nodes) {
      if (id === this.#context.peers.self) return true;
      if ((await pass.ask(id, { type: 'status' }))?.repairs) return false;
    }
    return false;
  }

  async #pass(settings: PassSettings, signal: AbortSignal): Promise<RepairReport> {
    const { nameNode, store } = this.#context;
    const found = await nameNode.identity(signal);
    if (found !== store) {
      const message =
        `the Kv now holds ${found ? `store ${found}` : 'no store'}, not store ${store}; ` +
        'nothing was repaired or removed. Restore its data';
      throw new ObjectsError('OBJECTS_FOREIGN', message);
    }
    const pass = new RepairPass(this.#context, signal);
    const statuses = await this.#statuses(pass);
    const awaited = this.#awaited(pass, settings.lostAfterMs);
    const dead = await this.#collector.collect(pass, settings.retentionMs);
    const survey: Survey = { statuses, awaited, dead, settings };

    const unvisited = new Set([...statuses.values()].flatMap(({ shards }) => shards));
    for await (const [shard, chunks] of byShard(nameNode.chunks(signal))) {
      unvisited.delete(shard);
      await this.#visit(pass, survey, shard, chunks);
    }
    for (const shard of unvisited) await this.#visit(pass, survey, shard, []);
    return pass.report;
  }

  async #statuses(pass: RepairPass): Promise<Survey['statuses']> {
    const { nodes } = pass.view;
    const all = await Promise.all(nodes.map(({ id }) => pass.ask(id, { type: 'status' })));
    return new Map(all.flatMap((status, at) => (status ? [[nodes[at]!.id, status] as const] : [])));
  }

  /** A node that is only restarting should not have its whole disk copied. */
  #awaited(pass: RepairPass, lostAfterMs: number): Set<string> {
    const now = this.#context.clock.monotonic();
    const absent = pass.report.unreachable;
    this.#absentSince = new Map(absent.map((node) => [node, this.#absentSince.get(node) ?? now]));
    return new Set(absent.filter((node) => now - this.#absentSince.get(node)! < lostAfterMs));
  }

  async #visit(pass: RepairPass, survey: Survey, shard: string, chunks: Chunk[]): Promise<void> {
    const { statuses, awaited, dead, settings } = survey;
    // Inventories only select the chunks to look at. Every change follows a fresh verification.
    const filesOf = new Map<string, Replica[]>();
    const inventories = await Promise.all(
      [...statuses].map(async ([node, { shards }]) => ({
        node,
        names: shards.includes(shard) ? await inventoryOf(pass, node, shard) : [],
      })),
    );
    for (const { node, names } of inventories) {
      for (const { chunk, generation } of names.map(parseCopyName)) {
        filesOf.set(chunk, [...(filesOf.get(chunk) ?? []), { node, generation }]);
      }
    }
    const queue = chunks.filter(({ id }) => !dead.has(blobOf(id)));
    pass.report.chunks += queue.length;
    const work = async (): Promise<void> => {
      for (let chunk = queue.pop(); chunk; chunk = queue.pop()) {
        const { id } = chunk;
        const files = filesOf.get(id) ?? [];
        const unsuspected = files.filter(
          ({ node, generation }) => !statuses.get(node)!.corrupt.includes(copyName(id, generation)),
        );
        const scrub = this.#context.random() < settings.scrubShare;
        await repairChunk(this.#context, pass, { chunk, files, unsuspected, awaited, scrub });
      }
    };
    // No worker may outlive a failed pass.
    const results = await Promise.allSettled(Array.from({ length: CONCURRENT_CHUNKS }, work));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    await this.#findOrphans(pass, survey, chunks, inventories);
  }

  /** Counts, or on request removes, the files of blobs that the name node does not know. */
  async #findOrphans(
    pass: RepairPass,
    { dead, settings }: Survey,
    chunks: readonly Chunk[],
    inventories: readonly { node: string; names: readonly string[] }[],
  ): Promise<void> {
    const { nameNode } = this.#context;
    const recorded = new Set(chunks.map(({ id }) => id));
    const verdicts = new Map<string, boolean>();
    const isOrphan = async (blob: string): Promise<boolean> => {
      if (!verdicts.has(blob)) {
        const state = await nameNode.stateOf(blob, pass.signal);
        // An open upload is no orphan: its chunks reach the disks before their records exist.
        verdicts.set(blob, state === 'unknown');
      }
      return verdicts.get(blob)!;
    };
    for (const { node, names } of inventories) {
      const doomed: string[] = [];
      for (const name of names) {
        if (dead.has(blobOf(name)) || recorded.has(parseCopyName(name).chunk)) continue;
        if (!(await isOrphan(blobOf(name)))) continue;
        if (settings.removeOrphans) doomed.push(name);
        else pass.report.orphans += 1;
      }
      await pass.remove(node, doomed);
    }
  }
}

async function inventoryOf(pass: RepairPass, node: string, shard: string): Promise<string[]> {
  const names: string[] = [];
  for (;;) {
    const page = await pass.ask(node, { type: 'inventory', shard, after: names.at(-1) ?? '' });
    names.push(...(page?.names ?? []));
    if (!page?.more) return names;
  }
}

async function* byShard(chunks: AsyncIterable<Chunk>): AsyncGenerator<[string, Chunk[]]> {
  let group: [string, Chunk[]] | undefined;
  for await (const chunk of chunks) {
    const shard = chunk.id.slice(0, 2);
    if (group?.[0] !== shard) {
      if (group) yield group;
      group = [shard, []];
    }
    group[1].push(chunk);
  }
  if (group) yield group;
}
