/**
 * Streams one object store into a backup, as it was in a snapshot of the cluster's state. A backup
 * without a quorum has no snapshot, and only each object is one whole version.
 *
 * An object without an intact copy is left out with a warning, because it would otherwise prevent
 * every backup of the others. So is one on members that are down, if the backup may be stale. Any
 * other failure ends the backup.
 *
 * Memory: the first piece of each object that is read ahead.
 */
import type { ObjectContent, ObjectStore } from '@ds/objects';
import type { CoordinationSnapshot } from '@ds/raft/coordination';
import { within } from '../../member/polling.ts';
import type { StoreHost } from '../host/host.ts';
import type { HostedObjects } from '../host/hosted-objects.ts';
import type { Section } from './backup-format.ts';
import { type ObjectPiece, PieceCounter } from './object-pieces.ts';

const PIECE_BYTES = 2 ** 20;
const PIECES_PER_PAGE = 256;
const OBJECTS_AHEAD = 8;
/** Of an object that is replaced, and collected, while a stale backup reads it. */
const MAX_ATTEMPTS = 3;
const MAX_NAMED_LOSSES = 100;
const OPEN_MS = 15_000;

interface Named {
  readonly name: string;
  readonly replicas: number;
}

interface Source {
  readonly store: ObjectStore;
  /** Adds the objects whose keys `store` lacks. */
  readonly later?: ObjectStore | undefined;
  /** Given for a stale backup: whether each chunk of the object is on a member that is up. */
  readonly isReachable?: (key: string) => Promise<boolean>;
}

/** @param snapshots the first decides, and a later one adds the keys that are new */
export async function* objectStoreSections(
  hosted: HostedObjects,
  { name, replicas }: Named,
  snapshots: readonly [first: CoordinationSnapshot, later: CoordinationSnapshot | undefined],
  signal: AbortSignal,
): AsyncGenerator<Section> {
  const store = await hosted.openAt(name, snapshots[0], signal);
  const later = snapshots[1] && (await hosted.openAt(name, snapshots[1], signal));
  yield { type: 'object-store', name, replicas };
  const { objects, bytes, warnings } = yield* pagesOf({ store, later }, signal);
  if (snapshots.some((snapshot) => snapshot && hosted.isBeingRestoredAt(name, snapshot))) {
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
  const ahead: AsyncIterable<ObjectPiece>[] = [];
  for await (const [key, store] of keysOf(source, signal)) {
    ahead.push(started(piecesOfKey({ ...source, store }, key, lost, signal)));
    if (ahead.length === OBJECTS_AHEAD) yield* ahead.shift()!;
  }
  for (const pieces of ahead) yield* pieces;
}

async function* keysOf(
  { store, later }: Source,
  signal: AbortSignal,
): AsyncGenerator<[key: string, store: ObjectStore]> {
  const { listAll } = await import('@ds/objects/internal');
  for await (const { key } of listAll(store, { signal })) yield [key, store];
  if (later === undefined) return;
  for await (const { key } of listAll(later, { signal })) {
    if (!(await store.head(key, { signal }))) yield [key, later];
  }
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
