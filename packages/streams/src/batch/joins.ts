/**
 * The three joins (Kleppmann, "Designing Data-Intensive Applications", chapter 10).
 *
 * - Sort-merge: both sides arrive in one order, with the right rows of a key before its left rows.
 * - Partitioned hash: the right side of a partition arrives first and is kept in a hash table.
 * - Broadcast hash: every task keeps the whole right side, so the left side is not shuffled.
 *
 * Invariant: all three produce the same rows. Only the broadcast join needs a side to fit in memory.
 */
import { StreamsError } from '../errors.ts';
import type { JoinKind } from './dataset.ts';
import { compareKeys, hashKey, hasNull, type Key, KeyTable } from './keys.ts';
import { LEFT, RIGHT, type Side, type Step, selectKey } from './plan.ts';
import type { Segment } from './segments.ts';
import { type Group, type Pages, ShuffleBuffer, sizeOf } from './shuffle.ts';
import type { Workspace } from './workspace.ts';

/** The steps and the sink of a stage. */
export interface Downstream {
  emit(row: unknown): void;
  /** Whether the caller must await `drain` before it emits much more. */
  needsDrain(): boolean;
  drain(): Promise<void>;
}

type BroadcastStep = Extract<Step, { kind: 'broadcast' }>;

const keepsLeft = (type: JoinKind): boolean => type === 'left' || type === 'full';
const keepsRight = (type: JoinKind): boolean => type === 'right' || type === 'full';
const UNMATCHED: readonly unknown[] = [null];

async function emitPairs(
  lefts: readonly unknown[],
  rights: readonly unknown[],
  out: Downstream,
): Promise<void> {
  for (let at = 0; at < lefts.length;) {
    at = pairUntilFull(lefts, at, rights, out);
    if (out.needsDrain()) await out.drain();
  }
}

/** Returns the index of the first left row that it did not pair. */
function pairUntilFull(
  lefts: readonly unknown[],
  start: number,
  rights: readonly unknown[],
  out: Downstream,
): number {
  let at = start;
  do {
    for (let right = 0; right < rights.length; right += 1) out.emit([lefts[at], rights[right]]);
  } while (++at < lefts.length && !out.needsDrain());
  return at;
}

/** The right side of a hash join. */
class BuildTable {
  readonly keys: KeyTable<{ readonly rows: unknown[]; isMatched: boolean }> = new KeyTable();
  bytes = 0;

  add([key, , values]: Group): void {
    const hash = hashKey(key);
    const entry = this.keys.find(key, hash);
    if (entry === undefined) this.keys.insert(key, hash, { rows: values, isMatched: false });
    else for (const value of values) entry.value.rows.push(value);
    this.bytes += sizeOf(values) + (entry === undefined ? 128 + sizeOf(key) : 0);
  }

  probe(key: Key): readonly unknown[] | undefined {
    const entry = this.keys.find(key, hashKey(key));
    if (entry === undefined || hasNull(key)) return undefined;
    entry.value.isMatched = true;
    return entry.value.rows;
  }
}

/** The right side of a broadcast join. */
export class BroadcastTable {
  readonly #step: BroadcastStep;
  readonly #table: BuildTable;
  readonly #unmatched: readonly unknown[];

  private constructor(step: BroadcastStep, table: BuildTable) {
    this.#step = step;
    this.#table = table;
    this.#unmatched = keepsLeft(step.type) ? UNMATCHED : [];
  }

  static async load(
    step: BroadcastStep,
    right: Pages,
    memoryBytes: number,
  ): Promise<BroadcastTable> {
    const table = new BuildTable();
    for await (const page of right) {
      for (const group of page) table.add(group);
      if (table.bytes <= memoryBytes) continue;
      throw new StreamsError(
        'STREAMS_TOO_LARGE',
        `the right side of a broadcast join exceeds memoryBytes (${memoryBytes}): put the smaller ` +
          "side on the right, raise memoryBytes, or use the strategy 'partitioned'",
      );
    }
    return new BroadcastTable(step, table);
  }

  matchesOf(left: unknown): readonly unknown[] {
    return this.#table.probe(selectKey(this.#step.key, left)) ?? this.#unmatched;
  }
}

