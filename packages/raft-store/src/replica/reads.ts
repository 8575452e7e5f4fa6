/** Answers reads from the state of a replica. The server has already waited for its consistency. */
import type { Reader } from '@ds/storage';
import { type Encoder, NOTHING } from '../format/codec.ts';
import type { IndexConfig } from '../format/config.ts';
import { type StoredItem, writeStored } from '../format/items.ts';
import { bytesOf, type Key, SPACE, spanOf } from '../format/keys.ts';
import { FINDINGS, type Finding, type ScanRequest } from '../format/messages.ts';
import { serves } from '../format/placement.ts';
import { entryPrefix } from '../indexes/entries.ts';
import type { Prepared } from './locks.ts';
import type { ShardMachine } from './machine.ts';
import { changeKey } from './shard-state.ts';

/** Bounds the duration of a scan during a move, when most keys may belong to another shard. */
const MAX_VISITED_KEYS = 20_000;
const MAX_CHANGES = 2_000;
/** The space to reserve in a reply for one result's header, and for the `last` key of a scan. */
const FINDING_BYTES = 1_700;

const ENTRIES_END = spanOf(SPACE.globalIndex).upper;

type Target = Key | ScanRequest;

/** The current state of a shard, or a pinned one. */
export interface ShardView extends Pick<ShardMachine, 'state' | 'visibleSequence'> {
  readonly reader: Reader;
}

/**
 * Writes the findings of the leading targets that fit in `maxBytes`, and at least one.
 * @param isBlocked whether a target is still locked by a part that may have been acknowledged
 */
export function writeFindings(
  out: Encoder,
  machine: ShardView,
  targets: readonly Target[],
  maxBytes: number,
  isBlocked: ((position: number) => boolean) | undefined,
): void {
  const { state, reader } = machine;
  for (let position = 0; position < targets.length; position += 1) {
    const target = targets[position]!;
    const room = maxBytes - out.length - FINDING_BYTES;
    if (position > 0 && room <= 0) return;
    if (!isServed(machine, target)) writeType(out, 'stale');
    else if (isBlocked?.(position)) writeType(out, 'locked');
    else if (typeof target === 'string') {
      const stored = reader.get(bytesOf(target)) ?? NOTHING;
      if (position > 0 && stored.length > room) return;
      writeType(out, 'item');
      out.integer(sequenceOf(machine, target));
      out.field(stored);
    } else {
      const rows: StoredItem[] = [];
      let last = '';
      let bytes = 0;
      let visited = 0;
      let isComplete = true;
      for (const row of state.rows(reader, target, target.reverse)) {
        const isOwn = state.isOwnRow(row);
        const size = isOwn ? row.key.length + row.stored.length + 8 : 0;
        const isFirstRow = position === 0 && rows.length === 0;
        if (bytes + size > room && !isFirstRow && visited === 0) return;
        const isFull = rows.length === target.limit || (bytes + size > room && !isFirstRow);
        if (isFull || visited === MAX_VISITED_KEYS) {
          isComplete = false;
          break;
        }
        if (isOwn) rows.push(row);
        bytes += size;
        visited += 1;
        last = row.key;
      }
      writeType(out, 'page');
      out.integer(sequenceOf(machine, target));
      out.list(rows, writeStored);
      out.key(isComplete ? '' : last);
    }
  }
}

export function writeChangePage(
  out: Encoder,
  { state, reader }: ShardMachine,
  offset: number,
  maxBytes: number,
): void {
  const { logStart, logEnd } = state.counters;
  const changes: Uint8Array[] = [];
  // A move also reads the entries that a forced promotion has abandoned, before `logStart`.
  if ((offset >= logStart || state.config?.isMoving) && offset < logEnd) {
    const end = Math.min(logEnd, offset + MAX_CHANGES);
    const bounds = { gte: changeKey(offset), lt: changeKey(end) };
    let bytes = 0;
    for (const { value } of reader.range(bounds)) {
      bytes += value.length;
      if (bytes > maxBytes - FINDING_BYTES && changes.length > 0) break;
      changes.push(value);
    }
  }
  out.integer(logStart);
  out.integer(logEnd);
  const { config, shard } = state;
  out.integer(config?.feed?.epoch ?? 0);
  // A shard without a configuration is newer than every layout.
  out.integer(config ? (config.creationEpochs?.[shard] ?? 0) : Number.MAX_SAFE_INTEGER);
  out.list(changes, (each, change) => each.bytes(change));
}

/** Whether a part that was prepared earlier is still unresolved. */
export function isAnyPrepared({ state }: ShardMachine, parts: readonly Prepared[]): boolean {
  return parts.some(({ key }) => state.locks.prepared.has(key));
}

function isServed({ state: { config, shard } }: ShardView, target: Target): boolean {
  if (config === undefined) return false;
  if (typeof target === 'string') return serves(config, shard, target);
  const isQueried = (index: IndexConfig): boolean =>
    index.isReady && target.lower.startsWith(entryPrefix(index));
  // A move reads the whole space of global entries.
  const isQuery = target.lower[0] !== SPACE.data && target.upper !== ENTRIES_END;
  if (isQuery && !config.indexes.some(isQueried)) return false;
  return target.layoutEpoch === config.layout.epoch && !config.previous;
}

/**
 * The sequence number to report with a read: every later write of `target` must get a higher
 * version. A prepared part already has its version, so the result stays below that of any part that
 * writes `target`.
 */
function sequenceOf({ state, visibleSequence }: ShardView, target: Target): number {
  if (state.locks.isEmpty) return visibleSequence;
  const writers = state.locks.writersOf(target);
  return writers.reduce((lowest, { version }) => Math.min(lowest, version - 1), visibleSequence);
}

function writeType(out: Encoder, type: Finding['type']): void {
  out.byte(FINDINGS.indexOf(type));
}
