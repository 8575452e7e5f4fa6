/**
 * The operations with which members alter a shard while it serves. Each does a bounded amount of
 * work, and may be repeated. Each names the configuration that it was made for, so the late
 * operation of a deposed driver (alter/driver.ts) has no effect.
 */
import type { Transaction } from '@ds/storage';
import { decode } from '../format/codec.ts';
import { entriesOf, UnindexableError } from '../format/index-entries.ts';
import { decodeItem, readChange } from '../format/items.ts';
import { bytesOf } from '../format/keys.ts';
import {
  type Configure,
  type Import,
  type Outcome,
  outcome,
  type Sweep,
} from '../format/operations.ts';
import { serves } from '../format/placement.ts';
import { changeKey, type Row, type ShardState } from './shard-state.ts';
import { unsettled } from './validation.ts';

const SWEEP_KEYS = 4_000;
const SWEEP_BYTES = 2 ** 20;
const DONE = outcome('ok');
const STALE = outcome('stale');

/** Waits for the prepared parts, whose locks and routes depend on the former configuration. */
export function configure(
  state: ShardState,
  changes: Transaction,
  { config }: Configure,
  timeMs: number,
): Outcome {
  const { epoch = 0 } = state.config ?? {};
  if (config.epoch < epoch) return STALE;
  if (config.epoch === epoch) return DONE;
  if (!state.locks.isEmpty) return outcome('contended');
  state.configure(changes, config, timeMs);
  return DONE;
}

/** Stores keys that are moving here, with their versions and expiry times. */
export function importItems(
  state: ShardState,
  changes: Transaction,
  { epoch, items }: Import,
): Outcome {
  const { config, shard } = state;
  if (config?.epoch !== epoch) return STALE;
  const isArriving = config.isMoving && !items.some(({ key }) => serves(config, shard, key));
  if (!isArriving && !config.isFilling) return STALE;
  for (const { key, stored } of items) {
    state.store(changes, key, stored.length === 0 ? undefined : decodeItem(stored));
  }
  return DONE;
}

export function sweep(state: ShardState, changes: Transaction, step: Sweep): Outcome {
  const { config } = state;
  if (config?.epoch !== step.epoch) return STALE;
  if (step.task === 'trim') return trim(state, changes, step.argument);
  const maxKeys = step.task === 'backfill' ? SWEEP_KEYS : step.argument || SWEEP_KEYS;
  const rows: Row[] = [];
  let next = '';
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
    for (const { key } of rows) changes.delete(bytesOf(key));
  } else {
    if (config.previous) return STALE;
    for (const row of rows)
      if (!state.isOwnRow(row)) state.store(changes, row.key, undefined, row.item);
  }
  return outcome('ok', rows.length, 0, next);
}

function backfill(state: ShardState, changes: Transaction, rows: readonly Row[], id: number) {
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
    if (error instanceof UnindexableError) return outcome('invalid', 0, 0, error.message);
    throw error;
  }
}

/** Its outcome counts the changes that it has deleted. A move needs them all. */
function trim({ config, counters }: ShardState, changes: Transaction, beforeMs: number): Outcome {
  if (config!.isMoving) return STALE;
  const bounds = { gte: changeKey(counters.logStart), lt: changeKey(counters.logEnd) };
  const first = counters.logStart;
  for (const { key, value } of changes.range({ ...bounds, limit: SWEEP_KEYS })) {
    if (decode(readChange, value).timeMs >= beforeMs) break;
    changes.delete(key);
    counters.logStart += 1;
  }
  return outcome('ok', counters.logStart - first);
}
