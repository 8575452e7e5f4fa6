/**
 * The durable table that maps paths to the anonymous files of the pool.
 *
 * It is kept twice, and a commit writes and syncs first one copy and then the other. A torn write
 * therefore leaves the other copy whole. Between commits the two agree, so the corruption of one
 * does not bring back an older table. Each write has the next generation, and the valid copy with
 * the highest generation counts.
 *
 * ```
 *  0  8 bytes  magic "DSOPFSNT"         16  u64  generation
 *  8  u32      CRC-32 from byte 12 on   24  u32  format version
 * 12  u32      end of the entries       28  JSON [[path, slot number or null], ...], then padding
 * ```
 *
 * Invariant: a copy is written only while the other one is durable.
 */
import { crc32 } from '../checksum.ts';
import { getU32, getU64, setU32, setU64 } from '../engine/byte-writer.ts';
import { ignoreResourceExhaustion, StorageError } from '../errors.ts';
import type { DeviceFile } from './device.ts';

/** A slot number, or null for a directory. Parents come before their children. */
export type NameEntry = readonly [path: string, slot: number | null];

export const TABLE_FILES = ['names-0', 'names-1'] as const;

const MAGIC = 'DSOPFSNT';
const VERSION = 1;
const HEADER_BYTES = 28;
/** Padding, so that removals and renames can be committed when the quota is exhausted. */
const SLACK_BYTES = 4_096;

interface Copy {
  readonly generation: number;
  readonly entries: readonly NameEntry[];
}

export class NameTable {
  /** The entries that were found on opening; undefined if neither copy is valid. */
  readonly recovered: readonly NameEntry[] | undefined;
  readonly #files: readonly DeviceFile[];
  #generation: number;
  /** The copy to write next: the one that may not be durable. */
  #next: number;
  /** The JSON that both copies are known to hold durably. */
  #committed: string | undefined;

  /** The caller must commit before it relies on {@link recovered}, which may not be durable yet. */
  constructor(files: readonly DeviceFile[], deviceName: string) {
    this.#files = files;
    const copies = files.map((file) => readCopy(file, deviceName));
    const newest = (copies[1]?.generation ?? 0) > (copies[0]?.generation ?? 0) ? 1 : 0;
    this.recovered = copies[newest]?.entries;
    this.#generation = copies[newest]?.generation ?? 0;
    // An invalid copy was being written, so the valid one is durable. Of two valid copies, the
    // newer may exist only in the page cache, if its writer was killed before the sync.
    const invalid = copies.indexOf(undefined);
    this.#next = invalid === -1 ? newest : invalid;
  }

  /**
   * After a failure, a crash may leave these entries or those of any earlier attempt since the last
   * success. A retry is safe, because it rewrites the whole copy.
   */
  commit(entries: readonly NameEntry[]): void {
    const json = JSON.stringify(entries);
    if (json === this.#committed) return;
    this.#committed = undefined;
    const body = new TextEncoder().encode(json);
    for (let written = 0; written < 2; written += 1) {
      const file = this.#files[this.#next]!;
      this.#generation += 1;
      const bytes = encodeCopy(this.#generation, body);
      try {
        if (file.size() < bytes.length + SLACK_BYTES) {
          file.preallocate(bytes.length + 2 * SLACK_BYTES);
        }
      } catch (error) {
        ignoreResourceExhaustion(error);
      }
      file.write(0, bytes);
      file.datasyncBlocking();
      this.#next = 1 - this.#next;
    }
    this.#committed = json;
  }
}

function encodeCopy(generation: number, body: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(HEADER_BYTES + body.length);
  new TextEncoder().encodeInto(MAGIC, bytes);
  setU32(bytes, 12, bytes.length);
  setU64(bytes, 16, generation);
  setU32(bytes, 24, VERSION);
  bytes.set(body, HEADER_BYTES);
  setU32(bytes, 8, crc32(bytes, 12));
  return bytes;
}

function readCopy(file: DeviceFile, path: string): Copy | undefined {
  const bytes = new Uint8Array(file.size());
  if (file.read(0, bytes) < HEADER_BYTES) return undefined;
  const text = (start: number, end: number): string =>
    new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes.subarray(start, end));
  const end = getU32(bytes, 12);
  if (text(0, MAGIC.length) !== MAGIC || end < HEADER_BYTES || end > bytes.length) return undefined;
  if (getU32(bytes, 8) !== crc32(bytes, 12, end)) return undefined;
  const version = getU32(bytes, 24);
  if (version !== VERSION) {
    const message = `${path} has format version ${version}, but this release reads ${VERSION}; open it with the release that wrote it`;
    throw new StorageError('STORAGE_FORMAT', message, { path });
  }
  return { generation: getU64(bytes, 16), entries: JSON.parse(text(HEADER_BYTES, end)) };
}
