/**
 * Validates a history, resolves each read to the transaction that wrote it, and finds the anomalies
 * that need no dependency graph. Transactions are named by their index in the history.
 *
 * A transaction with an unknown outcome counts as committed only if a committed one observed it.
 * Cost: linear in the size of the history, including the lists that were read.
 */
import {
  anyArray,
  argument,
  finite,
  object,
  oneOf,
  show,
  unknownKey,
  validator,
} from '@ds/internal';
import type { RecordedTransaction, TransactionOperation, TransactionValue } from './history.ts';
import { type Finding, format } from './report.ts';

/** Stands for the writer of a key's initial, absent state. */
export const INITIAL = -1;

interface Write {
  readonly writer: number;
  readonly value: TransactionValue;
  /** The same transaction's previous write to the key. */
  readonly previous: Write | undefined;
  final: boolean;
}

export interface KeyHistory {
  readonly name: TransactionValue;
  kind: 'list' | 'register' | undefined;
  readonly writes: Map<TransactionValue, Write>;
  /** The longest list that was read, and its reader. */
  longest: readonly TransactionValue[];
  longestReader: number;
  /** The writers of `longest`, in order. All other writers follow them. */
  readonly observed: number[];
  /** All committed writers. */
  readonly writers: number[];
  readonly reads: Read[];
}

/** A read of a version that the reader did not write. */
export interface Read {
  readonly reader: number;
  readonly key: KeyHistory;
  readonly writer: number;
}

export interface Observations {
  readonly history: readonly RecordedTransaction[];
  readonly keys: Map<TransactionValue, KeyHistory>;
  readonly committed: Uint8Array;
  /** By transaction, in program order. */
  readonly reads: Read[][];
}

const FIELDS = { process: true, start: true, end: true, outcome: true, operations: true } as const;
const OPERATION_FIELDS = { type: true, key: true, value: true } as const;
const isValue = (value: unknown) => typeof value === 'string' || Number.isFinite(value);
const VALUE = validator('a string or a finite number', isValue);
const READ = validator('a string, a finite number, an array of those, or undefined', (value) =>
  Array.isArray(value) ? value.findIndex((each) => !isValue(each)) < 0 : isValue(value),
);
const OBJECT = object<object>('an object');
const OUTCOME = oneOf('committed', 'aborted', 'unknown');
const TYPE = oneOf('append', 'write', 'read');

/** @throws {TypeError | RangeError} if the history is malformed */
export function indexHistory(history: readonly RecordedTransaction[]): Observations {
  argument('checkTransactions: history', history, anyArray);
  const keys = new Map<TransactionValue, KeyHistory>();
  const committed = new Uint8Array(history.length);
  const latest = new Map<KeyHistory, Write>();
  for (const [id, transaction] of history.entries()) {
    const path = `checkTransactions: history[${id}]`;
    checkTransaction(path, transaction);
    if (transaction.outcome === 'committed') committed[id] = 1;
    for (const [index, operation] of transaction.operations.entries()) {
      const at = `${path}.operations[${index}]`;
      const kind = checkOperation(at, operation);
      let key = keys.get(operation.key);
      if (!key) {
        key = {
          name: operation.key,
          kind,
          writes: new Map(),
          longest: [],
          longestReader: INITIAL,
          observed: [],
          writers: [],
          reads: [],
        };
        keys.set(key.name, key);
      }
      key.kind ??= kind;
      if (kind && kind !== key.kind) {
        throw new TypeError(
          `${at} uses the ${key.kind} ${format(key.name)} as a ${kind}; use each key as one or the other`,
        );
      }
      if (operation.type === 'read') continue;
      const { value } = operation;
      if (key.writes.has(value)) {
        throw new RangeError(
          `${at} writes ${format(value)} to ${format(key.name)} a second time; give each write its own value, also in a retry`,
        );
      }
      const last = latest.get(key);
      const previous = last?.writer === id ? last : undefined;
      if (previous) previous.final = false;
      const write = { writer: id, value, previous, final: true };
      key.writes.set(value, write);
      latest.set(key, write);
    }
  }
  return { history, keys, committed, reads: history.map(() => []) };
}

function checkFields(path: string, given: object, fields: Record<string, true>): void {
  const unknown = unknownKey(argument(path, given, OBJECT), fields);
  if (unknown === undefined) return;
  throw new TypeError(
    `${path} has the unknown field ${show(unknown)}; use ${Object.keys(fields).join(', ')}`,
  );
}

function checkTransaction(path: string, transaction: RecordedTransaction): void {
  checkFields(path, transaction, FIELDS);
  const { process: session, start, end, outcome, operations } = transaction;
  argument(`${path}.outcome`, outcome, OUTCOME);
  argument(`${path}.operations`, operations, anyArray);
  if (session !== undefined) argument(`${path}.process`, session, VALUE);
  if (start !== undefined) argument(`${path}.start`, start, finite);
  if (end !== undefined) argument(`${path}.end`, end, finite);
  if (start !== undefined && end !== undefined && end < start) {
    throw new RangeError(`${path}.end must be at least its start ${start}, got ${end}`);
  }
}

/** Returns the kind of key that the operation implies. */
function checkOperation(path: string, operation: TransactionOperation): KeyHistory['kind'] {
  checkFields(path, operation, OPERATION_FIELDS);
  const { type, key, value } = operation;
  argument(`${path}.type`, type, TYPE);
  argument(`${path}.key`, key, VALUE);
  if (type === 'read' && (value === undefined || value === null)) return undefined;
  argument(`${path}.value`, value, type === 'read' ? READ : VALUE);
  return type === 'append' || Array.isArray(value) ? 'list' : 'register';
}

