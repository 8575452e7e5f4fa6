/** Stored values. A value is stored unchanged unless it needs an envelope (docs/format.md). */
import { ByteReader, ByteWriter, crc32 } from '@ds/internal';
import { type Entry, KvError, type Version } from '@ds/kv';
import { EMPTY, startsWith, toBytes, toText } from './keys.ts';

/** A system key that is written, moved and deleted together with its record. */
export interface Attachment {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface Envelope {
  /**
   * The user's value. It is undefined in a tombstone, which is a deleted record that still has
   * attachments, such as a pending index update. Tombstones may exist only while the store has an
   * index.
   */
  readonly value: Uint8Array | undefined;
  /**
   * The version that users see. It is stored here if the record was moved or rewritten without a
   * user's write, because that changes the shard's own version and must not change the user's.
   */
  readonly version?: Version | undefined;
  readonly attachments: readonly Attachment[];
}

/** A decoded entry of a shard. `encodeEnvelope(record)` stores it with its version preserved. */
export interface StoredRecord extends Envelope {
  /** The placement key. */
  readonly key: Uint8Array;
  /** The version that users see. */
  readonly version: Version;
  /** The shard's own version, for compare-and-set. */
  readonly storedVersion: Version;
}

const MAGIC = /* @__PURE__ */ Uint8Array.of(0xf5, 0x44, 0x53, 0x53, 0x48, 0x9c, 0x00, 0xe7);
const FORMAT_VERSION = 1;
export const NO_ATTACHMENTS: readonly Attachment[] = [];

export function isEnvelope(stored: Uint8Array): boolean {
  return startsWith(stored, MAGIC);
}

/** Returns `value` itself if it needs no envelope. */
export function encodeEnvelope({ value, version, attachments }: Envelope): Uint8Array {
  if (value && version === undefined && attachments.length === 0 && !isEnvelope(value))
    return value;
  const writer = new ByteWriter(64 + (value?.length ?? 0));
  const field = (bytes: Uint8Array): void => {
    writer.integer(bytes.length);
    writer.bytes(bytes);
  };
  writer.bytes(MAGIC);
  writer.byte(FORMAT_VERSION);
  writer.byte(value ? 0 : 1);
  field(toBytes('the version', version ?? ''));
  writer.integer(attachments.length);
  for (const attachment of attachments) {
    field(attachment.key);
    field(attachment.value);
  }
  writer.integer(value?.length ?? 0);
  writer.integer(crc32(writer.view()));
  writer.bytes(value ?? EMPTY);
  return writer.take();
}

/** @throws {KvError} `KV_CORRUPT` */
export function decodeEnvelope(stored: Uint8Array): Envelope {
  if (!isEnvelope(stored)) return { value: stored, attachments: NO_ATTACHMENTS };
  try {
    const reader = new ByteReader(stored, MAGIC.length);
    const field = (): Uint8Array => reader.bytes(reader.integer()).slice();
    if (reader.byte() !== FORMAT_VERSION) throw new RangeError('unknown format version');
    const isTombstone = reader.byte() === 1;
    const version = toText(field()) || undefined;
    const attachments: Attachment[] = [];
    for (let left = reader.integer(); left > 0; left -= 1) {
      attachments.push({ key: field(), value: field() });
    }
    const length = reader.integer();
    const checksum = crc32(stored.subarray(0, stored.length - reader.remaining));
    if (reader.integer() !== checksum) throw new RangeError('wrong checksum');
    const value = reader.bytes(length).slice();
    reader.finish();
    return { value: isTombstone ? undefined : value, version, attachments };
  } catch (cause) {
    throw corrupt('the envelope of a record', cause);
  }
}

/** Decodes an entry of the shard whose versions have the prefix `shard.versionPrefix`. */
export function decodeRecord(
  shard: { readonly versionPrefix: string },
  entry: Entry,
): StoredRecord {
  const { key, version: storedVersion } = entry;
  const { value, version, attachments } = decodeEnvelope(entry.value);
  return {
    key,
    value,
    version: version ?? shard.versionPrefix + storedVersion,
    storedVersion,
    attachments,
  };
}

export function corrupt(what: string, cause: unknown): KvError {
  const message = `${what} is corrupt or of a newer format (${(cause as Error).message}); upgrade @ds/shard or restore a backup`;
  return new KvError('KV_CORRUPT', message, { cause });
}
