/**
 * Detects a bookmark that has seen writes which a restore from backup has discarded.
 *
 * Each open of the store begins an epoch, whose number exceeds the previous one by a random amount.
 * A bookmark holds a write's sequence number and the epoch in which it was written. After a
 * restore, the same sequence number is written again in another epoch, so the pair no longer
 * matches.
 *
 * Cost: one small record for each of the last `MAX_EPOCHS` opens that wrote anything.
 */
import type { Operation, Reader } from '@ds/storage';
import type { Position } from '../bookmark.ts';
import { decodeEpoch, EPOCH_PREFIX, type Epoch, encodeEpoch } from './format.ts';

const MAX_EPOCHS = 1024;
const MAX_STEP = 2 ** 24;

export class Epochs {
  /** Must be durable before the first write of this open. */
  readonly operations: readonly Operation[];
  readonly #epochs: readonly Epoch[];

  /** Begins an epoch after the write `sequence`. It replaces a previous one without writes. */
  constructor(reader: Reader, sequence: number, incarnation: number) {
    const stored = Array.from(reader.range({ prefix: EPOCH_PREFIX }), decodeEpoch);
    const epochs = stored.filter(({ first }) => first <= sequence);
    const epoch = (epochs.at(-1)?.epoch ?? 0) + 1 + (incarnation % MAX_STEP);
    const current = { first: sequence + 1, epoch };
    epochs.push(current);
    const expired = epochs.splice(0, Math.max(0, epochs.length - MAX_EPOCHS));
    this.#epochs = epochs;
    this.operations = [
      ...expired.map((old) => ({ type: 'delete', key: encodeEpoch(old).key }) as const),
      { type: 'put', ...encodeEpoch(current) },
    ];
  }

  /**
   * The position that a bookmark records for the write with this sequence number. Its epoch is 0 if
   * the write is older than all the epochs that are still stored.
   */
  at(position: number): Position {
    let index = this.#epochs.length - 1;
    while (index >= 0 && this.#epochs[index]!.first > position) index -= 1;
    return { epoch: this.#epochs[index]?.epoch ?? 0, position };
  }
}
