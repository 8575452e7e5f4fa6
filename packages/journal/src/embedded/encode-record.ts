/**
 * A record as it waits for its commit: as text, so that its caller may change the objects
 * afterwards. It becomes bytes together with the others of its batch: one call for a hundred
 * records costs a third of what a hundred calls would.
 */
import type { NewRecord } from '../journal.ts';

/** What is not as usual, as bits of a record's kind. */
export const KIND = { hasId: 1, hasMetadata: 2, isBytes: 4 } as const;

export interface EncodedRecord {
  readonly type: string;
  readonly id: string | undefined;
  readonly kind: number;
  /** A piece of a JSON list: data (0 where they are bytes), then id and metadata if there are any. */
  readonly text: string;
  /** Data that are bytes. */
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
