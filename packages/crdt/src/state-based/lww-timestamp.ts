/** The timestamp of a last-writer-wins write, totally ordered by time, then by replica id. */

import type { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { type ReplicaId, readReplica } from './crdt.ts';
import { checkReplica } from './validators.ts';

/** The timestamp of a last-writer-wins write. The greater one wins. */
export interface Stamp {
  /** The writer's clock in milliseconds, or the last observed time plus 1 if that is greater. */
  readonly timeMs: number;
  /** The writer, which breaks ties between equal times. */
  readonly replica: ReplicaId;
}

export const NEVER: Stamp = { timeMs: 0, replica: 0 };

export function isLater(a: Stamp, b: Stamp): boolean {
  return a.timeMs === b.timeMs ? a.replica > b.replica : a.timeMs > b.timeMs;
}

/** Returns the timestamp for a write by `replica` at `nowMs`. It is always later than `seen`. */
export function stampAfter(seen: Stamp, replica: ReplicaId, nowMs: number): Stamp {
  checkReplica(replica);
  const now = typeof nowMs === 'number' ? Math.floor(nowMs) : Number.NaN;
  if (!(now >= 0 && now < 2 ** 52)) {
    throw new RangeError(`nowMs must be in [0, 2^52), got ${String(nowMs)}`);
  }
  return { timeMs: Math.max(now, seen.timeMs + 1), replica };
}

export function writeStamp(writer: ByteWriter, { timeMs, replica }: Stamp): void {
  writer.integer(timeMs);
  writer.integer(replica);
}

export function readStamp(reader: ByteReader): Stamp {
  const timeMs = reader.atMost(2 ** 52, 'a time');
  return { timeMs, replica: readReplica(reader) };
}
