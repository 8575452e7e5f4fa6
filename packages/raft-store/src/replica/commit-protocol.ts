/**
 * A shard's side of the commit protocol. It runs in the state machine, so every replica decides alike.
 *
 * A transaction within one shard is a single `commit`, which validates its reads and applies its
 * writes. One across shards is committed in one round, as Sinfonia's minitransactions and
 * CockroachDB's parallel commits are:
 *
 * 1. Prepare. Each part validates its reads, locks its keys, and stores itself with the list of all
 *    participants. It proposes the shard's next sequence number as the version.
 * 2. The transaction is committed as soon as every part is prepared. No record says so yet.
 * 3. Resolve. Each part applies its writes with the highest proposed version, and unlocks.
 * 4. Forget. The outcomes are deleted once every part is resolved.
 *
 * If the coordinator dies, anyone can finish its work by an `inquire` of every part. A shard that
 * does not know the part records it as aborted, so its late prepare is refused. The answers are
 * therefore final: the transaction is committed exactly if none is "aborted".
 *
 * Invariant: between prepare and resolve, nothing that a part has read or will write changes.
 * No operation waits here. One that meets a lock is refused, and queues for a claim (claims.ts).
 */
import { byteString } from '@ds/internal';
import { compareBytes, type Reader, type Transaction } from '@ds/storage';
import { type Decoder, decode, type Encoder, encode, utf8 } from '../format/codec.ts';
import { UnindexableError } from '../format/index-entries.ts';
import { bytesOf, type Key, NUMBER_BYTES, numberAt, numberText, SPACE } from '../format/keys.ts';
import {
  type Commit,
  type Mutation,
  type Outcome,
  outcome,
  type Part,
  type Resolve,
  readCommit,
  readShard,
  UNCHECKED,
  writeCommit,
  writeShard,
} from '../format/operations.ts';
import type { ShardState } from './shard-state.ts';
import { failedRead, incremented, isRoutedHere, refusedWrite } from './validation.ts';

/** The record of one part. While it is prepared it has `commit`, and `version` is a proposal. */
export interface PartRecord {
  readonly timeMs: number;
  /** 0 if the transaction is aborted. */
  readonly version: number;
  readonly participants: readonly number[];
  readonly commit?: Commit | undefined;
}

const STALE = outcome('stale');
const CONTENDED = outcome('contended');
const ABORTED = outcome('aborted');
const DONE = outcome('ok');

export class CommitProtocol {
  readonly #state: ShardState;

  constructor(state: ShardState) {
    this.#state = state;
  }

  /** Takes the locks of the prepared parts again. */
  load(reader: Reader): void {
    for (const [part, record] of partRecords(reader)) {
      if (record.commit) this.#lock(reader, keyOf(part), record.commit, record);
    }
  }

  commit(changes: Transaction, commit: Commit, timeMs: number): Outcome {
    const refusal = this.refusal(changes, commit, timeMs);
    if (refusal) return refusal;
    const version = ++this.#state.counters.sequence;
    const { transaction } = commit;
    if (transaction === undefined) return this.#apply(changes, commit, version, timeMs);
    const { participants } = transaction;
    if (participants.length === 1) {
      putRecord(changes, transaction, { timeMs, version, participants });
      return this.#apply(changes, commit, version, timeMs);
    }
    const record = { timeMs, version, participants, commit };
    putRecord(changes, transaction, record);
    this.#lock(changes, keyOf(transaction), commit, record);
    return outcome('prepared', version);
  }

  /** Idempotent. */
  resolve(changes: Transaction, resolve: Resolve, timeMs: number): Outcome {
    const { locks, counters } = this.#state;
    const prepared = locks.prepared.get(keyOf(resolve));
    if (prepared === undefined) return DONE;
    const { version } = resolve;
    locks.remove(prepared);
    putRecord(changes, resolve, {
      timeMs,
      version,
      participants: prepared.transaction.participants,
    });
    if (version === 0) return DONE;
    // Also if the version is lower, so that a reader can tell that a deletion followed its read.
    counters.sequence = Math.max(counters.sequence + 1, version);
    return this.#apply(changes, prepared.commit, version, prepared.timeMs);
  }

  inquire(changes: Transaction, part: Part, timeMs: number): Outcome {
    const record = getRecord(changes, part);
    if (record === undefined) return this.abortUnknown(changes, part, timeMs);
    if (record.commit) return outcome('prepared', record.version);
    return record.version === 0 ? ABORTED : outcome('ok', record.version);
  }

  abortUnknown(changes: Transaction, part: Part, timeMs: number): Outcome {
    putRecord(changes, part, { timeMs, version: 0, participants: [] });
    return ABORTED;
  }

