/**
 * Runs the operators of a stage over one split or partition. Rows are pushed through the steps
 * synchronously. The caller supplies the data and takes the output, so the same code runs under
 * this package's coordinator and under Spark.
 *
 * The path of a row has no closure of its task. V8 would specialize the code for that closure, and
 * so compile it again for each task, on a core that another task needs.
 */
import { isPromise, show } from '@ds/internal';
import { StreamsError } from '../errors.ts';
import type { Reducer, RowFunction } from './dataset.ts';
import { BroadcastTable, type Downstream, partitionedJoin, sortMergeJoin } from './joins.ts';
import { compareKeys, type Key } from './keys.ts';
import type { Stage, Step } from './plan.ts';
import type { Group, Pages } from './shuffle.ts';
import type { Workspace } from './workspace.ts';

/** Takes the rows that leave a stage. */
export interface Sink {
  addRow(row: unknown): void;
}

/** Where a sink's bytes wait. */
export interface Backpressure {
  readonly needsDrain: boolean;
  drain(): Promise<void>;
}

/** A step in one shape for all kinds. */
interface Operator {
  readonly kind: Step['kind'];
  readonly call: RowFunction | undefined;
  readonly table: BroadcastTable | undefined;
  /** The rows that a limit still lets through. */
  remaining: number;
}

export interface StageData {
  /** The rows of the split, if the stage reads an input. */
  rows(): AsyncIterable<readonly unknown[]>;
  /** The groups of the partition. They are sorted, except for a hash join or a gather. */
  groups(): Pages;
  /** The right side of the stage's broadcast join with this index. */
  broadcast(index: number): Pages;
}

/** Returns the number of rows that the sink took. */
export async function runStage(
  stage: Stage,
  data: StageData,
  workspace: Workspace,
  sink: Sink,
  backpressure: Backpressure,
): Promise<number> {
  const operators: Operator[] = [];
  let broadcasts = 0;
  for (const step of stage.steps) {
    const table =
      step.kind === 'broadcast'
        ? await BroadcastTable.load(step, data.broadcast(broadcasts++), workspace.memoryBytes)
        : undefined;
    const call = 'call' in step ? step.call : undefined;
    operators.push({ kind: step.kind, call, table, remaining: 'count' in step ? step.count : 0 });
  }
  const out = new OperatorChain(stage, operators, sink, backpressure);
  const { source } = stage;
  if (source.kind === 'input') {
    for await (const rows of data.rows()) {
      await emitAll(rows, out);
      if (out.isLimitReached) break;
    }
  } else if (source.kind === 'sort' || source.kind === 'gather') {
    for await (const page of data.groups()) await emitAll(valuesOf(page), out);
  } else if (source.kind === 'reduce') await reduceGroups(stage, source.reduce, data.groups(), out);
  else {
    const join = source.kind === 'partitioned' ? partitionedJoin : sortMergeJoin;
    await join(source.type, data.groups(), workspace, out);
  }
  return out.rowsWritten;
}

class OperatorChain implements Downstream {
  rowsWritten = 0;
  /** No further row of the source can reach the sink. */
  isLimitReached = false;
  readonly #stage: Stage;
  readonly #operators: readonly Operator[];
  readonly #sink: Sink;
  readonly #backpressure: Backpressure;

  constructor(
    stage: Stage,
    operators: readonly Operator[],
    sink: Sink,
    backpressure: Backpressure,
  ) {
    this.#stage = stage;
    this.#operators = operators;
    this.#sink = sink;
    this.#backpressure = backpressure;
  }

