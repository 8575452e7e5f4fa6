/**
 * The operations with which members alter a shard while it serves. Each does a bounded amount of
 * work, and may be repeated. Each names the configuration that it was made for, so the late
 * operation of a deposed driver (alter/driver.ts) has no effect.
 */

import type { Transaction } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import { decode } from '../format/codec.ts';
import { GUARD_EPOCH } from '../format/config.ts';
import { decodeItem, readChange } from '../format/items.ts';
import { bytesOf, type Key } from '../format/keys.ts';
import type { Configure, Import, Sweep } from '../format/operations.ts';
import {
  CONTENDED,
  DONE,
  type Invalid,
  type Outcome,
  STALE,
  type Unsettled,
} from '../format/outcomes.ts';
import { serves } from '../format/placement.ts';
import { entriesOf, UnindexableError } from '../indexes/entries.ts';
import { assert } from '../invariant.ts';
import { changeKey, type Row, type ShardState } from './shard-state.ts';
import { unsettled } from './validation.ts';

const SWEEP_KEYS = 4_000;
const SWEEP_BYTES = 2 ** 20;

/**
 * Installs a later configuration. Repeating it changes nothing. It is refused while a part is
 * prepared, because the locks and the route of that part depend on the former configuration.
 */
export function configure(
  state: ShardState,
  changes: Transaction,
  { config }: Configure,
  timeMs: number,
): Outcome<'configure'> {
  const { epoch = 0 } = state.config ?? {};
  // An older epoch comes from a deposed driver. An equal one has the same content, and is a repeat.
  if (config.epoch < epoch) return STALE;
  if (config.epoch === epoch) return DONE;
  if (!state.locks.isEmpty) return CONTENDED;
  if (config.epoch === GUARD_EPOCH) return STALE;
  state.configure(changes, config, timeMs);
  return DONE;
}

/**
 * Stores keys that are moving here, with their versions and expiry times. The shard must not serve
 * them yet, so no user's write can be overwritten, and repeating the import is harmless.
 */
export function importItems(
  state: ShardState,
  changes: Transaction,
  { epoch, items }: Import,
): Outcome<'import'> {
  const { config, shard } = state;
  if (config?.epoch !== epoch) return STALE;
  // An import overwrites without a check, so users must be unable to write these keys here. Either
  // they are moving in and are not served yet, or the whole store is still being filled.
  const isArriving = config.isMoving && !items.some(({ key }) => serves(config, shard, key));
  if (!isArriving && !config.isFilling) return STALE;
  for (const { key, stored } of items) {
    state.store(changes, key, stored.length === 0 ? undefined : decodeItem(stored));
  }
  return DONE;
}

/**
 * Runs one bounded step of a pass over a range. Each task derives its writes from the current
 * items, so a step may run any number of times.
 */
export function sweep(state: ShardState, changes: Transaction, step: Sweep): Outcome<'sweep'> {
  const { config } = state;
  if (config?.epoch !== step.epoch) return STALE;
  if (step.task === 'trim') return trim(state, changes, step);
  if (step.task === 'trim-outbox') return state.outbox.trim(changes, step.argument);
  const maxKeys = step.task === 'backfill' ? SWEEP_KEYS : step.argument || SWEEP_KEYS;
  const rows: Row[] = [];
  let next: Key | undefined;
  let bytes = 0;
  for (const row of state.rows(changes, step)) {
    if (rows.length === maxKeys || bytes >= SWEEP_BYTES) {
      next = row.key;
      break;
    }
    rows.push(row);
    bytes += row.stored.length;
  }
  if (step.task === 'backfill') {
    const failure = backfill(state, changes, rows, step.argument);
    if (failure) return failure;
  } else if (step.task === 'drop-entries') {
    for (const { key } of rows) {
      changes.delete(bytesOf(key));
      state.expiring.forget(key);
    }
  } else {
    // A shard deletes the keys that it has given away only after the cutover has ended.
    if (config.previous) return STALE;
    for (const row of rows)
      if (!state.isOwnRow(row)) state.store(changes, row.key, undefined, row.item);
  }
  return { status: 'swept', count: rows.length, next };
}

function backfill(
  state: ShardState,
  changes: Transaction,
  rows: readonly Row[],
  id: number,
): Unsettled | Invalid | undefined {
  const indexes = state.localIndexes.filter((index) => index.id === id);
  try {
    for (const { key, item } of rows) {
      if (item.isLegacyIntent) return unsettled(key);
      for (const entry of entriesOf(indexes, key, item.value)) {
        state.putEntry(changes, entry.key, key, item.version);
      }
    }
    return undefined;
  } catch (error) {
    if (error instanceof UnindexableError) return { status: 'invalid', reason: error.message };
    throw error;
  }
}

/**
 * Deletes entries of the change log from before `beforeMs`, and reports how many. It is refused
 * during a move, which needs the whole log.
 *
 * With `lower`, it deletes entries that a forced promotion has abandoned instead. Such a step has a
 * `beforeMs` of 0, so a replica of 0.16.0 deletes nothing.
 */
function trim(
  { config, counters }: ShardState,
  changes: Transaction,
  { argument: beforeMs, lower, upper }: Sweep,
): Outcome<'sweep'> {
  if (config!.isMoving) return STALE;
  if (lower !== '') {
    const abandoned = { gte: bytesOf(lower), lt: changeKey(counters.logStart), limit: SWEEP_KEYS };
    const keys = Array.from(changes.range(abandoned), ({ key }) => key);
    for (const key of keys) changes.delete(key);
    return { status: 'swept', count: keys.length, next: undefined };
  }

  const bounds = { gte: changeKey(counters.logStart), lt: changeKey(counters.logEnd) };
  const first = counters.logStart;
  for (const { key, value } of changes.range({ ...bounds, limit: SWEEP_KEYS })) {
    assert(compareBytes(key, changeKey(counters.logStart)) === 0, 'the change log has no gaps');
    if (decode(readChange, value).timeMs >= beforeMs) break;
    if (upper !== '' && compareBytes(key, bytesOf(upper)) >= 0) break;
    changes.delete(key);
    counters.logStart += 1;
  }
  assert(counters.logStart <= counters.logEnd, 'the change log does not start after its end');
  return { status: 'swept', count: counters.logStart - first, next: undefined };
}
