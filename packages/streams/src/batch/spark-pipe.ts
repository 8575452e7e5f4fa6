/**
 * Runs one task as a filter of text lines, for Spark's `RDD.pipe`. Spark does the scheduling and
 * the shuffle; docs/spark.md describes the lines.
 *
 * Invariant: input counts as complete only if it ends with the line `end`. A pipe that closes
 * early looks like a short partition, and would otherwise produce a wrong result without an error.
 */

import { readSplit, type Split } from './formats/input.ts';
import { type BatchObjects, objectReader } from './formats/objects.ts';
import { type Key, sortableText } from './keys.ts';
import { broadcastsOf, type Plans, type Shuffle } from './plan.ts';
import type { JobSpec } from './scheduler.ts';
import type { Scratch } from './scratch.ts';
import { linesOf } from './segments.ts';
import { type Group, type Pages, ShuffleBuffer } from './shuffle.ts';
import { functionFailed, runStage, type StageData } from './stage.ts';
import { matchingPlan, resultLine } from './task.ts';
import { Workspace } from './workspace.ts';

/** The first line of a task's input. */
interface Header {
  readonly job: Pick<JobSpec, 'exportName' | 'partitions' | 'memoryBytes'> & {
    readonly fingerprint: number;
    readonly fileChecksum: number | null;
  };
  readonly stage: number;
  readonly task: number;
  readonly split: Split | null;
  /** How many lines follow for each broadcast join. */
  readonly broadcasts: readonly number[];
}

export interface PipeOptions {
  readonly plans: Plans;
  readonly objects: BatchObjects;
  readonly scratch: Scratch;
  readonly input: AsyncIterable<Uint8Array>;
  write(bytes: Uint8Array): Promise<void>;
  warn(message: string): void;
}

const END = 'end';
const CHUNK_LENGTH = 65_536;

/** What the launcher needs to build the graph of RDDs. */
export function describeJob({
  plan,
  splits,
  exportName,
  partitions,
  memoryBytes,
}: JobSpec): object {
  const stages = plan.stages.map((stage, index) => ({
    name: stage.name,
    splits: splits.get(index)?.map(({ split }) => split) ?? null,
    parents: stage.parents,
    broadcasts: broadcastsOf(stage),
    isSort: stage.source.kind === 'sort',
  }));
  const { fingerprint, fileChecksum } = plan;
  return { job: { exportName, fingerprint, fileChecksum, partitions, memoryBytes }, stages };
}

/** Yields the lines before `end`. */
export async function* linesUntilEnd(input: AsyncIterable<Uint8Array>): AsyncGenerator<string[]> {
  for await (const lines of linesOf(input)) {
    const end = lines.indexOf(END);
    if (end !== 0) yield end < 0 ? lines : lines.slice(0, end);
    if (end >= 0) return;
  }
  throw new Error(`the input ended without the line '${END}', because an earlier step failed`);
}

export async function pipeStage(options: PipeOptions): Promise<void> {
  const { scratch } = options;
  const input = new LineReader(linesUntilEnd(options.input));
  const header = JSON.parse((await input.take(1))[0] ?? '') as Header;
  const { partitions, memoryBytes } = header.job;
  const plan = matchingPlan(options.plans, { ...header.job, worker: 'spark' });
  const stage = plan.stages[header.stage]!;
  const { source, shuffle } = stage;
  const workspace = new Workspace({ worker: 'spark', session: 'pipe', attempt: 0 }, memoryBytes, {
    writeBlocks: (first, blocks) => scratch.put('pipe', 0, first, blocks),
    readBlocks: async ({ first }) =>
      [scratch.get('pipe', 0, first)].filter((it) => it !== undefined),
  });
  const data: StageData = {
    async *rows() {
      if (source.kind !== 'input' || header.split === null) return;
      yield* readSplit(header.split, source.options, objectReader(options.objects), options.warn);
    },
    groups: () => input.groups(Number.POSITIVE_INFINITY),
    broadcast: (index) => input.groups(header.broadcasts[index]!),
  };
  // Encoded text waits outside the heap until standard output takes it.
  const chunks: Uint8Array[] = [];
  let text = '';
  const print = (line: string, isLast = false): void => {
    text += line;
    if (text.length < CHUNK_LENGTH && !isLast) return;
    chunks.push(new TextEncoder().encode(text));
    text = '';
  };
  const drain = async (): Promise<void> => {
    for (const chunk of chunks.splice(0)) await options.write(chunk);
  };
  let sequence = 0;
  const buffer =
    shuffle &&
    new ShuffleBuffer(shuffle, partitions, memoryBytes, (partition, pages) => {
      const printGroup = (key: Key, json: string): void =>
        print(`${partition}\t${sortKey(shuffle, key, header, sequence++)}\t${json}\n`);
      for (const page of pages) {
        if (!Array.isArray(page)) printGroup(page.key, page.json);
        else for (const group of page) printGroup(group[0], JSON.stringify(group));
      }
    });
  const sink = buffer ?? { addRow: (row: unknown) => print(resultLine(row)) };
  await runStage(stage, data, workspace, sink, {
    get needsDrain() {
      return chunks.length > 0;
    },
    drain,
  });
  if ((await input.take(1)).length > 0)
    throw new Error('the input has more lines than the task reads');
  try {
    buffer?.flush();
  } catch (cause) {
    throw functionFailed(stage, cause);
  }
  print('', true);
  await drain();
}

/** These texts sort by key, side, stage, task and position. */
function sortKey(
  { order, side }: Shuffle,
  key: Key,
  { stage, task }: Header,
  sequence: number,
): string {
  const prefix = order === 'none' ? '' : sortableText(key, order === 'descending');
  const hex = (number: number): string => number.toString(16).padStart(8, '0');
  return `${prefix}${side}${hex(stage)}${hex(task)}${hex(sequence)}`;
}

class LineReader {
  readonly #batches: AsyncIterator<string[]>;
  #lines: string[] = [];

  constructor(batches: AsyncIterator<string[]>) {
    this.#batches = batches;
  }

  /** Returns up to `count` lines, and none only at the end. */
  async take(count: number): Promise<string[]> {
    if (this.#lines.length === 0) this.#lines = (await this.#batches.next()).value ?? [];
    return this.#lines.splice(0, count);
  }

  async *groups(count: number): Pages {
    for (let left = count; left > 0;) {
      const lines = await this.take(left);
      if (lines.length === 0) return;
      left -= lines.length;
      yield lines.map((line) => JSON.parse(line) as Group);
    }
  }
}
