/**
 * Tells `update` that a codec has decoded only a part of a stored value, so that writing a result
 * back would lose the rest. The mark is on the entry, because a value may be a string or a number,
 * and a callback may build a new one.
 */

/** What a codec could not represent. */
export interface DecodingLoss {
  /** Names it, and the remedy. */
  readonly error: Error;
  /** Whether the decoded value has something else in its place, such as an enum's default. */
  readonly isMisread: boolean;
}

/** On a codec, a function from stored bytes to their loss. On an entry, that loss. */
export const DECODING_LOSS: unique symbol = Symbol.for('ds.kv.decodingLoss');

export type LossOf = (bytes: Uint8Array) => DecodingLoss | undefined;

/** Marks a decoded entry if any of its stored values has a loss. The mark is not enumerable. */
export function markLoss(entry: object, stored: readonly Uint8Array[], lossOf: LossOf): void {
  const losses = stored.flatMap((bytes) => lossOf(bytes) ?? []);
  const value = losses.find(({ isMisread }) => isMisread) ?? losses[0];
  if (value !== undefined) Object.defineProperty(entry, DECODING_LOSS, { value });
}

export function lossIn(entry: object): DecodingLoss | undefined {
  return Object(entry)[DECODING_LOSS];
}
