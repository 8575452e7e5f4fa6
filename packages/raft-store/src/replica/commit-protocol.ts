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
 * docs/protocol.md walks through a commit, an abort and a recovery.
 *
 * Invariant: between prepare and resolve, nothing that a part has read or will write changes.
 * No operation waits here. One that meets a lock is refused, and queues for a claim (claims.ts).
 */

import { byteString } from '@ds/internal';
import type { Reader, Transaction } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import { type Decoder, decode, type Encoder, encode, utf8 } from '../format/codec.ts';
import { bytesOf, type Key, NUMBER_BYTES, numberAt, numberText, SPACE } from '../format/keys.ts';
import {
  type Commit,
  type Mutation,
  type Part,
  type Resolve,
  readCommit,
  readShard,
  writeCommit,
  writeShard,
} from '../format/operations.ts';
import {
  ABORTED,
  type Aborted,
  CONTENDED,
  type Committed,
  DONE,
  type Done,
  type Outcome,
  type Refusal,
  type Resolution,
  resolutionOf,
  STALE,
  writeResolution,
} from '../format/outcomes.ts';
import { UnindexableError } from '../indexes/entries.ts';
import { assert } from '../invariant.ts';
import { isBarrier } from './locks.ts';
import type { ShardState } from './shard-state.ts';
import { failedRead, incremented, isRoutedHere, refusedWrite } from './validation.ts';

/** The stored state of one part. It goes from prepared to committed or aborted, and never back. */
export interface PartRecord {
  /** The leader's clock when the part reached this state. */
  readonly timeMs: number;
  readonly participants: readonly number[];
  readonly state: Resolution | PreparedState;
}

interface PreparedState {
  readonly status: 'prepared';
  /** The version that this shard proposes. */
  readonly version: number;
  readonly commit: Commit;
}

export class CommitProtocol {
  readonly #state: ShardState;

  constructor(state: ShardState) {
    this.#state = state;
  }

  /** Takes the locks of the prepared parts again, after a restart or a restored snapshot. */
  load(reader: Reader): void {
    for (const [part, { state, timeMs }] of partRecords(reader)) {
      if (state.status === 'prepared') this.#lock(reader, keyOf(part), state, timeMs);
    }
  }

  /**
   * Commits a transaction of one part, or prepares one part of a larger transaction.
   *
   * Assumes nothing about the sender: it may have an old configuration and old reads. A refused
   * commit changes nothing. The sender's Raft session keeps a repeated batch from running twice, and
   * a part that already has a record is refused as aborted.
   */
  commit(changes: Transaction, commit: Commit, timeMs: number): Outcome<'commit'> {
    // The checks of an expiry come first. Its validation and its deletion share one read of each key.
    if (commit.checks[0]?.type !== 'overdue') return this.#commit(changes, commit, timeMs);
    const state = this.#state;
    for (const { key } of commit.checks) {
      const item = state.expiring.get(key) ? undefined : state.item(changes, key);
      if (item) state.expiring.remember(key, item);
    }
    const outcome = this.#commit(changes, commit, timeMs);
    for (const { key } of commit.checks) state.expiring.forget(key);
    return outcome;
  }

