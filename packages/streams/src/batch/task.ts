/**
 * One attempt of a task: a stage applied to one split or partition, in a thread or in the caller.
 *
 * Invariant: an attempt writes only its own blocks, which no task reads before the coordinator has
 * accepted its result. A failed or duplicate attempt therefore has no effect.
 */
import { StreamsError, type StreamsErrorCode } from '../errors.ts';
import { readSplit, type Split } from './formats/input.ts';
import type { ReadObject } from './formats/objects.ts';
import type { Plan, Plans } from './plan.ts';
import {
  type BlockRange,
  type Location,
  LostSegment,
  type Segment,
  type SegmentWriter,
} from './segments.ts';
import { ShuffleBuffer, sizeOf } from './shuffle.ts';
import { mergeRange, writeIndexedRun } from './sort-ranges.ts';
import { functionFailed, runStage, type StageData } from './stage.ts';
import { Warnings } from './warnings.ts';
import { type BlockIo, Workspace } from './workspace.ts';

export interface Task extends Location {
  /** The export of the job file. */
  readonly exportName: string;
  readonly fingerprint: number;
  readonly fileChecksum: number | null;
  readonly stage: number;
  /** The position of the task in its stage. */
  readonly partition: number;
  readonly partitions: number;
  readonly memoryBytes: number;
  /**
   * What the task reads. It is either `split`, a part of an input file, or else `runs`, the sorted
   * output of earlier tasks for one partition or for a whole sort.
   */
  readonly split: Split | null;
  readonly runs: readonly Segment[];
  /** The right side of each broadcast join. */
  readonly broadcasts: readonly (readonly Segment[])[];
}

type Run = BlockRange & { readonly partition: number };

export interface TaskOutput {
  readonly kind: 'done';
  /** The runs of a shuffle, or the JSON lines of the result as partition 0. */
  readonly runs: readonly Run[];
  /** A checksum of all that the attempt wrote. */
  readonly digest: number;
  readonly rowsRead: number;
  readonly rowsSkipped: number;
  readonly rowsWritten: number;
  readonly bytes: number;
  readonly spills: number;
  readonly warnings: readonly string[];
}

export interface TaskFailure {
  readonly kind: 'failed';
  /** Set if another attempt would fail in the same way. */
  readonly code: StreamsErrorCode | null;
  readonly message: string;
  /** The stack of the error that a function threw. */
  readonly stack: string | null;
  /** The session whose data could not be read. */
  readonly lostSession: string | null;
}

export type Outcome = TaskOutput | TaskFailure;

export interface TaskIo extends BlockIo {
  readonly readObject: ReadObject;
  /** Reports the input rows read so far. Rejects if the task is cancelled. */
  progress(rowsRead: number): Promise<void>;
}

const MAX_TEXT_LENGTH = 4_000;
const ROWS_PER_REPORT = 32_768;
/** Rows of the result are encoded in batches of about this many characters. */
const RESULT_BATCH_LENGTH = 16_384;

/** Never rejects. */
export async function runTask(plans: Plans, task: Task, io: TaskIo): Promise<Outcome> {
  try {
    return await attempt(matchingPlan(plans, task), task, io);
  } catch (error) {
    return failureOf(error);
  }
}

export function matchingPlan(
  plans: Plans,
  {
    worker,
    exportName,
    fingerprint,
    fileChecksum,
  }: Pick<Task, 'worker' | 'exportName' | 'fingerprint' | 'fileChecksum'>,
): Plan {
  const plan = plans.get(exportName);
  // A job that was given as a dataset has no file to compare.
  const isSameFile =
    fileChecksum === null || plan?.fileChecksum === null || plan?.fileChecksum === fileChecksum;
  if (plan?.fingerprint === fingerprint && isSameFile) return plan;
  throw new StreamsError(
    'STREAMS_JOB_MISMATCH',
    `worker '${worker}' has ${plan ? 'another version of the' : 'no'} job '${exportName}': ` +
      'restart the workers and the caller with the same job file',
  );
}

