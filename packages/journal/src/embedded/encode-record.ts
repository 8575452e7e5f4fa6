/**
 * Serializes a record to text at append time, so that the caller may mutate its objects afterwards.
 * UTF-8 encoding happens later for the entire batch: one call for a hundred records costs a third
 * as much as a hundred calls.
 */
import type { NewRecord } from '../journal.ts';

/** Flag bits of a record's `kind`. */
export const KIND = { hasId: 1, hasMetadata: 2, isBytes: 4 } as const;

export interface EncodedRecord {
  readonly type: string;
  readonly id: string | undefined;
  readonly kind: number;
  /**
   * The record as JSON values separated by commas, without brackets: its data, then its id and
   * metadata if it has them. Binary data is stored separately, and has 0 in its place here.
   */
  readonly text: string;
  /** Binary data. */
  readonly data: Uint8Array | undefined;
}

export function encodeRecord({ type, data = null, id, metadata }: NewRecord): EncodedRecord {
  const isBytes = data instanceof Uint8Array;
  let kind = isBytes ? KIND.isBytes : 0;
  let text = isBytes ? '0' : JSON.stringify(data);
  if (id !== undefined) {
    kind |= KIND.hasId;
    text += `,${JSON.stringify(id)}`;
  }
  if (metadata !== undefined) {
    kind |= KIND.hasMetadata;
    text += `,${JSON.stringify(metadata)}`;
  }
  return { type, id, kind, text, data: isBytes ? new Uint8Array(data) : undefined };
}
