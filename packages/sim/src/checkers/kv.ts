/**
 * Checks a `Kv` history against the guarantees that the store declares. The store must have been
 * empty when the history began. Unique values make the check sharper, but are not required.
 *
 * Cost: quadratic in the operations per key, plus the linearizability search where it applies.
 */
import {
  anyNumber,
  argument,
  arrayOf,
  callable,
  checkOptions,
  integer,
  object,
  oneOf,
  text,
} from '@ds/internal';
import { FLOORS } from '../validators.ts';
import type { Operation } from './history.ts';
import { checkStrength, type Strength, strengthOf } from './history-quality.ts';
import {
  byteString,
  type KvBounds,
  type KvGuarantees,
  type KvInput,
  type KvOutput,
} from './kv-history.ts';
import { checkKvLinearizability, type Observed } from './kv-linearizability.ts';
import {
  type Finding,
  KeyChecker,
  type KeyRead,
  type KeyWrite,
  type Merge,
  valuesOf,
} from './kv-visibility.ts';
import type { LinearizabilityOptions } from './linearizability.ts';

/** The options of {@link checkKv}. */
export interface KvCheckOptions extends Omit<LinearizabilityOptions, 'partition'> {
  /** The store's merge function; equal states must have equal bytes. Required for `'merge'`. */
  readonly merge?: (a: Uint8Array, b: Uint8Array) => Uint8Array;
  /**
   * The index of the first operation after writes had stopped and the replicas had converged. Reads
   * from there on must agree, and see every write whose `ack` is not `'one'`. @default none
   */
  readonly settledFrom?: number;
}

/** A broken guarantee that {@link checkKv} found. */
export interface KvViolation {
  /**
   * The guarantee that was broken:
   *
   * - `not-linearizable`: On a store that offers `'linearizable'`, no order explains the writes,
   *   conditions, fences, batches and linearizable reads.
   * - `invented-value`: A read returned a value that no put wrote, or that a failed put wrote.
   * - `lost-write`: A read lacks a put that it had to see and that nothing can have replaced.
   * - `stale-read`: A read returned a value although it had to see the write that replaced it.
   * - `deleted-value`: A read returned a value although it had to see its delete.
   * - `recurring-version`: One version of a key occurred with two values.
   * - `diverged`: Reads after `settledFrom` disagree.
   * - `invalid-page`: The keys of a page are out of order or out of bounds.
   */
  readonly kind:
    | Finding['kind']
    | 'recurring-version'
    | 'diverged'
    | 'invalid-page'
    | 'not-linearizable';
  /** History index of the operation that revealed the violation. */
  readonly operation: number;
  /** A readable description of the violation. */
  readonly message: string;
}

/** The result of {@link checkKv}. */
export interface KvResult {
  /** `'undecided'` means no violation was found, but the linearizability search hit a limit. */
  readonly verdict: 'kept' | 'violated' | 'undecided';
  /** How demanding the history was, and so how much a passing verdict proves. */
  readonly strength: Strength;
  /**
   * How many reads of a key were required to see an earlier write. If this is 0, the check could
   * not have detected a stale read.
   */
  readonly restricted: number;
  /** Sorted by history index. */
  readonly violations: readonly KvViolation[];
}

type KvOperation = Operation<KvInput, KvOutput>;
type Report = (kind: KvViolation['kind'], operation: number, message: string) => void;

const OPTIONS = {
  merge: callable,
  settledFrom: integer(0),
  maxBytes: anyNumber,
  maxSteps: anyNumber,
  floor: FLOORS,
};

/**
 * Checks a history recorded by `recordKv`.
 * @throws {TypeError} if `conflicts` is `'merge'` and `options.merge` is missing
 * @throws {SimulationError} `SIM_TOO_WEAK` if the history is below `floor`
 */
export function checkKv(
  history: readonly KvOperation[],
  guarantees: KvGuarantees,
  options: KvCheckOptions = {},
): KvResult {
  const checked = checkOptions<KvCheckOptions>('checkKv', options, OPTIONS);
  const { merge, settledFrom = history.length, floor = {}, ...limits } = checked;
  checkGuarantees(guarantees, merge);
  const strength = strengthOf(history);
  checkStrength(strength, floor);
  const violations: KvViolation[] = [];
  const report: Report = (kind, operation, message) =>
    violations.push({ kind, operation, message: `${kind} at operation ${operation}: ${message}` });

  const written = new Set(
    history.flatMap(({ input }) =>
      input.kind === 'write' ? input.writes.map(({ key }) => key) : [],
    ),
  );
  const observations = history.map((operation, index) =>
    observe(operation, index, written, report),
  );
  const mergeText = guarantees.conflicts === 'merge' ? onByteStrings(merge!) : undefined;
  let restricted = 0;
  for (const [key, { writes, reads }] of groupByKey(history, observations, settledFrom)) {
    const checker = new KeyChecker(writes, reads, guarantees, mergeText);
    const name = JSON.stringify(key);
    for (const read of reads) {
      const due = checker.dueWrites(read);
      if (due.length > 0) restricted += 1;
      const finding = checker.check(read, due);
      if (finding)
        report(
          finding.kind,
          read.index,
          `a ${read.consistency} read of ${name} ${finding.message}`,
        );
    }
    checkVersions(name, writes, reads, guarantees, report);
    const [first, ...rest] = reads.filter(({ isSettled }) => isSettled);
    const other = rest.find((read) => stateOf(read) !== stateOf(first!));
    if (other)
      report(
        'diverged',
        other.index,
        `${name} is ${stateOf(other)}, but ${stateOf(first!)} at operation ${first!.index}`,
      );
  }

  let isUndecided = false;
  if (guarantees.reads.includes('linearizable')) {
    const { verdict, operation, message } = checkKvLinearizability(
      history,
      observations,
      guarantees,
      limits,
    );
    if (verdict === 'violated') report('not-linearizable', operation, message);
    isUndecided = verdict === 'undecided';
  }
  violations.sort((a, b) => a.operation - b.operation);
  const verdict = violations.length > 0 ? 'violated' : isUndecided ? 'undecided' : 'kept';
  return { verdict, strength, restricted, violations };
}