  emit(row: unknown): void {
    if (this.isLimitReached) return;
    try {
      this.#push(row, 0);
    } catch (cause) {
      throw functionFailed(this.#stage, cause, ` on the row ${excerpt(row)}`);
    }
  }

  needsDrain(): boolean {
    return this.#backpressure.needsDrain;
  }

  drain(): Promise<void> {
    return this.#backpressure.drain();
  }

  /** Passes a row through the operators from `first` on. */
  #push(input: unknown, first: number): void {
    let row = input;
    for (let at = first; at < this.#operators.length; at += 1) {
      const { kind, call, table } = this.#operators[at]!;
      if (kind === 'map') {
        row = call!(row);
        if (row === undefined || isPromise(row)) throw returned(kind, 'a row', row);
      } else if (kind === 'filter') {
        const isKept = call!(row);
        if (isPromise(isKept)) throw returned(kind, 'true or false', isKept);
        if (!isKept) return;
      } else if (kind === 'limit') {
        const remaining = --this.#operators[at]!.remaining;
        if (remaining <= 0) this.isLimitReached = true;
        if (remaining < 0) return;
      } else {
        if (kind === 'flatMap') this.#pushEach(call!(row) as Iterable<unknown> | null, at + 1);
        else for (const match of table!.matchesOf(row)) this.#push([row, match], at + 1);
        return;
      }
    }
    this.rowsWritten += 1;
    this.#sink.addRow(row);
  }

  #pushEach(rows: Iterable<unknown> | null, first: number): void {
    // A string is iterable too, but its characters are never what was meant.
    if (typeof rows !== 'object' || rows?.[Symbol.iterator] === undefined) {
      throw returned('flatMap', 'an array or another iterable', rows);
    }
    for (const row of rows) this.#push(row, first);
  }
}

function returned(step: string, expected: string, result: unknown): TypeError {
  return new TypeError(`the function of ${step} must return ${expected}, got ${show(result)}`);
}

/** Several times as fast as `flatMap`. */
function valuesOf(page: readonly Group[]): unknown[] {
  const values: unknown[] = [];
  for (const group of page) for (const value of group[2]) values.push(value);
  return values;
}

async function emitAll(rows: readonly unknown[], out: Downstream): Promise<void> {
  for (let at = emitUntilFull(rows, 0, out); at < rows.length || out.needsDrain();) {
    await out.drain();
    at = emitUntilFull(rows, at, out);
  }
}

/** Returns the index of the first row that it did not emit. */
function emitUntilFull(rows: readonly unknown[], start: number, out: Downstream): number {
  let at = start;
  while (at < rows.length && !out.needsDrain()) out.emit(rows[at++]);
  return at;
}

type Pair = [key: Key, value: unknown];

async function reduceGroups(
  stage: Stage,
  reduce: Reducer,
  pages: Pages,
  out: Downstream,
): Promise<void> {
  let open: Pair[] = [];
  for await (const page of pages) {
    const pairs = open;
    try {
      reducePage(page, reduce, pairs);
    } catch (cause) {
      throw functionFailed(stage, cause, ` on the key ${excerpt(pairs.at(-1)?.[0])}`);
    }
    // The last key may continue in the next page.
    open = pairs.splice(-1);
    await emitAll(pairs, out);
  }
  await emitAll(open, out);
}

/** The writers have combined their values, so each group has one. */
function reducePage(page: readonly Group[], reduce: Reducer, pairs: Pair[]): void {
  let last = pairs.at(-1);
  for (let at = 0; at < page.length; at += 1) {
    const { 0: key, 2: values } = page[at]!;
    if (last !== undefined && compareKeys(key, last[0]) === 0) {
      last[1] = reduce(last[1], values[0]);
      if (last[1] === undefined) throw new TypeError('the reducer returned undefined');
    } else pairs.push((last = [key, values[0]]));
  }
}

export function functionFailed(stage: Stage, cause: unknown, where = ''): StreamsError {
  const problem = cause instanceof Error ? cause.message : show(cause);
  const message = `the stage '${stage.name}' failed${where}: ${problem}`;
  return new StreamsError('STREAMS_FUNCTION_FAILED', message, { cause });
}

function excerpt(row: unknown): string {
  try {
    const text = JSON.stringify(row) ?? show(row);
    return text.length > 200 ? `${text.slice(0, 200).toWellFormed()}...` : text;
  } catch {
    // A function has made the row cyclic, or has put a bigint into it.
    return show(row);
  }
}
