/**
 * The operations of a shard's log; outcomes.ts has the answers. A coordinator encodes the operations of one
 * turn as one batch. The leader puts a header before those bytes and proposes them unchanged.
 */

import { type Decoder, type Encoder, NOTHING, textOf, utf8 } from './codec.ts';
import { type Config, checkConfig, GUARD_EPOCH, MAX_SHARDS } from './config.ts';
import { decodeItem, readStored, type StoredItem, writeStored } from './items.ts';
import { type Key, MAX_USER_KEY_BYTES, SPACE, type Span } from './keys.ts';
import { type Resolution, resolutionOf, writeResolution } from './outcomes.ts';

const CONDITIONS = ['absent', 'exists', 'version', 'overdue', 'holder'] as const;

export interface Check {
  readonly key: Key;
  /**
   * `'overdue'`: the key has `version`, and has expired by the leader's clock.
   * `'holder'`: the index entry is absent, or names the record `holder`.
   */
  readonly type: (typeof CONDITIONS)[number];
  readonly version: number;
  readonly holder?: Uint8Array | undefined;
}

/**
 * A range that was read. It is unchanged if it still has `count` keys and none is newer than
 * `sequence`, because every write gives its key a higher version than the shard has issued before.
 */
export interface SpanCheck extends Span {
  /** `UNCHECKED` only locks the range. */
  readonly count: number;
  readonly sequence: number;
}

export const UNCHECKED = -1;

const MUTATIONS = ['put', 'delete', 'increment', 'unlink', 'legacy-intent', 'append'] as const;

export interface Mutation {
  /**
   * `'unlink'` deletes an index entry only if it names the record `value`. `'append'` adds `value`
   * to the shard's outbox (replica/relay.ts).
   */
  readonly type: (typeof MUTATIONS)[number];
  readonly key: Key;
  /** For `'increment'`, the amount in decimal. */
  readonly value: Uint8Array;
  /** 0 for none. An increment applies it only to a counter that it creates. */
  readonly ttlMs: number;
  /** An absolute time in place of `ttlMs`, as in a restore. 0 for none. */
  readonly expiresAtMs: number;
}

export function put(key: Key, value: Uint8Array, ttlMs = 0): Mutation {
  return { type: 'put', key, value, ttlMs, expiresAtMs: 0 };
}

export function deletion(key: Key): Mutation {
  return { type: 'delete', key, value: NOTHING, ttlMs: 0, expiresAtMs: 0 };
}

/** One part of a transaction. A shard has several if its share exceeds a message. */
export interface Part {
  readonly id: string;
  readonly part: number;
}

export interface Transaction extends Part {
  /** The shard of each part. */
  readonly participants: readonly number[];
}

/** Validates and applies writes or, for a transaction of several parts, prepares them. */
export interface Commit {
  readonly type: 'commit';
  /** The claim that the coordinator holds, `NO_CLAIM` or `BYPASS_CLAIMS`. */
  readonly claim: number;
  /** Whether the coordinator handles legacy intents itself. */
  readonly isLegacy: boolean;
  readonly useReserve: boolean;
  /** The layout by which the spans were read; 0 without spans. */
  readonly layoutEpoch: number;
  /** The global indexes whose entries the transaction writes; 0 if it writes none. */
  readonly indexEpoch: number;
  /** Whether the coordinator has derived those entries by `IndexConfig.pairsElements`. */
  readonly pairsElements?: boolean | undefined;
  /** The same for `IndexConfig.hasNullElements`. */
  readonly hasNullElements?: boolean | undefined;
  readonly checks: readonly Check[];
  readonly spans: readonly SpanCheck[];
  readonly writes: readonly Mutation[];
  /** Present if the outcome must be recorded. */
  readonly transaction: Transaction | undefined;
}

export const NO_CLAIM = 0;
export const BYPASS_CLAIMS = 1;

/** Applies a prepared part, or aborts it. */
export interface Resolve extends Part {
  readonly type: 'resolve';
  readonly resolution: Resolution;
}

/** `'inquire'` reports a part, and first aborts an unknown one. `'forget'` deletes its outcome. */
export interface PartOperation extends Part {
  readonly type: 'inquire' | 'forget';
}

