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
  /** A JSON array fragment: the data (0 if binary), then the id and metadata if present. */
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