function checkGuarantees(guarantees: KvGuarantees, merge: unknown): void {
  argument('checkKv: the guarantees', guarantees, object<KvGuarantees>('the guarantees of a Kv'));
  argument('checkKv: guarantees.reads', guarantees.reads, arrayOf(text));
  argument('checkKv: guarantees.atomic', guarantees.atomic, oneOf('store', 'shard', 'key'));
  argument(
    'checkKv: guarantees.conflicts',
    guarantees.conflicts,
    oneOf('none', 'last-wins', 'merge', 'siblings'),
  );
  if (guarantees.conflicts === 'merge' && merge === undefined)
    throw new TypeError(
      "checkKv: conflicts is 'merge', so pass the store's merge function as merge",
    );
}

function onByteStrings(merge: NonNullable<KvCheckOptions['merge']>): Merge {
  const toBytes = (value: string): Uint8Array =>
    Uint8Array.from(value, (char) => char.charCodeAt(0));
  return (a, b) => byteString(merge(toBytes(a), toBytes(b)));
}

function isWithin(key: string, { gt, gte, lt, lte, prefix = '' }: KvBounds): boolean {
  const isAbove = (gt === undefined || key > gt) && (gte === undefined || key >= gte);
  const isBelow = (lt === undefined || key < lt) && (lte === undefined || key <= lte);
  return isAbove && isBelow && key.startsWith(prefix);
}

/**
 * Lists what an operation has observed about each key. A page of a range also shows that a key is
 * absent, if the key was ever written, lies within the page's bounds, and is not in the page.
 */
function observe(
  { input, output }: KvOperation,
  index: number,
  written: ReadonlySet<string>,
  report: Report,
): Observed {
  const entries = output?.entries;
  if (input.kind === 'write' || entries === undefined) return new Map();
  if (input.kind === 'get') return new Map([[input.key, entries[0]]]);
  const { bounds } = input;
  const precedes = (a: string, b: string): boolean => (bounds.reverse ? a > b : a < b);
  const keys = entries.map(({ key }) => key);
  if (!keys.every((key, at) => isWithin(key, bounds) && (at === 0 || precedes(keys[at - 1]!, key))))
    report('invalid-page', index, `the keys ${JSON.stringify(keys)} are out of order or bounds`);
  const last = keys.at(-1);
  const spanned = [...written].filter(
    (key) =>
      isWithin(key, bounds) && (!output?.more || (last !== undefined && precedes(key, last))),
  );
  return new Map([
    ...spanned.map((key) => [key, undefined] as const),
    ...entries.map((entry) => [entry.key, entry] as const),
  ]);
}

function groupByKey(
  history: readonly KvOperation[],
  observations: readonly Observed[],
  settledFrom: number,
): Map<string, { writes: KeyWrite[]; reads: KeyRead[] }> {
  const groups = new Map<string, { writes: KeyWrite[]; reads: KeyRead[] }>();
  const groupOf = (key: string): { writes: KeyWrite[]; reads: KeyRead[] } => {
    if (!groups.has(key)) groups.set(key, { writes: [], reads: [] });
    return groups.get(key)!;
  };
  for (const [
    index,
    { input, output, callAt, returnAt = Number.POSITIVE_INFINITY },
  ] of history.entries()) {
    if (output?.error !== undefined) continue;
    const access = { index, callAt, returnAt, session: input.session, node: input.node };
    if (input.kind === 'write') {
      for (const { type, key, value, replaces } of input.writes)
        if (type !== 'check')
          groupOf(key).writes.push({
            ...access,
            value,
            replaces,
            ack: input.ack,
            version: output?.version,
          });
      continue;
    }
    for (const [key, entry] of observations[index]!)
      groupOf(key).reads.push({
        ...access,
        entry,
        consistency: input.consistency,
        isSettled: index >= settledFrom,
      });
  }
  return groups;
}

function stateOf(read: KeyRead): string {
  const [value, siblings] = [read.entry?.value, read.entry?.siblings];
  return JSON.stringify(
    siblings === undefined ? valuesOf(read) : { value, siblings: [...siblings].sort() },
  );
}

/** Rule 6 of the port: a version of a key never recurs with another value. */
function checkVersions(
  name: string,
  writes: readonly KeyWrite[],
  reads: readonly KeyRead[],
  { conflicts }: KvGuarantees,
  report: Report,
): void {
  const ofPuts = new Map<string, string>();
  // In a store that keeps concurrent writes, the version of a read stands for a set of puts. It is
  // therefore compared only with other reads, and not with the versions that puts returned.
  const ofReads =
    conflicts === 'siblings' || conflicts === 'merge' ? new Map<string, string>() : ofPuts;
  const note = (seen: Map<string, string>, version: string, state: string, index: number): void => {
    const known = seen.getOrInsert(version, state);
    if (known !== state)
      report(
        'recurring-version',
        index,
        `version ${version} of ${name} is ${state}, and also ${known}`,
      );
  };
  for (const { version, value, index } of writes)
    if (version !== undefined && value !== undefined)
      note(ofPuts, version, JSON.stringify([value]), index);
  for (const read of reads)
    if (read.entry) note(ofReads, read.entry.version, stateOf(read), read.index);
}
