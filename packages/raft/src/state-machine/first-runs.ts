/**
 * The outcomes that commands had when this member first applied them.
 *
 * After a crash, a member replays its log from its last durable state, perhaps with newer code. Comparing
 * members with each other is not enough then: if all were killed, all replay the same wrong outcomes. So
 * each batch appends a hash per command to a file, before any of them is answered. That survives
 * `kill -9`. The file is synced with the state, so that a wrong state does not outlast the record
 * that it is wrong. For later commands, only the comparison with the other members survives a power loss.
 *
 * The file is a sequence of records, of which those up to the first corrupt one count:
 *
 *     "DSFR"  format u8  count u32  vouched f64  code u32  flags u8  { index f64, hash u32 }...
 *     [ acknowledged index f64, origin f64, sum u32 ]  crc u32
 *
 * It is rewritten whenever the state has become durable, with only the commands after that. A power loss
 * can then leave a mix of old and new records, with commands missing between them. So the CRCs are
 * chained: each is XORed with the one stored before it, and a record counts only after its predecessor.
 */
import { crc32 } from '@ds/internal';
import { type File, type FileSystem, isResourceExhausted } from '@ds/storage';
import type { Checksum } from './lineage.ts';

const FILE_NAME = 'first-runs';
const MAGIC = 0x44534652;
const FORMAT = 1;
const HEAD_BYTES = 22;
const RUN_BYTES = 12;
const CHECKSUM_BYTES = 20;
const VARIABLE = 1;
const WRONG = 2;
const HAS_CHECKSUM = 4;

export class FirstRuns {
  /** This member's state is known to be the acknowledged one up to this index. */
  vouched: number | undefined;
  /** The fingerprint of this process's `apply`. */
  readonly code: number;
  /** Whether this code has been found not to be deterministic. */
  isVariable = false;
  /** Whether the state has been found to be wrong, and has not been repaired. */
  isWrong = false;
  /** The latest checksum that a leader has announced for its answers. A repair keeps it. */
  acknowledged: Checksum | undefined;
  readonly #open: () => File;
  readonly #syncDirectory: () => Promise<void>;
  #isNameDurable = false;
  #file: File | undefined;
  #size = 0;
  /** The chained CRC of the record that ends at `#size`. */
  #crc = 0;
  /** Indexes and hashes in turn, ascending. Those from `#written` on are not in the file. */
  #runs: number[] = [];
  #written = 0;
  /** The position in `#runs` that the replay has reached, and that at which the earlier process ended. */
  #replayed = 0;
  #inherited = 0;
  #buffer = new Uint8Array(256);
  #view = new DataView(this.#buffer.buffer);

