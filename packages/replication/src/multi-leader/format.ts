/** The engine's tables and the encodings of their records. See docs/format.md. */

import { ByteReader, ByteWriter, crc32, prefixedKey } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { KeyValueStore, Operation } from '@ds/storage';
import { type Dot, decodeState, encodeState, type KeyState } from '../conflicts/key-state.ts';
import { areForeign } from '../recovery/installation.ts';
import {
  encodeMetadataRecord,
  foreignEngine,
  readMetadataRecord,
} from '../recovery/metadata-record.ts';
import type { Change, Origin, Value } from './causality.ts';
import { MAX_KEY_BYTES, type Settings } from './options.ts';
import type { VectorEntry } from './version-vector.ts';

export const DATA = 0x64;
/** Replicated like data: one key for each leader that has left or was removed. */
export const GONE = 0x65;
export const LOG = 0x6c;
export const STAGED = 0x73;
/** One row for each writer with changes that the log no longer holds. */
export const FLOOR = 0x74;
/** One row for each writer. */
export const VECTOR = 0x76;
/** No node has this name, so a checkpoint is a delete without effect. */
export const CHECKPOINT_KEY: Uint8Array = /* @__PURE__ */ Uint8Array.of(GONE, 0);
export const METADATA_KEY: Uint8Array = /* @__PURE__ */ new TextEncoder().encode(
  '\0ds.multi-leader',
);
const FORMAT = 2;

export interface Metadata {
  readonly configuration: string;
  readonly node: string;
  readonly replica: number;
  readonly installationId?: string | undefined;
  /** The log's segments are numbered from `logStart` to `logEnd`, exclusive. */
  readonly logStart: number;
  readonly logEnd: number;
  readonly logBytes: number;
  readonly keys: number;
  readonly left: boolean;
  /** A completely staged snapshot whose installation has begun. */
  readonly installing: { readonly vector: readonly VectorEntry[]; readonly pages: number } | null;
}

/** Format 1 has no rows for the vector and the floor. The first commit moves them there. */
export interface StoredMetadata extends Metadata {
  readonly vector?: readonly VectorEntry[];
  readonly floor?: readonly Origin[];
}

export function numberedKey(table: number, index: number): Uint8Array {
  const key = new Uint8Array(9);
  key[0] = table;
  new DataView(key.buffer).setBigUint64(1, BigInt(index));
  return key;
}

export function goneKey(node: string): Uint8Array {
  return prefixedKey(GONE, new TextEncoder().encode(node));
}

/** An error about one engine key, which it names. */
export function keyError(
  code: KvError['code'],
  stored: Uint8Array,
  problem: string,
  cause?: unknown,
): KvError {
  const key = stored.slice(1);
  const name = JSON.stringify(new TextDecoder('utf-8', { ignoreBOM: true }).decode(key));
  return new KvError(code, `key ${name}: ${problem}`, { key, cause });
}

export function corrupt(problem: string): KvError {
  const remedy = 'reopen the damaged leader on an empty engine';
  return new KvError('KV_CORRUPT', `multi-leader data is corrupt: ${problem}; ${remedy}`);
}

/** A key state that lists exactly these writes, which must be sorted. */
export function stateOf(siblings: KeyState['siblings']): KeyState {
  if (siblings.length === 1) return { vector: siblings, siblings };
  const latest = new Map(siblings.map((each) => [each.writer, each]));
  return { vector: [...latest.values()].sort((a, b) => a.writer - b.writer), siblings };
}

export function encodeValues(values: readonly Value[]): Uint8Array {
  return encodeState(stateOf(values));
}

export function decodeValues(bytes: Uint8Array | undefined): readonly Value[] {
  if (bytes === undefined) return [];
  const { siblings } = decodeState(bytes);
  if (siblings.length > 0 && siblings.every(({ value }) => value)) return siblings as Value[];
  throw corrupt('a stored key lacks a value');
}

/** Encodes changes as a block: a log segment, a batch on the wire or a page of a snapshot. */
export class BlockWriter {
  readonly #writer = new ByteWriter(256);

  get length(): number {
    return this.#writer.length;
  }