export interface Configure {
  readonly type: 'configure';
  readonly config: Config;
}

export interface Import {
  readonly type: 'import';
  /** Must equal that of the shard's configuration. */
  readonly epoch: number;
  readonly items: readonly StoredItem[];
}

const SWEEPS = ['backfill', 'purge', 'drop-entries', 'trim', 'trim-outbox'] as const;

/** One bounded step of a pass over a range. Its outcome has the key at which to continue. */
export interface Sweep extends Span {
  readonly type: 'sweep';
  /**
   * - `'backfill'`: adds the entries of the local index `argument`.
   * - `'purge'`: deletes the keys that the shard does not own, among the first `argument`.
   * - `'drop-entries'`: deletes the first `argument` entries. For both, 0 means 4,000.
   * - `'trim'`: deletes the changes from before the time `argument`. A non-empty `upper` is
   *   the key of the first change that must stay.
   * - `'trim-outbox'`: deletes the entries of the outbox before the offset `argument`.
   */
  readonly task: (typeof SWEEPS)[number];
  readonly argument: number;
  /** Must equal that of the shard's configuration. */
  readonly epoch: number;
}

export type Operation = Commit | Resolve | PartOperation | Configure | Import | Sweep;

const TYPES = ['commit', 'resolve', 'inquire', 'forget', 'configure', 'import', 'sweep'] as const;
/** Only members may send the types from this one on. */
const FIRST_ADMINISTRATIVE = TYPES.indexOf('configure');

const IS_LEGACY = 1;
const USES_RESERVE = 2;
const HAS_TRANSACTION = 4;
/** The commit also carries reads, which the replica must validate. Most commits only write. */
const HAS_READS = 8;
const PAIRS_ELEMENTS = 16;
const HAS_NULL_ELEMENTS = 32;
const NONE: readonly never[] = [];

export function writeOperation(out: Encoder, operation: Operation): void {
  out.byte(TYPES.indexOf(operation.type));
  switch (operation.type) {
    case 'commit':
      writeCommit(out, operation);
      return;
    case 'configure':
      out.field(utf8(JSON.stringify(operation.config)));
      return;
    case 'import':
      out.integer(operation.epoch);
      out.list(operation.items, writeStored);
      return;
    case 'sweep':
      out.byte(SWEEPS.indexOf(operation.task));
      out.integer(operation.epoch);
      out.integer(operation.argument);
      out.key(operation.lower);
      out.key(operation.upper);
      return;
    default:
      out.key(operation.id);
      out.integer(operation.part);
      if (operation.type === 'resolve') writeResolution(out, operation.resolution);
  }
}

export function writeCommit(out: Encoder, commit: Commit): void {
  const { transaction, checks, spans, indexEpoch, claim } = commit;
  const hasReads = checks.length + spans.length + indexEpoch + claim > 0;
  out.byte(
    (commit.isLegacy ? IS_LEGACY : 0) |
      (commit.useReserve ? USES_RESERVE : 0) |
      (transaction ? HAS_TRANSACTION : 0) |
      (hasReads ? HAS_READS : 0) |
      (commit.pairsElements ? PAIRS_ELEMENTS : 0) |
      (commit.hasNullElements ? HAS_NULL_ELEMENTS : 0),
  );
  if (transaction) {
    out.key(transaction.id);
    out.integer(transaction.part);
    out.list(transaction.participants, writeShard);
  }
  if (hasReads) {
    out.integer(claim);
    out.integer(commit.layoutEpoch);
    out.integer(indexEpoch);
    out.list(checks, writeCheck);
    out.list(spans, writeSpan);
  }
  out.list(commit.writes, writeMutation);
}

export function writeShard(out: Encoder, shard: number): void {
  out.byte(shard);
}

function writeCheck(out: Encoder, { type, key, version, holder = NOTHING }: Check): void {
  out.byte(CONDITIONS.indexOf(type));
  out.key(key);
  if (type === 'holder') out.field(holder);
  else out.integer(version);
}

function writeSpan(out: Encoder, { lower, upper, count, sequence }: SpanCheck): void {
  out.key(lower);
  out.key(upper);
  out.integer(count + 1);
  out.integer(sequence);
}

