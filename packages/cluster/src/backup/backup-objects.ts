/**
 * Streams one object store into a backup, through its public reads. Each object is one whole
 * version; the store is no point in time.
 *
 * An object without an intact copy is left out with a warning, because it would otherwise prevent
 * every backup of the others. Any other failure ends the backup.
 *
 * Memory: the first piece of each object that is read ahead.
 */
import type { ObjectContent, ObjectStore } from '@ds/objects';
import type { HostedObjects } from '../stores/hosted-objects.ts';
import type { Section } from './format.ts';
import { type ObjectPiece, PieceCounter } from './object-pieces.ts';

const PIECE_BYTES = 2 ** 20;
const PIECES_PER_PAGE = 256;
const OBJECTS_AHEAD = 8;
/** Of an object that is replaced, and collected, while it is being read. */
const MAX_ATTEMPTS = 3;
const MAX_NAMED_LOSSES = 100;

export async function* objectStoreSections(
  hosted: HostedObjects,
  { name, replicas }: { readonly name: string; readonly replicas: number },
  signal: AbortSignal,
): AsyncGenerator<Section> {
  const isBeingRestored = async (): Promise<boolean> =>
    (await hosted.restoreMarks(signal)).has(name);
  const wasBeingRestored = await isBeingRestored();
  const store = await hosted.open(name, signal);
  yield { type: 'object-store', name, replicas };

  const lost: string[] = [];
  const counter = new PieceCounter();
  let pieces: ObjectPiece[] = [];
  let pageBytes = 0;
  for await (const piece of piecesOfStore(store, lost, signal)) {
    counter.add(piece);
    pageBytes += piece.bytes.length;
    if (pieces.push(piece) < PIECES_PER_PAGE && pageBytes < PIECE_BYTES) continue;
    yield { type: 'object-page', pieces };
    pieces = [];
    pageBytes = 0;
  }
  if (pieces.length > 0) yield { type: 'object-page', pieces };

  const warnings = lost
    .slice(0, MAX_NAMED_LOSSES)
    .map((key) => `object ${JSON.stringify(key)} is missing, because it has no intact copy`);
  if (lost.length > MAX_NAMED_LOSSES) {
    warnings.push(`${lost.length - MAX_NAMED_LOSSES} more objects are missing for that reason`);
  }
  if (wasBeingRestored || (await isBeingRestored())) {
    warnings.push('its restore was not finished, so it lacks objects of the earlier backup');
  }
  yield { type: 'object-store-end', objects: counter.objects, bytes: counter.bytes, warnings };
}

/** Opens several objects ahead, since a small one costs mostly round trips. */
async function* piecesOfStore(
  store: ObjectStore,
  lost: string[],
  signal: AbortSignal,
): AsyncGenerator<ObjectPiece> {
  const { listAll } = await import('@ds/objects');
  const ahead: AsyncIterable<ObjectPiece>[] = [];
  for await (const { key } of listAll(store, { signal })) {
    ahead.push(started(piecesOfKey(store, key, lost, signal)));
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
  store: ObjectStore,
  key: string,
  lost: string[],
  signal: AbortSignal,
): AsyncGenerator<ObjectPiece> {
  for (let attempt = 1; ; attempt += 1) {
    let last: ObjectPiece | undefined;
    try {
      const content = await store.get(key, { signal });
      // It was deleted after the listing.
      if (content === undefined) return;
      for await (last of piecesOf(content)) yield last;
      return;
    } catch (error) {
      const { code } = Object(error) as { code?: unknown };
      const isLost = code === 'OBJECTS_CORRUPT';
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