  #commit(changes: Transaction, commit: Commit, timeMs: number): Outcome<'commit'> {
    const refusal = this.refusal(changes, commit, timeMs);
    if (refusal) return refusal;
    const version = ++this.#state.counters.sequence;
    const { transaction } = commit;
    if (transaction === undefined) return this.#apply(changes, commit, version, timeMs);
    const { participants } = transaction;
    if (participants.length === 1) {
      const state = { status: 'committed', version } as const;
      putRecord(changes, transaction, { timeMs, participants, state });
      return this.#apply(changes, commit, version, timeMs);
    }
    const state = { status: 'prepared', version, commit } as const;
    putRecord(changes, transaction, { timeMs, participants, state });
    this.#lock(changes, keyOf(transaction), state, timeMs);
    return { status: 'prepared', version };
  }

  /**
   * Ends a prepared part: applies its writes if the transaction has committed, releases its locks,
   * and records the resolution for later inquiries.
   *
   * Assumes that the sender has learnt the resolution from the answers of the parts. It does nothing
   * unless the part is prepared, so the coordinator and any number of recoveries may all send it.
   */
  resolve(changes: Transaction, resolve: Resolve, timeMs: number): Committed | Done {
    const { locks, counters } = this.#state;
    const prepared = locks.prepared.get(keyOf(resolve));
    if (prepared === undefined) return DONE;
    const { resolution } = resolve;
    locks.remove(prepared);
    const { participants } = prepared.transaction;
    putRecord(changes, resolve, { timeMs, participants, state: resolution });
    if (resolution.status === 'aborted') return DONE;
    // The sequence number rises even if it is above the version already. A reader compares it with
    // that of its read, to tell whether a key may have been deleted since.
    counters.sequence = Math.max(counters.sequence + 1, resolution.version);
    return this.#apply(changes, prepared.commit, resolution.version, prepared.timeMs);
  }

  /**
   * Reports the state of a part to a recovery. An unknown part is first recorded as aborted, so it
   * can never be prepared afterwards, and a repeated inquiry gets the same answer.
   *
   * Assumes that a committed part is forgotten only after all parts are resolved. "Aborted" for a
   * forgotten part is then harmless, because no part is left to act on it.
   */
  inquire(changes: Transaction, part: Part, timeMs: number): Outcome<'inquire'> {
    const state = getRecord(changes, part)?.state;
    assert(
      (state?.status === 'prepared') === this.#state.locks.prepared.has(keyOf(part)),
      'a part holds locks exactly while its record is prepared',
    );
    return state ?? this.abortUnknown(changes, part, timeMs);
  }

  abortUnknown(changes: Transaction, part: Part, timeMs: number): Aborted {
    putRecord(changes, part, { timeMs, participants: [], state: ABORTED });
    return ABORTED;
  }

  /**
   * Deletes the record of a resolved part. Assumes that no part of a committed transaction is still
   * prepared. It keeps a prepared part, and repeating it does nothing.
   */
  forget(changes: Transaction, part: Part): Done {
    const key = keyOf(part);
    if (!this.#state.locks.prepared.has(key)) changes.delete(bytesOf(key));
    return DONE;
  }

  /** The reason why `commit` cannot be applied now, if there is one. It changes nothing. */
  refusal(reader: Reader, commit: Commit, timeMs: number): Refusal | undefined {
    const state = this.#state;
    const { transaction } = commit;
    // Otherwise a key could be written on a shard that has given it away.
    if (!isRoutedHere(state, commit)) return STALE;
    // A recovery has asked for this part before it arrived, and may have aborted the others.
    if (transaction && getRecord(reader, transaction)) return ABORTED;
    try {
      // A prepared part may be committed already, so nothing that it has read or will write may
      // change. A barrier writes nothing and validates nothing, and so cannot conflict.
      const isLocked =
        !state.locks.isEmpty &&
        !isBarrier(commit) &&
        state.locks.conflictsWith(state.footprintOf(reader, commit), transaction?.id);
      if (isLocked) return CONTENDED;
      return (
        failedRead(state, reader, commit, timeMs) ?? refusedWrite(state, reader, commit, timeMs)
      );
    } catch (error) {
      if (error instanceof UnindexableError) return { status: 'invalid', reason: error.message };
      throw error;
    }
  }

  #lock(reader: Reader, key: Key, { commit, version }: PreparedState, timeMs: number): void {
    const { transaction } = commit;
    assert(transaction !== undefined, 'a prepared part names its transaction');
    assert(
      version <= this.#state.counters.sequence,
      'a prepared part proposes a version that the shard has issued',
    );
    const footprint = this.#state.footprintOf(reader, commit);
    this.#state.locks.add({ key, transaction, commit, footprint, version, timeMs });
  }

  #apply(changes: Transaction, { writes }: Commit, version: number, timeMs: number): Committed {
    const state = this.#state;
    assert(
      version > 0 && version <= state.counters.sequence,
      'no key has a version above the sequence number of its shard',
    );
    let counter: number | undefined;
    for (const write of writes) {
      const { type, key } = write;
      if (type === 'increment') counter = this.#increment(changes, write, version, timeMs);
      else if (type === 'delete') state.write(changes, key, undefined, timeMs);
      else if (type === 'unlink') this.#unlink(changes, write, timeMs);
      else if (type === 'append') state.outbox.append(changes, write.value, timeMs);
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
    return { status: 'committed', version, counter };
  }

  #increment(
    changes: Transaction,
    write: Mutation,
    version: number,
    timeMs: number,
  ): number | undefined {
    const former = this.#state.item(changes, write.key);
    const counter = incremented(former, write);
    const expiresAtMs = former ? former.expiresAtMs : expiryOf(write, timeMs);
    const item = { version, expiresAtMs, isLegacyIntent: false, value: utf8(String(counter)) };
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

function writeRecord(out: Encoder, { timeMs, participants, state }: PartRecord): void {
  out.integer(timeMs);
  if (state.status === 'prepared') out.integer(state.version);
  else writeResolution(out, state);
  out.list(participants, writeShard);
  if (state.status === 'prepared') writeCommit(out, state.commit);
}

function readRecord(input: Decoder): PartRecord {
  const timeMs = input.integer();
  const version = input.integer();
  const participants = input.list(readShard);
  if (input.remaining === 0) return { timeMs, participants, state: resolutionOf(version) };
  return {
    timeMs,
    participants,
    state: { status: 'prepared', version, commit: readCommit(input) },
  };
}