async function attempt(plan: Plan, task: Task, io: TaskIo): Promise<TaskOutput> {
  const stage = plan.stages[task.stage]!;
  const { source, shuffle } = stage;
  const { worker, session, memoryBytes } = task;
  const workspace = new Workspace({ worker, session, attempt: task.attempt }, memoryBytes, io);
  const { writer } = workspace;
  const runs: Run[] = [];
  const warnings = new Warnings();
  let rowsRead = 0;
  let rowsSkipped = 0;
  const onSkip = (): void => {
    rowsSkipped += 1;
  };
  const data: StageData = {
    async *rows() {
      if (source.kind !== 'input' || task.split === null) throw new Error('a task has no split');
      let reported = 0;
      const batches = readSplit(task.split, source.options, io.readObject, warnings.add, onSkip);
      for await (const rows of batches) {
        rowsRead += rows.length;
        yield rows;
        if (rowsRead - reported >= ROWS_PER_REPORT) await io.progress((reported = rowsRead));
      }
    },
    groups() {
      if (source.kind === 'sort') return mergeRange(workspace, task.runs, source.order, task);
      if (source.kind === 'partitioned' || source.kind === 'gather')
        return workspace.read(task.runs);
      return workspace.merge(task.runs, 'hashed');
    },
    broadcast: (index) => workspace.read(task.broadcasts[index]!),
  };
  const buffer =
    shuffle &&
    new ShuffleBuffer(shuffle, task.partitions, memoryBytes, (partition, pages) => {
      const isSort = shuffle.order === 'ascending' || shuffle.order === 'descending';
      const { first, count } = isSort ? writeIndexedRun(writer, pages) : workspace.writeRun(pages);
      runs.push({ partition, first, count });
    });
  const sink = buffer ?? new ResultBuffer(writer, runs);
  const rowsWritten = await runStage(stage, data, workspace, sink, writer);
  try {
    sink.flush();
  } catch (cause) {
    throw functionFailed(stage, cause);
  }
  await writer.drain();
  const spills = workspace.spills + (buffer?.spills ?? 0);
  const { digest, bytes } = writer;
  return {
    kind: 'done',
    runs,
    digest,
    rowsRead,
    rowsSkipped,
    rowsWritten,
    bytes,
    spills,
    warnings: warnings.list(),
  };
}

/** Writes the rows of the result as JSON lines, and appends their blocks to `runs`. */
class ResultBuffer {
  readonly #writer: SegmentWriter;
  readonly #runs: Run[];
  #lines = '';

  constructor(writer: SegmentWriter, runs: Run[]) {
    this.#writer = writer;
    this.#runs = runs;
  }

  addRow(row: unknown): void {
    this.#lines += resultLine(row);
    if (this.#lines.length >= RESULT_BATCH_LENGTH) this.flush();
  }

  /**
   * Ends the current segment after each batch of result rows. A segment must be consecutive blocks,
   * and a join may write spilled data between two batches.
   */
  flush(): void {
    const runs = this.#runs;
    this.#writer.write(this.#lines);
    this.#lines = '';
    const { first, count } = this.#writer.end();
    const last = runs.at(-1);
    if (last === undefined || last.first + last.count !== first) {
      runs.push({ partition: 0, first, count });
    } else runs[runs.length - 1] = { ...last, count: last.count + count };
  }
}

/** @throws {TypeError} if the row is not JSON data */
export function resultLine(row: unknown): string {
  sizeOf(row);
  return `${JSON.stringify(row)}\n`;
}

export function failureOf(error: unknown): TaskFailure {
  const clip = (text: string): string => text.slice(0, MAX_TEXT_LENGTH).toWellFormed();
  const code = error instanceof StreamsError ? error.code : null;
  const stack = code === 'STREAMS_FUNCTION_FAILED' && ((error as Error).cause as Error)?.stack;
  return {
    kind: 'failed',
    code,
    message: clip(error instanceof Error ? error.message : String(error)),
    stack: typeof stack === 'string' ? clip(stack) : null,
    lostSession: error instanceof LostSegment ? error.session : null,
  };
}

/** Rebuilds an error that has crossed a thread or the network. */
export function errorOf({ code, message, stack }: TaskFailure): Error {
  if (code === null) return new Error(message);
  if (stack === null) return new StreamsError(code, message);
  const cause = Object.assign(new Error(stack.split('\n')[0]!.replace(/^\w*Error: /, '')), {
    stack,
  });
  return new StreamsError(code, message, { cause });
}