function writeMutation(out: Encoder, { type, key, value, ttlMs, expiresAtMs }: Mutation): void {
  out.byte(MUTATIONS.indexOf(type));
  out.key(key);
  out.field(value);
  out.integer(ttlMs > 0 ? 2 * ttlMs + 1 : 2 * expiresAtMs);
}

/** @param mayAdminister false for the batch of a client */
export function readOperation(input: Decoder, mayAdminister: boolean): Operation {
  const type = input.choice(TYPES);
  if (!mayAdminister && TYPES.indexOf(type) >= FIRST_ADMINISTRATIVE) {
    throw new RangeError(`only a member may send '${type}'`);
  }
  switch (type) {
    case 'commit':
      return readCommit(input);
    case 'resolve':
      return {
        type,
        id: readId(input),
        part: input.integer(),
        resolution: resolutionOf(readBounded(input)),
      };
    case 'configure':
      return { type, config: checkConfig(JSON.parse(textOf(input.field()))) };
    case 'import':
      return { type, epoch: input.integer(), items: input.list(readImported) };
    case 'sweep':
      return {
        type,
        task: input.choice(SWEEPS),
        epoch: input.integer(),
        argument: input.integer(),
        lower: input.key(),
        upper: input.key(),
      };
    default:
      return { type, id: readId(input), part: input.integer() };
  }
}

export function readCommit(input: Decoder): Commit {
  const flags = input.byte();
  const hasReads = (flags & HAS_READS) !== 0;
  return {
    type: 'commit',
    isLegacy: (flags & IS_LEGACY) !== 0,
    useReserve: (flags & USES_RESERVE) !== 0,
    pairsElements: (flags & PAIRS_ELEMENTS) !== 0 || undefined,
    hasNullElements: (flags & HAS_NULL_ELEMENTS) !== 0 || undefined,
    transaction: flags & HAS_TRANSACTION ? readTransaction(input) : undefined,
    claim: hasReads ? input.integer() : NO_CLAIM,
    layoutEpoch: hasReads ? input.integer() : 0,
    indexEpoch: hasReads ? input.integer() : 0,
    checks: hasReads ? input.list(readCheck) : NONE,
    spans: hasReads ? input.list(readSpanCheck) : NONE,
    writes: input.list(readMutation),
  };
}

function readTransaction(input: Decoder): Transaction {
  const transaction = {
    id: readId(input),
    part: input.integer(),
    participants: input.list(readShard),
  };
  if (transaction.part >= transaction.participants.length) throw new RangeError('no such part');
  return transaction;
}

export function readShard(input: Decoder): number {
  const shard = input.byte();
  if (shard >= MAX_SHARDS) throw new RangeError(`no such shard: ${shard}`);
  return shard;
}

function readId(input: Decoder): string {
  const id = input.key();
  if (id.length === 0 || id.length > 64) throw new RangeError('malformed transaction id');
  return id;
}

/** Versions and times stay far below 2^53, so that sums and encodings of them are exact. */
function readBounded(input: Decoder): number {
  const number = input.integer();
  if (number >= 2 ** 47) throw new RangeError(`${number} is too large`);
  return number;
}

/** Coordinators name only data keys and global index entries. The other spaces are the shard's. */
export function readPlacedKey(input: Decoder): Key {
  const key = input.key();
  const isData = key[0] === SPACE.data && key.length <= 1 + MAX_USER_KEY_BYTES;
  if (isData || key[0] === SPACE.globalIndex) return key;
  throw new RangeError('malformed key');
}

function readAppendKey(input: Decoder): Key {
  const key = input.key();
  if (key.startsWith(SPACE.append + SPACE.data)) return key;
  throw new RangeError('malformed key');
}

const READABLE: readonly string[] = [SPACE.data, SPACE.globalIndex, SPACE.localIndex];

/** Reads a range within the data or within the entries of indexes. */
export function readSpan(input: Decoder): Span {
  const lower = input.key();
  const upper = input.key();
  const end = String.fromCharCode(lower.charCodeAt(0) + 1);
  if (READABLE.includes(lower[0]!) && lower < upper && upper <= end) return { lower, upper };
  throw new RangeError('malformed range');
}

