/**
 * The backup format of stores: checksummed frames, closed by a digest (docs/format.md).
 *
 * Invariant: a reader that reaches the end without error has seen exactly the bytes written.
 * Cost: one frame in memory. A frame's header has its own checksum, so a corrupt length allocates
 * nothing.
 */
import { crc32, isPlainObject } from '@ds/internal';
import type { ClusterError } from '../../errors.ts';
import type { StoreDefinition } from '../../interfaces/store.ts';
import {
  type Bytes,
  CLUSTER_MAGIC,
  encodeFrame,
  Input,
  invalid,
  RunningDigest,
  STORES_MAGIC,
  viewOf,
} from '../../member/state-backup/framing.ts';
import { decodePieces, encodePieces, type ObjectPiece, PieceCounter } from './object-pieces.ts';
import { bytesOfRecord, decodeRecords, encodeRecords, type StoreRecord } from './record-pages.ts';

export interface Manifest {
  /** The name of the cluster. */
  readonly cluster: string;
  /** When the backup began, in ms since the Unix epoch. */
  readonly createdAtMs: number;
}

export interface StoreHeader {
  readonly name: string;
  readonly definition: StoreDefinition;
  /** Those that programs may still name, oldest first. Absent unless the store was altered. */
  readonly formerDefinitions?: readonly StoreDefinition[];
}

export interface StoreTrailer {
  /** The number of keys. */
  readonly records: number;
  /** The keys and values, added up. */
  readonly bytes: number;
  /** How long the cut paused the store. */
  readonly pausedMs: number;
  /** Why acknowledged writes may be missing. */
  readonly warnings: readonly string[];
}

export interface ObjectStoreHeader {
  /** The store's name when it was backed up. */
  readonly name: string;
  /** The copies of each chunk. */
  readonly replicas: number;
}

export interface ObjectStoreTrailer {
  /** The number of objects. */
  readonly objects: number;
  /** Their sizes, added up. */
  readonly bytes: number;
  /** Which objects are missing, and why. */
  readonly warnings: readonly string[];
}

/**
 * In order: the manifest, any cluster state, and then a header, pages and a trailer for each store,
 * and for each object store.
 */
export type Section =
  | ({
      readonly type: 'manifest';
      /** How many object stores follow. Absent if the writer did not look for any. */
      readonly objectStores?: number | undefined;
      /** Whether records may have expiry times. It only selects the version. */
      readonly mayExpire?: true | undefined;
    } & Manifest)
  | { readonly type: 'cluster-state'; readonly bytes: Uint8Array }
  | ({ readonly type: 'store' } & StoreHeader)
  | { readonly type: 'page'; readonly records: readonly StoreRecord[] }
  | ({ readonly type: 'store-end' } & StoreTrailer)
  | ({ readonly type: 'object-store' } & ObjectStoreHeader)
  | { readonly type: 'object-page'; readonly pieces: readonly ObjectPiece[] }
  | ({ readonly type: 'object-store-end' } & ObjectStoreTrailer);

export interface End {
  readonly type: 'end';
  readonly digest: string;
}

const FRAME_TYPES = [
  'end',
  'manifest',
  'cluster-state',
  'store',
  'page',
  'store-end',
  'failure',
  'object-store',
  'object-page',
  'object-store-end',
] as const;
type FrameType = (typeof FRAME_TYPES)[number];

/** The frames that may follow each frame. */
const SUCCESSORS: Readonly<Record<Section['type'] | 'start', readonly FrameType[]>> = {
  start: ['manifest'],
  manifest: ['cluster-state', 'store', 'object-store', 'end'],
  'cluster-state': ['cluster-state', 'store', 'object-store', 'end'],
  store: ['page', 'store-end'],
  page: ['page', 'store-end'],
  'store-end': ['store', 'object-store', 'end'],
  'object-store': ['object-page', 'object-store-end'],
  'object-page': ['object-page', 'object-store-end'],
  'object-store-end': ['object-store', 'end'],
};

/** Version 2 adds object stores and expiry times. A backup without them has version 1. */
const VERSION = 2;
const FRAME_HEADER_BYTES = 13;
const MAX_FRAME_BYTES = 2 ** 26;
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export async function* writeSections(
  sections: AsyncIterable<Section> | Iterable<Section>,
): AsyncGenerator<Uint8Array> {
  const digest = new RunningDigest();
  for await (const section of sections) {
    // Only now, so that a backup that cannot start yields no bytes.
    if (section.type === 'manifest') {
      const version = section.objectStores || section.mayExpire ? VERSION : 1;
      yield digest.add(Uint8Array.of(...encoder.encode(STORES_MAGIC), 0, 0, 0, version));
    }
    yield digest.add(frameOf(section.type, payloadOf(section)));
  }
  yield frameOf('end', digest.value());
}

/** Tells the reader of a stream why it ends early. No reader accepts such a backup. */
export function failureFrame(message: string): Uint8Array {
  return frameOf('failure', encoder.encode(message));
}

function payloadOf(section: Section): Uint8Array {
  if (section.type === 'page') return encodeRecords(section.records);
  if (section.type === 'object-page') return encodePieces(section.pieces);
  if (section.type === 'cluster-state') return section.bytes;
  return encoder.encode(JSON.stringify({ ...section, type: undefined, mayExpire: undefined }));
}

function frameOf(type: FrameType, payload: Uint8Array): Uint8Array {
  if (payload.length > MAX_FRAME_BYTES) {
    throw new RangeError(
      `a frame must have at most ${MAX_FRAME_BYTES} bytes, got ${payload.length}`,
    );
  }
  const frame = encodeFrame(payload, FRAME_HEADER_BYTES, 1);
  const view = viewOf(frame);
  view.setUint8(0, FRAME_TYPES.indexOf(type));
  view.setUint32(9, crc32(frame, 0, 9));
  return frame;
}

