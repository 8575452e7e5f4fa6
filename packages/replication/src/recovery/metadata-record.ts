/** The metadata of a leaderless or multi-leader replica: a format byte, a CRC-32 and JSON. */
import { crc32 } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { KeyValueStore } from '@ds/storage';

const encoder = /* @__PURE__ */ new TextEncoder();

export function foreignEngine(holds: string): KvError {
  return new KvError(
    'KV_REJECTED',
    `the engine holds ${holds}; use its settings or an empty engine`,
  );
}

export function encodeMetadataRecord(format: number, metadata: object): Uint8Array {
  const bytes = encoder.encode(`     ${JSON.stringify(metadata)}`);
  bytes[0] = format;
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(1, crc32(bytes.subarray(5)));
  return bytes;
}

/** Reads a record of any format up to `format`. Returns undefined for an empty engine. */
export function readMetadataRecord<T>(
  store: KeyValueStore,
  key: Uint8Array,
  format: number,
): T | undefined {
  const bytes = store.get(key);
  if (bytes === undefined) {
    if ([...store.range({ limit: 1 })].length > 0) throw foreignEngine('another kind of store');
    return undefined;
  }
  const text = bytes.subarray(5);
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  if (text.length === 0 || view.getUint32(1) !== crc32(text)) {
    throw new KvError('KV_CORRUPT', 'the metadata fails its checksum; rebuild on an empty engine');
  }
  const found = bytes[0]!;
  if (found < 1 || found > format) throw foreignEngine(`format ${found}, not 1 to ${format}`);
  return JSON.parse(new TextDecoder('utf-8', { ignoreBOM: true }).decode(text));
}