  constructor(fileSystem: FileSystem, directory: string, code: number) {
    this.code = code;
    this.#syncDirectory = () => fileSystem.syncDirectory(directory);
    this.#open = () => fileSystem.open(`${directory}/${FILE_NAME}`, { mode: 'write' });
    if (!fileSystem.list(directory).includes(FILE_NAME)) return;
    this.#file = this.#open();
    const bytes = new Uint8Array(this.#file.size());
    this.#parse(bytes.subarray(0, this.#file.read(0, bytes)));
    this.#written = this.#inherited = this.#runs.length;
    if (this.#size < bytes.length) this.#file.truncate(this.#size);
  }

  #parse(bytes: Uint8Array): void {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    for (let at = 0; at + HEAD_BYTES + 4 <= bytes.length; at = this.#size) {
      const runsEnd = at + HEAD_BYTES + RUN_BYTES * view.getUint32(at + 5);
      const end = runsEnd + (bytes[at + 21]! & HAS_CHECKSUM ? CHECKSUM_BYTES : 0);
      const isOurs =
        view.getUint32(at) === MAGIC && bytes[at + 4] === FORMAT && end + 4 <= bytes.length;
      if (!isOurs || view.getUint32(end) !== (crc32(bytes, at, end) ^ this.#crc) >>> 0) return;
      this.vouched = view.getFloat64(at + 9);
      const isSameCode = view.getUint32(at + 17) === this.code;
      this.isVariable = isSameCode && (bytes[at + 21]! & VARIABLE) !== 0;
      this.isWrong = (bytes[at + 21]! & WRONG) !== 0;
      for (let run = at + HEAD_BYTES; run < runsEnd; run += RUN_BYTES)
        this.#runs.push(view.getFloat64(run), view.getInt32(run + 8));
      if (end > runsEnd) {
        const [index, origin] = [view.getFloat64(runsEnd), view.getFloat64(runsEnd + 8)];
        this.acknowledged = { index, origin, sum: view.getUint32(runsEnd + 16) };
      }
      this.#size = end + 4;
      this.#crc = view.getUint32(end);
    }
  }

  /** The hash that an earlier process recorded for the command at `index`. Ask in ascending order. */
  expected(index: number): number | undefined {
    if (this.#replayed >= this.#inherited) return undefined;
    while (this.#replayed < this.#inherited && this.#runs[this.#replayed]! < index)
      this.#replayed += 2;
    return this.#runs[this.#replayed] === index ? this.#runs[this.#replayed + 1] : undefined;
  }

  /** The commands after `after`, up to `last`, that an earlier process has recorded. */
  *between(after: number, last: number): Generator<readonly [index: number, hash: number]> {
    for (let at = 0; at < this.#inherited && this.#runs[at]! <= last; at += 2)
      if (this.#runs[at]! > after) yield [this.#runs[at]!, this.#runs[at + 1]!];
  }

  /** Notes a command's outcome, unless it has run before. */
  add(index: number, hash: number): void {
    if (index > (this.#runs[this.#runs.length - 2] ?? 0)) this.#runs.push(index, hash);
  }

  /** Appends the new outcomes. With `isForced`, it also stores the other fields if there is none. */
  flush(isForced = false): void {
    if (this.#written === this.#runs.length && !isForced) return;
    const count = (this.#runs.length - this.#written) / 2;
    const { acknowledged } = this;
    const runsEnd = HEAD_BYTES + RUN_BYTES * count;
    const end = runsEnd + (acknowledged ? CHECKSUM_BYTES : 0);
    if (this.#buffer.length < end + 4) {
      this.#buffer = new Uint8Array(2 * end);
      this.#view = new DataView(this.#buffer.buffer);
    }
    const view = this.#view;
    view.setUint32(0, MAGIC);
    view.setUint8(4, FORMAT);
    view.setUint32(5, count);
    view.setFloat64(9, this.vouched ?? 0);
    view.setUint32(17, this.code);
    const flags = (this.isVariable ? VARIABLE : 0) | (this.isWrong ? WRONG : 0);
    view.setUint8(21, flags | (acknowledged ? HAS_CHECKSUM : 0));
    for (let i = 0; i < count; i += 1) {
      view.setFloat64(HEAD_BYTES + RUN_BYTES * i, this.#runs[this.#written + 2 * i]!);
      view.setInt32(HEAD_BYTES + RUN_BYTES * i + 8, this.#runs[this.#written + 2 * i + 1]!);
    }
    if (acknowledged) {
      view.setFloat64(runsEnd, acknowledged.index);
      view.setFloat64(runsEnd + 8, acknowledged.origin);
      view.setUint32(runsEnd + 16, acknowledged.sum);
    }
    view.setUint32(end, crc32(this.#buffer, 0, end) ^ this.#crc);
    try {
      (this.#file ??= this.#open()).write(this.#size, this.#buffer.subarray(0, end + 4));
    } catch (error) {
      // A full disk must not stop the deletions that free it. The next flush writes these too.
      if (isResourceExhausted(error)) return;
      throw error;
    }
    this.#size += end + 4;
    this.#crc = view.getUint32(end);
    this.#written = this.#runs.length;
  }

  /** Keeps only the commands from `first` to `last`. */
  keep(first: number, last: number = Number.POSITIVE_INFINITY): void {
    if (this.#file === undefined) return;
    let [from, to] = [0, this.#runs.length];
    while (from < to && this.#runs[from]! < first) from += 2;
    while (to > from && this.#runs[to - 2]! > last) to -= 2;
    this.#runs = this.#runs.slice(from, to);
    this.#replayed = Math.max(0, this.#replayed - from);
    this.#inherited = Math.max(0, Math.min(this.#inherited, to) - from);
    [this.#written, this.#size, this.#crc] = [0, 0, 0];
    this.flush(true);
    this.#file.truncate(this.#size);
  }

  /** Makes what has been flushed survive a power loss. */
  async sync(): Promise<void> {
    if (this.#file === undefined) return;
    try {
      await this.#file.datasync();
      if (!this.#isNameDurable) await this.#syncDirectory();
      this.#isNameDurable = true;
    } catch (error) {
      // As in `flush`. The next sync tries again.
      if (!isResourceExhausted(error)) throw error;
    }
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }
}
