/**
 * Streams one object store into a backup, through its public reads. Each object is one whole
 * version; the store is no point in time.
 *
 * An object without an intact copy is left out with a warning, because it would otherwise prevent
 * every backup of the others. So is one on members that are down, if the backup may be stale. Any
 * other failure ends the backup.
 *
 * Memory: the first piece of each object that is read ahead.
 */
import type { ObjectContent, ObjectStore } from '@ds/objects';
import { within } from '../../member/polling.ts';
import type { StoreHost } from '../host/host.ts';
import type { HostedObjects } from '../host/hosted-objects.ts';
import type { Section } from './backup-format.ts';
import { type ObjectPiece, PieceCounter } from './object-pieces.ts';

const PIECE_BYTES = 2 ** 20;
const PIECES_PER_PAGE = 256;
const OBJECTS_AHEAD = 8;
/** Of an object that is replaced, and collected, while it is being read. */
const MAX_ATTEMPTS = 3;
const MAX_NAMED_LOSSES = 100;
const OPEN_MS = 15_000;

interface Named {
  readonly name: string;
  readonly replicas: number;
}

interface Source {
  readonly store: ObjectStore;
  /** Given for a stale backup: whether each chunk of the object is on a member that is up. */
  readonly isReachable?: (key: string) => Promise<boolean>;
}

export async function* objectStoreSections(
  hosted: HostedObjects,
  { name, replicas }: Named,
  signal: AbortSignal,
): AsyncGenerator<Section> {
  const isBeingRestored = async (): Promise<boolean> =>
    (await hosted.restoreMarks(signal)).has(name);
  const wasBeingRestored = await isBeingRestored();
  const store = await hosted.open(name, signal);
  yield { type: 'object-store', name, replicas };
  const { objects, bytes, warnings } = yield* pagesOf({ store }, signal);
  if (wasBeingRestored || (await isBeingRestored())) {
    warnings.push('its restore was not finished, so it lacks objects of the earlier backup');
  }
  yield { type: 'object-store-end', objects, bytes, warnings };
}

/** Finds the objects by this member's copy of their records. */
export async function* staleObjectStoreSections(
  { objects: hosted, heartbeats, parts }: StoreHost,
  { name, replicas }: Named,
  hasQuorum: boolean,
  signal: AbortSignal,
): AsyncGenerator<Section> {
  yield { type: 'object-store', name, replicas };
  if (!(await within(parts.clock, OPEN_MS, signal, (limit) => hosted.open(name, limit)))) {
    const warnings = [`it is empty here, because it did not open within ${OPEN_MS} ms`];
    yield { type: 'object-store-end', objects: 0, bytes: 0, warnings };
    return;
  }
  const node = await hosted.open(name, signal);
  const store = { ...node, ...node.stale };
  // Asking the members that are down would cost a timeout for each object.
  const isReachable = async (key: string): Promise<boolean> => {
    const chunks = (await store.locate(key, { signal })) ?? [];
    return chunks.every(({ nodes }) => nodes.some(heartbeats.isAlive));
  };
  const { objects, bytes, warnings } = yield* pagesOf({ store, isReachable }, signal);
  if (!hasQuorum) warnings.unshift('it was read without a quorum, so recent puts may be missing');
  yield { type: 'object-store-end', objects, bytes, warnings };
}

async function* pagesOf(
  source: Source,
  signal: AbortSignal,
): AsyncGenerator<Section, { objects: number; bytes: number; warnings: string[] }> {
  const lost: string[] = [];
  const counter = new PieceCounter();
  let pieces: ObjectPiece[] = [];
  let pageBytes = 0;
  for await (const piece of piecesOfStore(source, lost, signal)) {
    counter.add(piece);
    pageBytes += piece.bytes.length;
    if (pieces.push(piece) < PIECES_PER_PAGE && pageBytes < PIECE_BYTES) continue;
    yield { type: 'object-page', pieces };
    pieces = [];
    pageBytes = 0;
  }
  if (pieces.length > 0) yield { type: 'object-page', pieces };

  const cause = `it has no intact copy${source.isReachable ? ' on the members that are up' : ''}`;
  const warnings = lost
    .slice(0, MAX_NAMED_LOSSES)
    .map((key) => `object ${JSON.stringify(key)} is missing, because ${cause}`);
  if (lost.length > MAX_NAMED_LOSSES) {
    warnings.push(`${lost.length - MAX_NAMED_LOSSES} more objects are missing for that reason`);
  }
  return { objects: counter.objects, bytes: counter.bytes, warnings };
}

/** Opens several objects ahead, since a small one costs mostly round trips. */
async function* piecesOfStore(
  source: Source,
  lost: string[],
  signal: AbortSignal,
): AsyncGenerator<ObjectPiece> {
  const { listAll } = await import('@ds/objects/internal');
  const ahead: AsyncIterable<ObjectPiece>[] = [];
  for await (const { key } of listAll(source.store, { signal })) {
    ahead.push(started(piecesOfKey(source, key, lost, signal)));
    if (ahead.length === OBJECTS_AHEAD) yield* ahead.shift()!;
  }
  for (const pieces of ahead) yield* pieces;
}

/** Requests the first item now. */
function started<T>(items: AsyncGenerator<T>): AsyncIterable<T> {
  const first = items.next();
  // Marks the failure as handled until its turn comes.
  void Promise.allSettled([first]);
  return (async function* () {
    const { done, value } = await first;
    if (done) return;
    yield value;
    yield* items;
  })();
}

async function* piecesOfKey(
  { store, isReachable }: Source,
  key: string,
  lost: string[],
  signal: AbortSignal,
): AsyncGenerator<ObjectPiece> {
  for (let attempt = 1; ; attempt += 1) {
    let last: ObjectPiece | undefined;
    try {
      if (isReachable && !(await isReachable(key))) return void lost.push(key);
      const content = await store.get(key, { signal });
      // It was deleted after the listing.
      if (content === undefined) return;
      for await (last of piecesOf(content)) yield last;
      return;
    } catch (error) {
      const { code } = Object(error) as { code?: unknown };
      const isDown = isReachable !== undefined && code === 'OBJECTS_UNAVAILABLE';
      const isLost = code === 'OBJECTS_CORRUPT' || isDown;
      if (!isLost && (code !== 'OBJECTS_CHANGED' || attempt === MAX_ATTEMPTS)) throw error;
      if (last !== undefined) {
        const offset = last.offset + last.bytes.length;
        yield { ...last, offset, bytes: new Uint8Array(0), isAbandoned: true };
      }
      if (isLost) return void lost.push(key);
    }
  }
}

/** The last piece is yielded only after the body has ended without an error. */
async function* piecesOf(content: ObjectContent): AsyncGenerator<ObjectPiece> {
  const { key, size, version, contentType, metadata, annotation } = content;
  const object = { key, size, version, contentType, metadata, annotation };
  let offset = 0;
  let parts: Uint8Array[] = [];
  let length = 0;
  for await (const part of content.body) {
    if (length >= PIECE_BYTES) {
      yield { ...object, offset, bytes: Buffer.concat(parts) };
      offset += length;
      parts = [];
      length = 0;
    }
    parts.push(part);
    length += part.length;
  }
  yield { ...object, offset, bytes: Buffer.concat(parts) };
}
