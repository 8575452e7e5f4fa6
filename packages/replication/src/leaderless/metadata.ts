/** A replica's identity and counters, stored with every commit. See docs/format.md. */
import { crc32 } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { KeyValueStore } from '@ds/storage';

const FORMAT = 1;
export const METADATA_KEY: Uint8Array = /* @__PURE__ */ new TextEncoder().encode('\0ds.leaderless');

export interface Metadata {
  /** The cluster name and the settings that all nodes must share. */
  readonly configuration: string;
  readonly node: string;
  replicaId: string;
  /** Increases with every commit. */
  generation: number;
  rebuilding: boolean;
  membership: string;
  /** The last round of tombstone collection whose barrier this replica passed. */
  fenced: number;
  /** The placement for which the keys of other replicas were last removed. */
  cleaned: string;
  stamp: number;
  keys: number;
  tombstones: number;
  hints: number;
  hintBytes: number;
  /** The highest generation seen of each peer. */
  readonly peers: [node: string, generation: number][];
}

const encoder = /* @__PURE__ */ new TextEncoder();

export function encodeMetadata(metadata: Metadata): Uint8Array {
  const bytes = encoder.encode(`     ${JSON.stringify(metadata)}`);
  bytes[0] = FORMAT;
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(1, crc32(bytes.subarray(5)));
  return bytes;
}

/**
 * Returns undefined for an empty engine.
 * @throws {KvError} `KV_REJECTED` for foreign data, `KV_CORRUPT`
 */
export function readMetadata(
  store: KeyValueStore,
  configuration: string,
  node: string,
): Metadata | undefined {
  const reject = (holds: string): KvError =>
    new KvError('KV_REJECTED', `the engine holds ${holds}; use its settings or an empty engine`);
  const bytes = store.get(METADATA_KEY);
  if (bytes === undefined) {
    if ([...store.range({ limit: 1 })].length > 0) throw reject('another kind of store');
    return undefined;
  }
  const text = bytes.subarray(5);
  if (
    text.length === 0 ||
    new DataView(bytes.buffer, bytes.byteOffset).getUint32(1) !== crc32(text)
  ) {
    throw new KvError('KV_CORRUPT', 'the metadata fails its checksum; rebuild on an empty engine');
  }
  if (bytes[0] !== FORMAT) throw reject(`format ${bytes[0]}, not ${FORMAT}`);
  const metadata = JSON.parse(
    new TextDecoder('utf-8', { ignoreBOM: true }).decode(text),
  ) as Metadata;
  if (metadata.configuration !== configuration) {
    throw reject(`data of ${metadata.configuration}, not of ${configuration}`);
  }
  if (metadata.node !== node) throw reject(`data of node ${metadata.node}, not of ${node}`);
  return metadata;
}
