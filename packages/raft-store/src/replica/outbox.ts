/**
 * The outbox of one shard, in its state machine: a queue of entries with consecutive offsets.
 *
 * The entries of one command are stored together, as a *block* under the offset of the last. A
 * command holds many commits under load, so a job costs the engine no put and no delete of its own.
 */
import { byteString } from '@ds/internal';
import type { Reader, Transaction } from '@ds/storage';
import { decode, encode } from '../format/codec.ts';
import { bytesOf, numberAt, SPACE } from '../format/keys.ts';
import {
  type OutboxBounds,
  type OutboxEntry,
  outboxKey,
  readBlock,
  readBounds,
  writeBlock,
  writeBounds,
} from '../format/outbox.ts';
import type { Swept } from '../format/outcomes.ts';
import { assert } from '../invariant.ts';

const BOUNDS_KEY = bytesOf(SPACE.outboxBounds);
const BLOCKS_PER_TRIM = 2_000;
/** Only a block of one entry is larger. */
const MAX_BLOCK_BYTES = 2 ** 16;

export class Outbox implements OutboxBounds {
  start = 0;
  end = 0;
  /** The block that the current command is filling. */
  #open: { readonly timeMs: number; readonly payloads: Uint8Array[]; bytes: number } | undefined;

  load(reader: Reader): void {
    const stored = reader.get(BOUNDS_KEY);
    const { start, end } = stored ? decode(readBounds, stored) : { start: 0, end: 0 };
    assert(start <= end, 'the outbox does not start after its end');
    this.start = start;
    this.end = end;
    this.#open = undefined;
  }

  /** The entry counts only after `save`. */
  append(changes: Transaction, payload: Uint8Array, timeMs: number): void {
    const open = this.#open;
    if (open && (open.timeMs !== timeMs || open.bytes + payload.length > MAX_BLOCK_BYTES)) {
      this.save(changes);
    }
    this.#open ??= { timeMs, payloads: [], bytes: 0 };
    this.#open.payloads.push(payload);
    this.#open.bytes += payload.length;
  }

  /** Stores the entries that were appended. Call it at the end of each command. */
  save(changes: Transaction): void {
    const block = this.#open;
    if (block === undefined) return;
    this.#open = undefined;
    this.end += block.payloads.length;
    changes.put(outboxKey(this.end - 1), encode(writeBlock, block));
    changes.put(BOUNDS_KEY, encode(writeBounds, this));
  }

  /** Yields the entries from `offset` on, which must not be below `start`. */
  *entriesFrom(reader: Reader, offset: number): Generator<OutboxEntry> {
    for (const { key, value } of reader.range({
      gte: outboxKey(offset),
      lt: outboxKey(this.end),
    })) {
      const { timeMs, payloads } = decode(readBlock, value);
      const first = endOf(key) - payloads.length;
      for (const payload of payloads.slice(Math.max(0, offset - first))) yield { timeMs, payload };
    }
  }

  /** Deletes some of the blocks before `offset`, which the journal must have. It may be repeated. */
  trim(changes: Transaction, offset: number): Swept {
    const first = this.start;
    const bounds = { gte: outboxKey(first), lt: outboxKey(Math.max(first, offset)) };
    for (const { key } of [...changes.range({ ...bounds, limit: BLOCKS_PER_TRIM })]) {
      changes.delete(key);
      this.start = endOf(key);
    }
    changes.put(BOUNDS_KEY, encode(writeBounds, this));
    return { status: 'swept', count: this.start - first, next: undefined };
  }
}

/** The offset that follows the block with this key. */
function endOf(key: Uint8Array): number {
  return numberAt(byteString(key), SPACE.outbox.length) + 1;
}
