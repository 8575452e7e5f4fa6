/** The outbox of one shard, in its state machine: a queue of entries with consecutive offsets. */
import type { Reader, Transaction } from '@ds/storage';
import { decode, encode } from '../format/codec.ts';
import { bytesOf, SPACE } from '../format/keys.ts';
import {
  type OutboxBounds,
  outboxKey,
  readBounds,
  writeBounds,
  writeEntry,
} from '../format/outbox.ts';
import type { Swept } from '../format/outcomes.ts';
import { assert } from '../invariant.ts';

const BOUNDS_KEY = bytesOf(SPACE.outboxBounds);
const TRIMMED_PER_STEP = 2_000;

export class Outbox implements OutboxBounds {
  start = 0;
  end = 0;

  load(reader: Reader): void {
    const stored = reader.get(BOUNDS_KEY);
    const { start, end } = stored ? decode(readBounds, stored) : { start: 0, end: 0 };
    assert(start <= end, 'the outbox does not start after its end');
    this.start = start;
    this.end = end;
  }

  append(changes: Transaction, payload: Uint8Array, timeMs: number): void {
    changes.put(outboxKey(this.end), encode(writeEntry, { timeMs, payload }));
    this.end += 1;
    changes.put(BOUNDS_KEY, encode(writeBounds, this));
  }

  /** Deletes some of the entries before `offset`, which the journal must have. It may be repeated. */
  trim(changes: Transaction, offset: number): Swept {
    const first = this.start;
    const last = Math.min(offset, this.end, first + TRIMMED_PER_STEP);
    for (; this.start < last; this.start += 1) changes.delete(outboxKey(this.start));
    changes.put(BOUNDS_KEY, encode(writeBounds, this));
    return { status: 'swept', count: this.start - first, next: undefined };
  }
}
