/**
 * The list of writes that a replica has discarded, with one engine record per changed key.
 *
 * If a discarded entry is still in the log, it is listed when it is undone. If it was already
 * trimmed, it is reconstructed while a snapshot replaces the data:
 * - A put is recognized by the position that is stored with its value.
 * - A delete is recognized by a key that this replica lacks, although the snapshot has it from a
 *   position that both logs share.
 *
 * Invariant: a discarded change is listed no later than in the batch that destroys the evidence of
 * it. The exception is a trimmed change that a later write of the same key has overwritten.
 */
import type { Operation, Reader } from '@ds/storage';
import type { EpochTable } from './epoch-table.ts';
import { epochAt } from './epochs.ts';
import {
  Decoder,
  decodeRecord,
  Encoder,
  keyOf,
  LOST,
  LOST_PREFIX_BYTES,
  META_KEY,
  numberInKey,
  REPLACED,
} from './format.ts';
import type { EpochStart, LogChange, LogId, LogSummary, LostWrite } from './replica-log.ts';

type Log = Pick<LogSummary, 'epochs' | 'horizon' | 'last'>;

/** `start` is that of the epoch which contains `position`. */
export function listAsLost(start: EpochStart, position: number, change: LogChange): Operation {
  const key = keyOf(LOST, [start.epoch, position, start.nonce], change.key);
  return { type: 'put', key, value: new Encoder().optional(change.value).seal() };
}

/** Omits entries that were truncated and that a later leader has restored. */
export function* readLostWrites(store: Reader, log: Log, after?: LogId): Generator<LostWrite> {
  const gte = keyOf(LOST, after && [after.epoch, after.position + 1]);
  let write: LostWrite | undefined;
  for (const { key, value } of store.range({ gte, lt: keyOf(LOST + 1) })) {
    if (isRestored(log, key)) continue;
    const [epoch, position] = [numberInKey(key, 0), numberInKey(key, 1)];
    if (write?.epoch !== epoch || write.position !== position) {
      if (write) yield write;
      write = { epoch, position, changes: [] };
    }
    const lost = Decoder.unseal('a lost write', value).optional();
    write.changes.push({
      key: new Uint8Array(key.subarray(LOST_PREFIX_BYTES)),
      value: lost && new Uint8Array(lost),
    });
  }
  if (write) yield write;
}

/** Deletes the restored entries, which a trimmed epoch table could no longer recognize. */
export function* unlistRestored(store: Reader, log: Log): Generator<Operation> {
  for (const { key } of store.range({ prefix: keyOf(LOST) })) {
    if (isRestored(log, key)) yield { type: 'delete', key };
  }
}

function isRestored(log: Log, key: Uint8Array): boolean {
  return holds(log, numberInKey(key, 1), numberInKey(key, 2));
}

/** Whether `log` is known to hold the entry at `position` of the epoch with `nonce`. */
function holds(log: Log, position: number, nonce: number): boolean {
  if (position < log.horizon || position > log.last.position) return false;
  return epochAt(log.epochs, position).nonce === nonce;
}

/** What a replica remembers of its divergent log while a snapshot replaces it. */
export class ReplacedLog {
  readonly #log: Log;
  /** The prefix that is known to be shared with the snapshot's source. */
  readonly #common: number;
  /** The position as of which `remember` recorded every key, or 0 if the log sufficed. */
  readonly #keysAt: number;

  constructor(log: Log, common: number, keysAt: number) {
    this.#log = log;
    this.#common = common;
    this.#keysAt = keysAt;
  }

  static load(store: Reader): ReplacedLog | undefined {
    const bytes = store.get(keyOf(REPLACED));
    if (bytes === undefined) return undefined;
    const decoder = Decoder.unseal('the record of a replaced log', bytes);
    const [common, keysAt, position] = [decoder.integer(), decoder.integer(), decoder.integer()];
    const epochs = decoder.epochs();
    const last = { epoch: epochAt(epochs, position).epoch, position };
    return new ReplacedLog({ epochs, horizon: decoder.horizon(epochs), last }, common, keysAt);
  }

  /** Records that the replica held `key`. */
  static remember(key: Uint8Array): Operation {
    return { type: 'put', key: keyOf(REPLACED, [], key), value: META_KEY };
  }

  static forget(): Operation {
    return { type: 'deleteRange', prefix: keyOf(REPLACED) };
  }

  save(): Operation {
    const { epochs, horizon, last } = this.#log;
    const encoder = new Encoder().integers(this.#common, this.#keysAt, last.position);
    encoder.epochs(epochs);
    if (horizon > 0) encoder.integer(horizon);
    return { type: 'put', key: keyOf(REPLACED), value: encoder.seal() };
  }

  /** Corrects the list from a chunk's rows. `table` is the snapshot's. */
  *compare(store: Reader, table: EpochTable, rows: readonly LogChange[]): Generator<Operation> {
    const { epochs } = this.#log;
    let shared = this.#common;
    for (const { key, value } of rows) {
      if (value === undefined || key.length === 0) continue;
      const { position } = decodeRecord(value);
      const isShared =
        position <= this.#common || holds(this.#log, position, table.at(position).nonce);
      if (!isShared) continue;
      shared = Math.max(shared, position);
      if (position > this.#keysAt || store.get(keyOf(REPLACED, [], key))) continue;
      // This replica deleted the key, but the entry is trimmed and its position unknown. List the
      // delete at the latest position that it can have had.
      yield listAsLost(epochAt(epochs, this.#keysAt), this.#keysAt, { key, value: undefined });
    }
    // With a trimmed epoch table, the common prefix may have been underestimated. A row that both
    // sides have proves that the logs agree up to its position, so remove earlier entries from the
    // list.
    for (const [i, { epoch, position }] of epochs.entries()) {
      const from = Math.max(position, this.#common + 1);
      const end = Math.min(shared + 1, epochs[i + 1]?.position ?? Number.POSITIVE_INFINITY);
      if (from >= end) continue;
      yield { type: 'deleteRange', gte: keyOf(LOST, [epoch, from]), lt: keyOf(LOST, [epoch, end]) };
    }
  }
}
