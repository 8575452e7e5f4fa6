/**
 * The root record of a text index: its counters and its segments.
 *
 * Invariant: segments cover disjoint, ascending ranges of document numbers. A number is never
 * reused, so an update is a delete and an insert, and postings never change in place.
 */
import type { Reader } from '@ds/storage';
import { type Keys, RecordReader, RecordWriter } from '../encoding.ts';

export const TEXT = { manifest: 16, document: 17, ids: 18, live: 19, page: 20 } as const;

/** A place in the order of postings. */
export interface Position {
  readonly term: Uint8Array;
  readonly document: number;
}

/**
 * A merge of segments that is in progress. `done` marks how far it has come: the postings up to
 * there have moved to the output segment, and the others are still in the input segments.
 */
export interface Merge {
  readonly inputs: readonly number[];
  readonly inputBytes: number;
  /** Whether the inputs held deleted documents when the merge began. */
  readonly isPurging: boolean;
  done: Position;
}

export interface Segment {
  readonly id: number;
  readonly firstDocument: number;
  /** The documents that were live when the segment was created, and those deleted since. */
  readonly documents: number;
  deleted: number;
  bytes: number;
  merge: Merge | undefined;
}

export interface Manifest {
  nextDocument: number;
  nextSegment: number;
  /** The live documents, and the sum of their lengths in words. */
  documents: number;
  words: number;
  segments: Segment[];
}

export function readManifest(store: Reader, keys: Keys): Manifest {
  return decodeManifest(store.get(keys.of(TEXT.manifest)));
}

export function decodeManifest(stored: Uint8Array | undefined): Manifest {
  if (stored === undefined) {
    return { nextDocument: 0, nextSegment: 0, documents: 0, words: 0, segments: [] };
  }
  const reader = new RecordReader(stored);
  const manifest: Manifest = {
    nextDocument: reader.integer(),
    nextSegment: reader.integer(),
    documents: reader.integer(),
    words: reader.integer(),
    segments: [],
  };
  while (reader.remaining > 0) {
    manifest.segments.push({
      id: reader.integer(),
      firstDocument: reader.integer(),
      documents: reader.integer(),
      deleted: reader.integer(),
      bytes: reader.integer(),
      merge: readMerge(reader),
    });
  }
  return manifest;
}

function readMerge(reader: RecordReader): Merge | undefined {
  const inputs: number[] = [];
  for (let left = reader.integer(); left > 0; left -= 1) inputs.push(reader.integer());
  if (inputs.length === 0) return undefined;
  return {
    inputs,
    inputBytes: reader.integer(),
    isPurging: reader.byte() === 1,
    done: { term: reader.sized(), document: reader.integer() },
  };
}

export function encodeManifest(manifest: Manifest): Uint8Array {
  const writer = new RecordWriter(256);
  const integers = (...values: readonly number[]): void => {
    for (const value of values) writer.integer(value);
  };
  integers(manifest.nextDocument, manifest.nextSegment, manifest.documents, manifest.words);
  for (const { id, firstDocument, documents, deleted, bytes, merge } of manifest.segments) {
    integers(id, firstDocument, documents, deleted, bytes, merge?.inputs.length ?? 0);
    if (merge === undefined) continue;
    integers(...merge.inputs, merge.inputBytes, merge.isPurging ? 1 : 0);
    writer.sized(merge.done.term);
    writer.integer(merge.done.document);
  }
  return writer.take();
}
