/**
 * The records of the name node, and the names of chunk files. docs/format.md lists their keys.
 *
 * Each put creates a blob with a random id, which is never reused. A blob is a sequence of chunks,
 * and a copy of a chunk is named by its chunk and its generation.
 */
import {
  absentOr,
  flag,
  list,
  matching,
  natural,
  positive,
  record,
  type Shape,
  text,
} from '@ds/internal/calls';
import { ObjectsError } from '../errors.ts';
import { parseRecord } from '../files/block-file.ts';
import type { ObjectInfo } from '../object-store.ts';
import { METADATA } from '../validate.ts';

/** The current version of a key. */
export interface Manifest extends Omit<ObjectInfo, 'key'> {
  readonly blob: string;
  /** The size of every chunk but the last. */
  readonly chunkBytes: number;
}

export interface Replica {
  readonly node: string;
  /** The generation of the chunk's record for which this copy was written. */
  readonly generation: number;
}

export interface ChunkRecord {
  /** The object's key, for reports. */
  readonly key: string;
  readonly size: number;
  readonly crc: number;
  /** 0 at first, and greater after each change of `replicas`. */
  readonly generation: number;
  readonly replicas: readonly Replica[];
}

export interface Chunk extends ChunkRecord {
  readonly id: string;
  /** The record's version in the `Kv`. */
  readonly version: string;
}

export const COPY_NAME: RegExp = /^[0-9a-f]{32}-[0-9a-f]{8}-\d{1,15}$/;
export const BLOB_ID: RegExp = /^[0-9a-f]{32}$/;
const BLOB_DIGITS = 32;
const CHUNK_DIGITS = BLOB_DIGITS + 9;

export function randomId(random: () => number): string {
  return Array.from({ length: 4 }, () => hex(Math.floor(random() * 2 ** 32))).join('');
}

export function chunkId(blob: string, index: number): string {
  return `${blob}-${hex(index)}`;
}

export function copyName(chunk: string, generation: number): string {
  return `${chunk}-${generation}`;
}

export function includesCopy(copies: readonly Replica[], { node, generation }: Replica): boolean {
  return copies.some((each) => each.node === node && each.generation === generation);
}

/** The blob of a chunk id or of a copy's name. */
export function blobOf(name: string): string {
  return name.slice(0, BLOB_DIGITS);
}

export function parseCopyName(name: string): { chunk: string; generation: number } {
  return { chunk: name.slice(0, CHUNK_DIGITS), generation: Number(name.slice(CHUNK_DIGITS + 1)) };
}

function hex(value: number): string {
  return value.toString(16).padStart(8, '0');
}

// A record's further fields are ignored, so that a later release can add some.
export const IDENTITY: Shape = record({ format: natural, id: matching(BLOB_ID) });
export const TOMBSTONE: Shape = record({ published: flag });
export const MANIFEST: Shape = record({
  blob: matching(BLOB_ID),
  chunkBytes: positive,
  size: natural,
  version: text,
  modifiedMs: Number.isFinite,
  contentType: text,
  metadata: METADATA.accepts,
  annotation: absentOr(text),
});
export const CHUNK: Shape = record({
  key: text,
  size: natural,
  crc: natural,
  generation: natural,
  replicas: list(record({ node: text, generation: natural })),
});

export function decodeRecord<T>(entry: { key: Uint8Array; value: Uint8Array }, shape: Shape): T {
  const parsed = parseRecord(entry.value);
  if (shape(parsed)) return parsed as T;
  const key = JSON.stringify(Buffer.from(entry.key).toString());
  const message = `the Kv key ${key} is not a valid record; only the object store may write it`;
  throw new ObjectsError('OBJECTS_CORRUPT', message);
}