  add({ writer, replica, sequence, stamp, key, replaces, value }: Change): void {
    const out = this.#writer;
    out.integer(writer);
    out.integer(replica);
    out.integer(sequence);
    out.integer(stamp);
    out.integer(key.length);
    out.bytes(key);
    out.integer(replaces.length);
    for (const dot of replaces) {
      out.integer(dot.writer);
      out.integer(dot.stamp);
    }
    out.integer(value === undefined ? 0 : value.length + 1);
    if (value !== undefined) out.bytes(value);
  }

  /** Appends the checksum, returns the block and starts a new one. */
  take(): Uint8Array {
    const checksum = crc32(this.#writer.view());
    for (const shift of [24, 16, 8, 0]) this.#writer.byte((checksum >>> shift) & 0xff);
    return this.#writer.take();
  }
}

class BlockReader extends ByteReader {
  override error(problem: string): Error {
    return corrupt(problem);
  }
}

/**
 * Safe on untrusted input. Keys and values are views of `block`.
 * @throws {KvError} `KV_CORRUPT`
 */
export function decodeBlock(block: Uint8Array | undefined): Change[] {
  if (block === undefined || block.length < 4) throw corrupt('a block of changes is missing');
  const body = new Uint8Array(block.buffer, block.byteOffset, block.length - 4);
  if (new DataView(block.buffer, block.byteOffset).getUint32(body.length) !== crc32(body)) {
    throw corrupt('a block of changes fails its checksum');
  }
  const reader = new BlockReader(body);
  const changes: Change[] = [];
  while (reader.remaining > 0) {
    const writer = reader.integer();
    const replica = reader.integer();
    const sequence = reader.integer();
    const stamp = reader.integer();
    const key = reader.bytes(reader.integer());
    if (!isReplicatedKey(key)) throw corrupt('a change has an invalid key');
    const replaces: Dot[] = [];
    for (let left = reader.integer(); left > 0; left -= 1) {
      replaces.push({ writer: reader.integer(), stamp: reader.integer() });
    }
    const size = reader.integer();
    const value = size === 0 ? undefined : reader.bytes(size - 1);
    changes.push({ writer, replica, sequence, stamp, key, replaces, value });
  }
  return changes;
}

function isReplicatedKey(key: Uint8Array): boolean {
  return key.length > 1 && key.length <= MAX_KEY_BYTES + 1 && (key[0] === DATA || key[0] === GONE);
}

export function encodeRow(table: number, entry: Origin & { isArchived?: boolean }): Operation {
  const out = new ByteWriter(32);
  out.integer(entry.replica);
  out.integer(entry.sequence);
  out.integer(entry.stamp);
  out.integer(entry.isArchived ? 1 : 0);
  return { type: 'put', key: numberedKey(table, entry.writer), value: out.take() };
}

/** @throws {KvError} `KV_CORRUPT` */
export function readRows(store: KeyValueStore, table: number): VectorEntry[] {
  return Array.from(store.range({ prefix: Uint8Array.of(table) }), ({ key, value }) => {
    if (key.length !== 9) throw corrupt('a row of the version vector has an invalid key');
    const writer = key.subarray(1).reduce((number, byte) => number * 256 + byte, 0);
    const reader = new BlockReader(value);
    const [replica, sequence, stamp] = [reader.integer(), reader.integer(), reader.integer()];
    const isArchived = reader.integer() === 1;
    reader.finish();
    return { writer, replica, sequence, stamp, isArchived };
  });
}

export function encodeMetadata(metadata: Metadata): Uint8Array {
  return encodeMetadataRecord(FORMAT, metadata);
}

/**
 * Returns undefined for an empty engine.
 * @throws {KvError} `KV_REJECTED` for foreign data, `KV_CORRUPT`
 */
export function readMetadata(settings: Settings): StoredMetadata | undefined {
  const { store, configuration, self, installationId } = settings;
  const metadata = readMetadataRecord<Metadata>(store, METADATA_KEY, FORMAT);
  if (metadata === undefined) return undefined;
  if (metadata.configuration !== configuration) {
    throw foreignEngine(`data of ${metadata.configuration}, not of ${configuration}`);
  }
  if (metadata.node !== self) throw foreignEngine(`data of node ${metadata.node}, not of ${self}`);
  if (areForeign(installationId, metadata.installationId)) {
    throw foreignEngine(
      `data of installation ${metadata.installationId}, not of ${installationId}`,
    );
  }
  return metadata;
}