/** Completes `observations`, or returns the first anomaly. */
export function resolveReads(observations: Observations, repeatable: boolean): Finding | undefined {
  const { history, keys, committed } = observations;
  for (const [id, { outcome }] of history.entries()) {
    const finding = outcome === 'committed' && resolveTransaction(observations, id, repeatable);
    if (finding) return finding;
  }
  for (const key of keys.values()) {
    const finding = orderAppends(observations, key);
    if (finding) return finding;
  }
  for (const key of keys.values()) {
    for (const { writer, final } of key.writes.values()) {
      if (final && committed[writer]) key.writers.push(writer);
    }
  }
  return undefined;
}

function resolveTransaction(
  observations: Observations,
  reader: number,
  repeatable: boolean,
): Finding | undefined {
  const own = new Map<KeyHistory, TransactionValue[]>();
  const sources = new Map<KeyHistory, number>();
  for (const { type, key: name, value } of observations.history[reader]!.operations) {
    const key = observations.keys.get(name)!;
    const written = own.get(key) ?? [];
    if (type !== 'read') {
      written.push(value);
      own.set(key, written);
      continue;
    }
    const found = (anomaly: Finding['anomaly'], text: string, ...others: number[]): Finding => ({
      anomaly,
      text: `T${reader} read ${format(name)} = ${format(value)}, ${text}`,
      involved: [reader, ...others],
    });
    const values = typeof value === 'object' ? (value ?? []) : value === undefined ? [] : [value];
    const suffix = key.kind === 'list' ? written : written.slice(-1);
    const foreign = values.length - suffix.length;
    if (suffix.some((each, index) => values[foreign + index] !== each)) {
      return found('internal', `but had itself written ${format(suffix)}`);
    }
    if (key.kind === 'list') {
      const { longest, longestReader } = key;
      const at = values.findIndex(
        (each, index) => index < longest.length && each !== longest[index],
      );
      if (at >= 0) {
        const text = `but T${longestReader} read ${format(longest)}: index ${at} is ${format(values[at])} in one and ${format(longest[at])} in the other`;
        return found('incompatible-order', text, longestReader);
      }
      if (values.length > longest.length) {
        key.longest = values;
        key.longestReader = reader;
      }
    } else if (suffix.length > 0) continue;

    let writer = INITIAL;
    if (foreign > 0) {
      const last = values[foreign - 1]!;
      const finding = observe(observations, reader, key, last);
      if (finding) return finding;
      const write = key.writes.get(last)!;
      writer = write.writer;
      if (writer === reader) {
        return suffix.includes(last)
          ? found('duplicate-element', `which contains ${format(last)} twice`)
          : found('internal', `but wrote ${format(last)} only later`);
      }
      if (!write.final) return found('G1b', `an intermediate state of T${writer}`, writer);
    }
    const before = sources.get(key);
    if (repeatable && before !== undefined) {
      if (before === writer) continue;
      return found('internal', 'but had read another version before');
    }
    sources.set(key, writer);
    const read = { reader, key, writer };
    key.reads.push(read);
    observations.reads[reader]!.push(read);
  }
  return undefined;
}

/** Marks the writer of a value that was read as committed, unless it cannot be. */
function observe(
  { history, committed }: Observations,
  reader: number,
  key: KeyHistory,
  value: TransactionValue,
): Finding | undefined {
  const writer = key.writes.get(value)?.writer;
  if (writer !== undefined && history[writer]!.outcome !== 'aborted') {
    committed[writer] = 1;
    return undefined;
  }
  const text = `T${reader} read ${format(value)} in ${format(key.name)}`;
  return writer === undefined
    ? { anomaly: 'invented-value', text: `${text}, which no transaction wrote`, involved: [reader] }
    : { anomaly: 'G1a', text: `${text} from the aborted T${writer}`, involved: [reader, writer] };
}

/** Derives the version order from the longest list. Each transaction's appends must be adjacent. */
function orderAppends(observations: Observations, key: KeyHistory): Finding | undefined {
  const { longest, longestReader: reader, name } = key;
  const found = (anomaly: Finding['anomaly'], text: string, ...others: number[]): Finding => ({
    anomaly,
    text: `T${reader} read ${format(name)} = ${format(longest)}, which ${text}`,
    involved: [reader, ...others],
  });
  const positions = new Map<TransactionValue, number>();
  for (const [index, value] of longest.entries()) {
    if (positions.has(value)) return found('duplicate-element', `contains ${format(value)} twice`);
    positions.set(value, index);
    const finding = observe(observations, reader, key, value);
    if (finding) return finding;
  }
  let last: Write | undefined;
  let unfinished: Write | undefined;
  for (const [index, value] of longest.entries()) {
    const write = key.writes.get(value)!;
    const { writer, previous } = write;
    if (!previous) {
      key.observed.push(writer);
      if (last && !last.final) unfinished ??= last;
    } else if (previous !== last) {
      const at = positions.get(previous.value);
      const text = `${format(previous.value)} before ${format(value)}, as T${writer} appended them`;
      if (at === undefined) return found('lost-append', `lacks ${text}`, writer);
      if (at > index) return found('incompatible-order', `does not have ${text}`, writer);
      const other = last!.writer;
      if (other !== writer) {
        const cycle = [
          { from: writer, to: other, kind: 'ww', key: name },
          { from: other, to: writer, kind: 'ww', key: name },
        ] as const;
        return {
          ...found('G0', `interleaves the appends of T${writer} and T${other}`, writer, other),
          cycle,
        };
      }
    }
    last = write;
  }
  if (!unfinished) return undefined;
  const { writer, value } = unfinished;
  return found('lost-append', `lacks the append of T${writer} after ${format(value)}`, writer);
}