function readCheck(input: Decoder): Check {
  const type = input.choice(CONDITIONS);
  const key = readPlacedKey(input);
  if (type === 'holder') return { type, key, version: 0, holder: input.field() };
  return { type, key, version: input.integer(), holder: undefined };
}

function readSpanCheck(input: Decoder): SpanCheck {
  const { lower, upper } = readSpan(input);
  return { lower, upper, count: input.integer() - 1, sequence: input.integer() };
}

function readMutation(input: Decoder): Mutation {
  const type = input.choice(MUTATIONS);
  const key = type === 'append' ? readAppendKey(input) : readPlacedKey(input);
  const value = input.field();
  const expiry = readBounded(input);
  if (expiry !== 0 && key[0] !== SPACE.data) throw new RangeError('an index entry cannot expire');
  const isRelative = expiry % 2 === 1;
  return {
    type,
    key,
    value,
    ttlMs: isRelative ? (expiry - 1) / 2 : 0,
    expiresAtMs: isRelative ? 0 : expiry / 2,
  };
}

function readImported(input: Decoder): StoredItem {
  const item = readStored(input);
  if (item.stored.length > 0) decodeItem(item.stored);
  return item;
}

/** An upper bound of the encoded size. */
export function bytesOfOperation(operation: Operation): number {
  if (operation.type === 'configure') return 6 * JSON.stringify(operation.config).length;
  if (operation.type === 'sweep') return 32 + operation.lower.length + operation.upper.length;
  if (operation.type === 'import') {
    return operation.items.reduce(
      (sum, { key, stored }) => sum + key.length + stored.length + 8,
      16,
    );
  }
  if (operation.type !== 'commit') return 20 + operation.id.length;
  const { transaction, checks, spans, writes } = operation;
  let bytes = 32 + (transaction ? transaction.id.length + transaction.participants.length : 0);
  for (const check of checks) bytes += bytesOfCheck(check);
  for (const span of spans) bytes += bytesOfSpan(span);
  for (const write of writes) bytes += bytesOfMutation(write);
  return bytes;
}

export function bytesOfCheck({ key, holder }: Check): number {
  return key.length + (holder?.length ?? 0) + 11;
}

export function bytesOfSpan({ lower, upper }: Span): number {
  return lower.length + upper.length + 20;
}

export function bytesOfMutation({ key, value }: Mutation): number {
  return key.length + value.length + 13;
}

/** Whether a shard with a full disk must refuse the operation. */
export function addsData(operation: Operation): boolean {
  if (operation.type === 'import') return operation.epoch !== GUARD_EPOCH;
  if (operation.type === 'sweep') return operation.task === 'backfill';
  if (operation.type !== 'commit' || operation.useReserve) return false;
  return operation.writes.some(({ type }) => type !== 'delete' && type !== 'unlink');
}

/** What the leader adds to a batch. */
export interface CommandHeader {
  /** The leader's wall clock, from which TTLs count. */
  readonly timeMs: number;
  /** Whether a member sent the batch. */
  readonly mayAdminister: boolean;
  /** The positions of the operations that must wait for a claim, and are not applied. */
  readonly refused: readonly number[];
}

const COMMAND_VERSION = 1;

export function writeHeader(out: Encoder, header: CommandHeader): void {
  out.byte(COMMAND_VERSION);
  out.integer(header.timeMs);
  out.byte(Number(header.mayAdminister));
  out.list(header.refused, (each, position) => each.integer(position));
}

function readHeader(input: Decoder): CommandHeader {
  if (input.byte() !== COMMAND_VERSION) throw new RangeError('unknown command version');
  const timeMs = readBounded(input);
  const mayAdminister = input.byte() === 1;
  const refused = input.list((each) => each.integer());
  return { timeMs, mayAdminister, refused };
}

/** Reads no further than the type of the first operation. An alteration sends each sweep alone. */
export function startsWithSweep(input: Decoder): boolean {
  return readHeader(input).mayAdminister && input.integer() > 0 && input.choice(TYPES) === 'sweep';
}

export function readCommand(input: Decoder): CommandHeader & { readonly operations: Operation[] } {
  const { timeMs, mayAdminister, refused } = readHeader(input);
  const operations = input.list((each) => readOperation(each, mayAdminister));
  return { timeMs, mayAdminister, refused, operations };
}
