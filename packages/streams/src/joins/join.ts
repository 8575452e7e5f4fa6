/** Validates the arguments of `join`, and describes the node that implements it. */
import {
  argument,
  assertArgument,
  checkOptions,
  integer,
  oneOf,
  syncFunction,
  validator,
  word,
} from '@ds/internal';
import { returned } from '../aggregator.ts';
import type { Emit, GraphNode, NodeSpec, Operator, OperatorContext } from '../graph.ts';
import { duration, type Window } from '../windows/window.ts';
import { streamJoin } from './stream-stream.ts';
import { lookupJoin, versionedLookupJoin } from './stream-table.ts';
import { tableJoin } from './table-table.ts';

/** Which records without a match give a result: none, those on the left, or all. */
export type JoinType = 'inner' | 'left' | 'outer';

/** Computes a result. The join type determines which side can be `null`. */
export type Joiner<L, R, T extends JoinType, O> = (
  left: T extends 'outer' ? L | null : L,
  right: T extends 'inner' ? R : R | null,
  key: string,
) => O;

/**
 * The options of a stream-stream join. A left record at `t` matches right records from
 * `t - beforeMs` to `t + afterMs`, and one bound may be negative.
 */
export interface StreamJoinOptions<T extends JoinType = JoinType> {
  /**
   * Which records without a match give a result.
   * @default 'inner'
   */
  readonly type?: T | undefined;
  /** Sets both `beforeMs` and `afterMs`. */
  readonly withinMs?: number | undefined;
  /** How long before the left record a right record may be, inclusive. @default 0 */
  readonly beforeMs?: number | undefined;
  /** How long after the left record a right record may be, inclusive. @default 0 */
  readonly afterMs?: number | undefined;
  /**
   * Instead of an interval: matches records in the same tumbling or hopping window. A pair is
   * emitted once for each window that contains both records.
   */
  readonly window?: Window | undefined;
  /**
   * How far behind the watermark records are still accepted and kept.
   * @default 0
   */
  readonly allowedLatenessMs?: number | undefined;
  /** The sink for late records. */
  readonly late?: string | undefined;
}

/** The options of a join with a table. */
export interface TableJoinOptions<T extends JoinType = JoinType> {
  /**
   * Which records without a match give a result.
   * @default 'inner'
   */
  readonly type?: T | undefined;
  /**
   * How long a versioned table keeps the earlier versions of a row, in event time before the lower
   * of the two inputs' watermarks.
   * @default 86_400_000
   */
  readonly historyMs?: number | undefined;
  /**
   * The sink for versions of a row that arrive after a record that may have needed them, or that are
   * older than `historyMs` allows. It also receives stream records of that age for which no version
   * of the row is left.
   */
  readonly late?: string | undefined;
}

export interface JoinSettings {
  /** For the left and the right input, whether a record without a match gives a result. */
  readonly keepsUnmatched: readonly [boolean, boolean];
  readonly joiner: (left: unknown, right: unknown, key: string) => unknown;
  readonly late: string | undefined;
}

const TYPE = oneOf('inner', 'left', 'outer');
const BOUND = integer(-1e14, 1e14);
const FIXED_WINDOW = validator<Window>('the result of tumbling or hopping', (value) => {
  const { kind, sizeMs, stepMs } = (value ?? {}) as Window;
  return ['tumbling', 'hopping'].includes(kind) && [sizeMs, stepMs].every(duration(1).accepts);
});

type Inputs = readonly [left: GraphNode, right: GraphNode];

export function streamJoinSpec(inputs: Inputs, options: StreamJoinOptions, fn: unknown): NodeSpec {
  checkOrder(options);
  const checked = checkOptions('join', options, {
    type: TYPE,
    withinMs: duration(0),
    beforeMs: BOUND,
    afterMs: BOUND,
    window: FIXED_WINDOW,
    allowedLatenessMs: duration(0),
    late: word(200),
  });
  const { withinMs, window, allowedLatenessMs: latenessMs = 0 } = checked;
  const ranges = [withinMs, checked.beforeMs ?? checked.afterMs, window];
  assertArgument(
    ranges.filter((range) => range !== undefined).length === 1,
    'join: two streams need exactly one time range: pass withinMs, or beforeMs and afterMs, or window',
  );
  const { beforeMs = withinMs ?? 0, afterMs = withinMs ?? 0 } = checked;
  if (beforeMs + afterMs < 0) {
    throw new RangeError(
      `join: beforeMs + afterMs must be at least 0, got ${beforeMs} and ${afterMs}`,
    );
  }
  const range = window
    ? `window ${window.sizeMs} ms, step ${window.stepMs} ms`
    : `before ${beforeMs} ms, after ${afterMs} ms`;
  const settings = { ...settingsOf(checked, fn), beforeMs, afterMs, window, latenessMs };
  const detail = latenessMs > 0 ? `${range}, lateness ${latenessMs} ms` : range;
  return specOf(inputs, checked, detail, isolated(streamJoin, settings));
}

