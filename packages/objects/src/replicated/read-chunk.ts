/**
 * Reads a chunk from its nearest healthy replica. Each piece fails over on its own, so a chunk stays
 * readable while every piece is intact somewhere.
 *
 * The record says where to look first. If none of its copies serves a piece, every node is asked for
 * copies of other generations, because a restored name node does not know of later repairs.
 */
import { crc32 } from '@ds/storage/internal';
import type { ByteRange } from '../create-store.ts';
import { ObjectsError } from '../errors.ts';
import { type Context, WINDOW_PIECES } from './context.ts';
import { describeFailures, failureOf } from './peers.ts';
import { distance } from './placement.ts';
import type { Failure } from './protocol.ts';
import {
  blobOf,
  type Chunk,
  copyName,
  includesCopy,
  parseCopyName,
  type Replica,
} from './records.ts';

/** The unlisted copies that one read has found, which spares its later pieces the search. */
interface Found {
  copies: readonly Replica[];
}

/** Yields `range` of the chunk, and reads a few pieces ahead. */
export async function* readChunk(
  context: Context,
  chunk: Chunk,
  { start, end }: ByteRange,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { pieceBytes } = context;
  const ahead: Promise<Uint8Array>[] = [];
  const found: Found = { copies: [] };
  let crc = 0;
  for (let at = start; at < end || ahead.length > 0;) {
    while (at < end && ahead.length < WINDOW_PIECES) {
      const next = Math.min(end, at - (at % pieceBytes) + pieceBytes);
      const piece = readPiece(context, chunk, { start: at, end: next }, found, signal);
      // Its failure is thrown when it is awaited below, unless the caller has stopped reading.
      piece.catch(() => {});
      ahead.push(piece);
      at = next;
    }
    const piece = await ahead.shift()!;
    // Nodes verify their blocks. This end-to-end checksum also covers memory and the network.
    if (end - start === chunk.size) {
      crc = crc32(piece, 0, piece.length, crc);
      if (at === end && ahead.length === 0 && crc !== chunk.crc) {
        throw unreadable('OBJECTS_CORRUPT', chunk, 'it does not match its checksum');
      }
    }
    yield piece;
  }
}

async function readPiece(
  context: Context,
  first: Chunk,
  range: ByteRange,
  found: Found,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const { peers, nameNode } = context;
  const view = context.view();
  const cost = (node: string): number =>
    distance(view, peers.self, node) + (peers.isHealthy(node) ? 0 : 3);
  let chunk = first;
  let isLastResort = false;
  for (;;) {
    const failures: Failure[] = [];
    if (isLastResort) found.copies = await unlistedCopies(context, chunk, failures, signal);
    const replicas = [...found.copies, ...chunk.replicas].sort(
      (a, b) => cost(a.node) - cost(b.node),
    );
    for (const { node, generation } of replicas) {
      try {
        const request = { type: 'read', name: copyName(chunk.id, generation), ...range } as const;
        const { data } = await peers.call(node, request, signal, isLastResort);
        if (data.length !== range.end - range.start) throw new Error('it sent a wrong length');
        return data;
      } catch (error) {
        signal.throwIfAborted();
        failures.push(failureOf(node, error));
      }
    }
    // Repair may have moved the copies, or the object may have been replaced and collected.
    const isLost = failures.every(({ code }) => /^OBJECTS_(NOT_FOUND|CORRUPT)$/.test(code));
    const current = await nameNode.chunk(chunk.id, signal);
    if (current !== undefined && current.version !== chunk.version) {
      chunk = current;
    } else if (!current || (await nameNode.stateOf(blobOf(chunk.id), signal)) !== 'live') {
      throw changed(chunk.key);
    } else if (isLastResort) {
      const code = isLost ? 'OBJECTS_CORRUPT' : 'OBJECTS_UNAVAILABLE';
      throw unreadable(code, chunk, describeFailures(failures));
    } else {
      isLastResort = true;
    }
  }
}

/** Adds the nodes that could not be asked to `failures`: the chunk may be intact on them. */
async function unlistedCopies(
  { peers, view }: Context,
  chunk: Chunk,
  failures: Failure[],
  signal: AbortSignal,
): Promise<Replica[]> {
  // The names of a chunk's copies directly follow its id.
  const request = { type: 'inventory', shard: chunk.id.slice(0, 2), after: chunk.id } as const;
  const copiesOn = async (node: string): Promise<Replica[]> => {
    try {
      const { names } = await peers.call(node, request, signal);
      return names
        .map(parseCopyName)
        .filter((name) => name.chunk === chunk.id)
        .map(({ generation }) => ({ node, generation }));
    } catch (error) {
      signal.throwIfAborted();
      failures.push(failureOf(node, error));
      return [];
    }
  };
  const copies = await Promise.all(view().nodes.map(({ id }) => copiesOn(id)));
  return copies.flat().filter((copy) => !includesCopy(chunk.replicas, copy));
}

export function changed(key: string): ObjectsError {
  const message =
    `object ${JSON.stringify(key)} was replaced or deleted, and collected, while it was being ` +
    'read; read it again, or raise retentionMs';
  return new ObjectsError('OBJECTS_CHANGED', message);
}

function unreadable(code: ObjectsError['code'], chunk: Chunk, causes: string): ObjectsError {
  const message =
    `no replica can serve chunk ${chunk.id} of ${JSON.stringify(chunk.key)} (${causes}); ` +
    'bring back a node or disk that has it, or put the object again';
  return new ObjectsError(code, message);
}