/**
 * Yields each section once its checksums hold, and last the digest, once the whole is verified.
 * @throws {ClusterError} `CLUSTER_INVALID_BACKUP`
 */
export async function* readSections(source: Bytes): AsyncGenerator<Section | End> {
  const input = new Input(source);
  try {
    await readPreamble(input);
    const names = new Set<string>();
    let previous: Section['type'] | 'start' = 'start';
    const objectStores = new ObjectStoreChecker();
    let counted = { records: 0, bytes: 0 };
    for (;;) {
      const { offset } = input;
      const digest = input.digest.value();
      const { type, payload } = await readFrame(input);
      if (type === 'failure') {
        throw invalid(`was abandoned by its writer (${decoder.decode(payload)})`, 'take it again');
      }
      if (!SUCCESSORS[previous].includes(type)) throw corruptAt(offset);
      if (type === 'end') {
        if (!digest.equals(payload)) throw invalid('is corrupt, its SHA-256 differs');
        if ((await input.upTo(1)).length > 0) throw invalid('is corrupt, bytes follow its end');
        yield { type, digest: digest.toString('hex') };
        return;
      }
      const section = sectionOf(type, payload, offset);
      if (section.type === 'store') {
        if (names.has(section.name)) throw corruptAt(offset);
        names.add(section.name);
        counted = { records: 0, bytes: 0 };
      } else if (section.type === 'page') {
        counted.records += section.records.length;
        for (const record of section.records) counted.bytes += bytesOfRecord(record);
      } else if (section.type === 'store-end') {
        const isComplete = section.records === counted.records && section.bytes === counted.bytes;
        if (!isComplete) throw invalid(`is corrupt, a page is missing before byte ${offset}`);
      }
      if (!objectStores.accepts(section)) throw corruptAt(offset);
      previous = section.type;
      yield section;
    }
  } finally {
    await input.close();
  }
}

/** Checks that object stores have distinct names, whole objects, and what their trailers count. */
class ObjectStoreChecker {
  readonly #names = new Set<string>();
  #counter = new PieceCounter();

  accepts(section: Section): boolean {
    const counter = this.#counter;
    switch (section.type) {
      case 'object-store': {
        const isNew = !this.#names.has(section.name);
        this.#names.add(section.name);
        this.#counter = new PieceCounter();
        return isNew;
      }
      case 'object-page':
        return section.pieces.every((piece) => counter.add(piece));
      case 'object-store-end': {
        const isCounted = section.objects === counter.objects && section.bytes === counter.bytes;
        return isCounted && counter.isBetweenObjects;
      }
      default:
        return true;
    }
  }
}

async function readPreamble(input: Input): Promise<void> {
  const magic = decoder.decode(await input.upTo(STORES_MAGIC.length));
  if (magic === CLUSTER_MAGIC) {
    throw invalid("has only a cluster's own keys and journal", 'pass it to restoreCluster');
  }
  if (!STORES_MAGIC.startsWith(magic)) {
    throw invalid('has an unknown format', "pass the output of 'ds-cluster backup'");
  }
  const version = viewOf(await input.take(4)).getUint32(0);
  if (version >= 1 && version <= VERSION) return;
  throw invalid(
    `has format ${version}, but only formats up to ${VERSION} are supported`,
    'restore it with the version of @ds/cluster that wrote it',
  );
}

async function readFrame(input: Input): Promise<{ type: FrameType; payload: Uint8Array }> {
  const { offset } = input;
  const header = await input.take(FRAME_HEADER_BYTES);
  const view = viewOf(header);
  const type = FRAME_TYPES[view.getUint8(0)];
  const length = view.getUint32(1);
  const isIntact = view.getUint32(9) === crc32(header, 0, 9);
  if (!isIntact || type === undefined || length > MAX_FRAME_BYTES) throw corruptAt(offset);
  const payload = await input.take(length);
  if (crc32(payload) !== view.getUint32(5)) throw corruptAt(offset);
  return { type, payload };
}

function sectionOf(type: Section['type'], payload: Uint8Array, offset: number): Section {
  try {
    if (type === 'page') return { type, records: decodeRecords(payload) };
    if (type === 'object-page') return { type, pieces: decodePieces(payload) };
    if (type === 'cluster-state') return { type, bytes: payload };
    const section = { ...JSON.parse(decoder.decode(payload)), type } as Section;
    if (hasFields(section)) return section;
  } catch (cause) {
    throw corruptAt(offset, cause);
  }
  throw corruptAt(offset);
}

function hasFields(section: Section): boolean {
  const isText = (value: unknown): boolean => typeof value === 'string';
  switch (section.type) {
    case 'manifest':
      return isText(section.cluster) && Number.isFinite(new Date(section.createdAtMs).getTime());
    case 'store': {
      const { name, definition, formerDefinitions: former = [] } = section;
      return isText(name) && Array.isArray(former) && [definition, ...former].every(isPlainObject);
    }
    case 'store-end':
      return Number.isFinite(section.pausedMs) && section.warnings.every(isText);
    case 'object-store':
      return isText(section.name) && Number.isSafeInteger(section.replicas);
    case 'object-store-end':
      return section.warnings.every(isText);
    default:
      return true;
  }
}

function corruptAt(offset: number, cause?: unknown): ClusterError {
  return invalid(`is corrupt in the frame at byte ${offset}`, undefined, cause);
}
