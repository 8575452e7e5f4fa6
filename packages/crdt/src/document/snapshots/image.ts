/**
 * The image in a save: a replica's history and state, in the form in which they are opened.
 * docs/internals.md explains the parts, and docs/format.md lists their bytes.
 */
import { ByteReader, ByteWriter } from '../../encoding/bytes.ts';
import { CrdtError } from '../../errors.ts';
import type { Commits } from '../history/commits.ts';
import type { Cooperative } from '../history/cooperative-scheduling.ts';
import { ALWAYS, NEVER } from '../history/packed-bytes.ts';
import { readHistory, writeHistory } from '../history/stored-history.ts';
import { type Compression, writeState } from '../state/write-state.ts';
import type { ReplicaState } from './base-snapshot.ts';
import type { Pruning } from './prune.ts';

/** What a server has counted while it validated a history. Both are 0 in an image of anybody else. */
export interface Measures {
  /** The estimated memory of the state, in bytes. */
  readonly weight: number;
  readonly operations: number;
}

export interface OpenedImage extends Measures {
  readonly commits: Commits;
  /** Positioned at the state, for `readState`. */
  readonly rest: ByteReader;
}

/** A browser's image is only there to save time. */
export const FOR_CACHE: Compression = { text: NEVER, rest: NEVER };
/**
 * Decompression takes time for each compressed byte. Prose shrinks too little, and decompressing it would
 * be half of an open.
 */
export const FOR_STORAGE: Compression = { text: 4, rest: ALWAYS };
/** A server's image goes to every new client. */
export const FOR_NETWORK: Compression = { text: ALWAYS, rest: ALWAYS };

/** @param measures given by a server */
export function* writeImage(
  { commits, state }: ReplicaState,
  compression: Compression,
  measures?: Measures,
): Cooperative<Uint8Array> {
  const writer = new ByteWriter();
  writer.integer(measures?.weight ?? 0);
  writer.integer(measures?.operations ?? 0);
  yield* writeHistory(writer, commits, compression.rest);
  yield* writeState(writer, state, compression);
  return writer.take();
}

/**
 * Opens the history in an image, which keeps reading from `image`.
 * @throws {CrdtError} `CRDT_MALFORMED`, or `CRDT_FORMAT` for a pruned history without `pruning`
 */
export function openImage(image: Uint8Array, pruning: Pruning | undefined): OpenedImage {
  const rest = new ByteReader(image);
  const weight = rest.integer();
  const operations = rest.integer();
  const commits = readHistory(rest, (base) => requirePruning(pruning).open(base));
  return { weight, operations, commits, rest };
}

export function requirePruning(pruning: Pruning | undefined): Pruning {
  if (!pruning) throw new CrdtError('CRDT_FORMAT', 'the `pruning` option is required');
  return pruning;
}
