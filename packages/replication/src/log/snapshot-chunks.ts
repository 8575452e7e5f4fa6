/**
 * Reads a snapshot in chunks while writes continue, without holding an engine snapshot.
 *
 * A cursor records that the receiver holds the keys below `key` exactly as they were at the log
 * position `position`. Each chunk first brings those keys up to date, with the changes committed
 * since then, and then adds the next keys as of the new position. The sender therefore needs only
 * the part of its log since the previous chunk, however long the whole copy takes.
 */
import { compareBytes } from '@ds/storage/internal';
import type { EpochTable } from './epoch-table.ts';
import { epochAt } from './epochs.ts';
import { Decoder, decodeRecord, Encoder, encodeRecord, META_KEY } from './format.ts';
import type { Overlay } from './overlay.ts';
import type { EpochStart, LogChange, LogSummary, SnapshotChunk } from './replica-log.ts';
import { changesOf, type Segments } from './segments.ts';

/** Bounds the log that one chunk scans, as a multiple of the chunk's size. */
const SCAN_FACTOR = 8;
/** An upper estimate of an encoded epoch start. */
const START_BYTES = 24;

export interface Chunk {
  readonly from: Uint8Array | undefined;
  readonly next: Uint8Array | undefined;
  readonly position: number;
  /** The source's log. */
  readonly epochs: EpochStart[];
  readonly horizon: number;
  /** The epochs before the horizon in which the rows were written. */
  readonly retired: EpochStart[];
  readonly last: { readonly position: number };
  /** The values are data records. */
  readonly rows: LogChange[];
}

interface Source {
  readonly log: LogSummary;
  readonly table: EpochTable;
  readonly segments: Segments;
  readonly overlay: Overlay;
}

export function readChunk(
  { log, table, segments, overlay }: Source,
  cursor: Uint8Array | undefined,
  maxBytes: number,
): SnapshotChunk {
  const resumed = cursor && resume(log, cursor);
  let { position, key: boundary } = resumed ?? { position: log.committed, key: META_KEY };
  const out = new Encoder(maxBytes + 4096);
  let scanned = 0;
  for (const { entry, bytes } of segments.read(position + 1)) {
    if (position >= log.committed || out.length >= maxBytes) break;
    if (scanned >= SCAN_FACTOR * maxBytes) break;
    scanned += bytes;
    position = entry.position;
    for (const { key, value } of changesOf(entry)) {
      if (compareBytes(key, boundary) >= 0) continue;
      out.byte(1);
      out.sized(key).optional(value && encodeRecord(position, value));
    }
  }
  const retired = new Set<EpochStart>();
  let isLast = position >= log.committed;
  if (isLast) {
    const interval = { gte: boundary, lt: undefined, reverse: false };
    for (const [key, record] of overlay.scan(position, interval)) {
      if (out.length > 0 && out.length + START_BYTES * retired.size + record.length > maxBytes) {
        [boundary, isLast] = [new Uint8Array(key), false];
        break;
      }
      out.byte(1);
      out.sized(key).optional(record);
      if (log.horizon === 0) continue;
      const writtenAt = decodeRecord(record).position;
      if (writtenAt < log.horizon) retired.add(table.at(writtenAt));
    }
  }
  const { nonce } = epochAt(log.epochs, position);
  const next = isLast ? undefined : new Encoder().integers(position, nonce).sized(boundary).seal();
  out.byte(0);
  out.optional(resumed && cursor).optional(next);
  out.integers(position, log.last.position).epochs(log.epochs);
  if (log.horizon > 0) {
    out.integers(log.horizon).epochs([...retired].sort((a, b) => a.position - b.position));
  }
  return { bytes: out.seal(), next, position };
}

function resume(
  log: LogSummary,
  cursor: Uint8Array,
): { position: number; key: Uint8Array } | undefined {
  const decoder = Decoder.unseal('a snapshot cursor', cursor);
  const [position, nonce, key] = [decoder.integer(), decoder.integer(), decoder.sized()];
  const isRetained = position >= log.first - 1 && position <= log.last.position;
  return isRetained && epochAt(log.epochs, position).nonce === nonce
    ? { position, key }
    : undefined;
}

export function decodeChunk(bytes: Uint8Array): Chunk {
  const decoder = Decoder.unseal('a snapshot chunk', bytes);
  const rows: LogChange[] = [];
  while (decoder.byte() !== 0) rows.push({ key: decoder.sized(), value: decoder.optional() });
  const [from, next] = [decoder.optional(), decoder.optional()];
  const [position, last, epochs] = [decoder.integer(), decoder.integer(), decoder.epochs()];
  const horizon = decoder.horizon(epochs);
  const retired = horizon > 0 ? decoder.epochs() : [];
  decoder.finish();
  if (position < horizon) throw decoder.error('its position is before the horizon');
  if (position > last) throw decoder.error('its position is after the end of the log');
  return {
    rows,
    from,
    next: next && new Uint8Array(next),
    position,
    last: { position: last },
    epochs,
    horizon,
    retired,
  };
}