export function lookupJoinSpec(inputs: Inputs, options: TableJoinOptions, fn: unknown): NodeSpec {
  const checked = checkTableOptions(options, ['inner', 'left']);
  const settings = { ...settingsOf(checked, fn), historyMs: checked.historyMs };
  const versioned = isVersioned(inputs[1]);
  const operator = versioned ? versionedLookupJoin : lookupJoin;
  const detail = versioned ? `lookup, history ${checked.historyMs} ms` : 'lookup';
  return { ...specOf(inputs, checked, detail, isolated(operator, settings)), looksUpRows: true };
}

export function tableJoinSpec(inputs: Inputs, options: TableJoinOptions, fn: unknown): NodeSpec {
  const checked = checkTableOptions(options, ['inner', 'left', 'outer']);
  const versioned = inputs.map(isVersioned);
  const settings = { ...settingsOf(checked, fn), historyMs: checked.historyMs, versioned };
  const detail = versioned.includes(true) ? `tables, history ${checked.historyMs} ms` : 'tables';
  return specOf(inputs, checked, detail, isolated(tableJoin, settings));
}

function checkOrder(options: unknown): void {
  assertArgument(
    typeof options !== 'function',
    'join: the second argument must be the options, got a function; write join(other, {}, fn)',
  );
}

function checkTableOptions(options: TableJoinOptions, types: readonly JoinType[]) {
  checkOrder(options);
  const fields = { type: oneOf(...types), historyMs: duration(0), late: word(200) };
  const checked = checkOptions('join', options, fields);
  return { ...checked, historyMs: checked.historyMs ?? 86_400_000 };
}

/** `map` and `filter` keep timestamps, so their result is versioned if their input is. */
function isVersioned(node: GraphNode): boolean {
  if (node.kind === 'map' || node.kind === 'filter') return isVersioned(node.inputs[0]!);
  return node.source?.versioned === true;
}

function settingsOf({ type = 'inner', late }: TableJoinOptions, fn: unknown): JoinSettings {
  const joiner = argument('join: the third argument', fn, syncFunction) as JoinSettings['joiner'];
  return {
    keepsUnmatched: [type !== 'inner', type === 'outer'],
    joiner: (left, right, key) => returned('join', joiner(left, right, key)),
    late,
  };
}

class FailedPair {
  readonly pair: { left: unknown; right: unknown };
  readonly cause: unknown;

  constructor(left: unknown, right: unknown, cause: unknown) {
    this.pair = { left, right };
    this.cause = cause;
  }
}

/**
 * Wraps a join for a job with dead letters. If the user's join function throws on a pair of
 * records, that pair becomes a dead letter, and the join continues.
 */
function isolated<S extends JoinSettings>(
  create: (settings: S, context: OperatorContext) => Operator,
  settings: S,
): NodeSpec['create'] {
  return (context: OperatorContext) => {
    const { reject } = context;
    if (reject === undefined) return create(settings, context);
    const joiner: S['joiner'] = (left, right, key) => {
      try {
        return settings.joiner(left, right, key);
      } catch (cause) {
        return new FailedPair(left, right, cause);
      }
    };
    const emit: Emit = (key, value, timestamp) => {
      if (value instanceof FailedPair) reject(key, value.pair, timestamp, value.cause);
      else context.emit(key, value, timestamp);
    };
    return create({ ...settings, joiner }, { ...context, emit });
  };
}

/** The record key to which an entry of a join's state belongs. */
export function joinKeyOf(label: string, entryKey: string): string {
  // Entries of these joins are named `<time>/<key>` and `<time>/<index>/<key>`.
  if (label.includes(', lookup, history')) return entryKey.replace(/^[^/]*\//, '');
  return /, (window|before) /.test(label) ? entryKey.replace(/^[^/]*\/\d+\//, '') : entryKey;
}

function specOf(
  inputs: Inputs,
  { type = 'inner', late }: TableJoinOptions,
  detail: string,
  create: NodeSpec['create'],
): NodeSpec {
  const sinks = late === undefined ? [] : [late];
  return { kind: 'join', label: `${type} join, ${detail}`, inputs, sinks, create };
}