  forget(changes: Transaction, part: Part): Outcome {
    const key = keyOf(part);
    if (!this.#state.locks.prepared.has(key)) changes.delete(bytesOf(key));
    return DONE;
  }

  refusal(reader: Reader, commit: Commit, timeMs: number): Outcome | undefined {
    const state = this.#state;
    const { transaction } = commit;
    if (!isRoutedHere(state, commit)) return STALE;
    if (transaction && getRecord(reader, transaction)) return ABORTED;
    try {
      const isLocked =
        !state.locks.isEmpty &&
        !isBarrier(commit) &&
        state.locks.conflictsWith(state.footprintOf(reader, commit), transaction?.id);
      if (isLocked) return CONTENDED;
      return (
        failedRead(state, reader, commit, timeMs) ?? refusedWrite(state, reader, commit, timeMs)
      );
    } catch (error) {
      if (error instanceof UnindexableError) return outcome('invalid', 0, 0, error.message);
      throw error;
    }
  }

  #lock(reader: Reader, key: Key, commit: Commit, { version, timeMs }: PartRecord): void {
    const footprint = this.#state.footprintOf(reader, commit);
    const transaction = commit.transaction!;
    this.#state.locks.add({ key, transaction, commit, footprint, version, timeMs });
  }

  #apply(changes: Transaction, { writes }: Commit, version: number, timeMs: number): Outcome {
    const state = this.#state;
    let counter = '';
    for (const write of writes) {
      const { type, key } = write;
      if (type === 'increment') counter = this.#increment(changes, write, version, timeMs);
      else if (type === 'delete') state.write(changes, key, undefined, timeMs);
      else if (type === 'unlink') this.#unlink(changes, write, timeMs);
      else {
        const expiresAtMs = expiryOf(write, timeMs);
        const isLegacyIntent = type === 'legacy-intent';
        state.write(
          changes,
          key,
          { version, expiresAtMs, isLegacyIntent, value: write.value },
          timeMs,
        );
      }
    }
    return outcome('ok', version, 0, counter);
  }

  #increment(changes: Transaction, write: Mutation, version: number, timeMs: number): string {
    const former = this.#state.item(changes, write.key);
    const counter = String(incremented(former, write));
    const expiresAtMs = former ? former.expiresAtMs : expiryOf(write, timeMs);
    const item = { version, expiresAtMs, isLegacyIntent: false, value: utf8(counter) };
    this.#state.write(changes, write.key, item, timeMs);
    return counter;
  }

  /** While a unique index is being built, the entry may be that of another record. */
  #unlink(changes: Transaction, { key, value }: Mutation, timeMs: number): void {
    const entry = this.#state.item(changes, key);
    if (entry && compareBytes(entry.value, value) === 0) {
      this.#state.write(changes, key, undefined, timeMs);
    }
  }
}

export function* partRecords(reader: Reader): Generator<readonly [Part, PartRecord]> {
  for (const entry of reader.range({ prefix: bytesOf(SPACE.transaction) })) {
    const key = byteString(entry.key);
    const idEnd = key.length - NUMBER_BYTES;
    yield [
      { id: key.slice(1, idEnd), part: numberAt(key, idEnd) },
      decode(readRecord, entry.value),
    ];
  }
}

/** The barrier of coordinator/cut.ts reads nothing, and only keeps later writes out. */
function isBarrier({ spans, checks, writes }: Commit): boolean {
  return checks.length + writes.length === 0 && spans.every(({ count }) => count === UNCHECKED);
}

function expiryOf({ ttlMs, expiresAtMs }: Mutation, timeMs: number): number {
  return ttlMs > 0 ? timeMs + ttlMs : expiresAtMs;
}

function keyOf({ id, part }: Part): Key {
  return SPACE.transaction + id + numberText(part);
}

function getRecord(reader: Reader, part: Part): PartRecord | undefined {
  const stored = reader.get(bytesOf(keyOf(part)));
  return stored && decode(readRecord, stored);
}

function putRecord(changes: Transaction, part: Part, record: PartRecord): void {
  changes.put(bytesOf(keyOf(part)), encode(writeRecord, record));
}

function writeRecord(out: Encoder, { timeMs, version, participants, commit }: PartRecord): void {
  out.integer(timeMs);
  out.integer(version);
  out.list(participants, writeShard);
  if (commit) writeCommit(out, commit);
}

function readRecord(input: Decoder): PartRecord {
  return {
    timeMs: input.integer(),
    version: input.integer(),
    participants: input.list(readShard),
    commit: input.remaining > 0 ? readCommit(input) : undefined,
  };
}