/** Joins one partition. If its right side exceeds the memory budget, it is sorted and merged. */
export async function partitionedJoin(
  type: JoinKind,
  pages: Pages,
  workspace: Workspace,
  out: Downstream,
): Promise<void> {
  let table = new BuildTable();
  let sorter: Sorter | undefined;
  for await (const page of pages) {
    for (const group of page) {
      const { 0: key, 1: side, 2: values } = group;
      if (sorter !== undefined) sorter.add(group);
      else if (side === LEFT) {
        const rights = table.probe(key) ?? (keepsLeft(type) ? UNMATCHED : undefined);
        if (rights !== undefined) await emitPairs(values, rights, out);
      } else table.add(group);
    }
    if (table.bytes > workspace.memoryBytes) {
      sorter = new Sorter(workspace);
      for (const { key, value } of table.keys.entries) sorter.add([key, RIGHT, value.rows]);
      table = new BuildTable();
    }
    if (sorter !== undefined) await workspace.writer.drain();
  }
  if (sorter !== undefined) return sortMergeJoin(type, await sorter.sorted(), workspace, out);
  if (!keepsRight(type)) return;
  for (const { value } of table.keys.entries) {
    if (!value.isMatched) await emitPairs(UNMATCHED, value.rows, out);
  }
}

/** Sorts the right side of a partition and then its left side, within the memory budget. */
class Sorter {
  readonly #workspace: Workspace;
  readonly #runs: Segment[] = [];
  #side: Side = RIGHT;
  #buffer: ShuffleBuffer;

  constructor(workspace: Workspace) {
    this.#workspace = workspace;
    this.#buffer = this.#newBuffer();
  }

  add([key, side, values]: Group): void {
    if (side !== this.#side) {
      this.#buffer.flush();
      this.#side = side;
      this.#buffer = this.#newBuffer();
    }
    for (const value of values) this.#buffer.add(key, value);
  }

  async sorted(): Promise<Pages> {
    this.#buffer.flush();
    this.#workspace.spills += this.#runs.length;
    await this.#workspace.writer.drain();
    return this.#workspace.merge(this.#runs, 'hashed');
  }

  #newBuffer(): ShuffleBuffer {
    const shuffle = { side: this.#side, order: 'hashed', isPartitioned: false } as const;
    return new ShuffleBuffer(shuffle, 1, this.#workspace.memoryBytes, (_, pages) => {
      this.#runs.push(this.#workspace.writeRun(pages));
    });
  }
}

/**
 * Joins two inputs that are sorted by key, holding the right rows of the current key in memory. If
 * one key has more right rows than the memory budget allows, they are written to the scratch store,
 * and read again for each group of left rows (a block nested-loop join).
 */
export async function sortMergeJoin(
  type: JoinKind,
  pages: Pages,
  workspace: Workspace,
  out: Downstream,
): Promise<void> {
  let current: Key | undefined;
  let spilled: Segment[] = [];
  let held: Group[] = [];
  let heldBytes = 0;
  let isMatched = false;
  const hasRights = (): boolean => held.length + spilled.length > 0;
  const pairWithRights = async (lefts: readonly unknown[]): Promise<void> => {
    if (spilled.length > 0) {
      for await (const page of workspace.read(spilled)) {
        for (const group of page) await emitPairs(lefts, group[2], out);
      }
    }
    for (const group of held) await emitPairs(lefts, group[2], out);
  };
  const hasUnmatchedRights = (): boolean => keepsRight(type) && !isMatched && hasRights();
  for await (const page of pages) {
    for (const group of page) {
      const { 0: key, 1: side, 2: values } = group;
      if (current === undefined || compareKeys(key, current) !== 0) {
        if (hasUnmatchedRights()) await pairWithRights(UNMATCHED);
        current = key;
        spilled = [];
        held = [];
        heldBytes = 0;
        isMatched = false;
      }
      if (side === RIGHT) {
        held.push(group);
        heldBytes += sizeOf(values);
        if (heldBytes <= workspace.memoryBytes) continue;
        spilled.push(workspace.writeRun(held.map((each) => [each])));
        [held, heldBytes] = [[], 0];
        workspace.spills += 1;
        await workspace.writer.drain();
      } else if (hasRights() && !hasNull(key)) {
        isMatched = true;
        await pairWithRights(values);
      } else if (keepsLeft(type)) await emitPairs(values, UNMATCHED, out);
    }
  }
  if (hasUnmatchedRights()) await pairWithRights(UNMATCHED);
}
