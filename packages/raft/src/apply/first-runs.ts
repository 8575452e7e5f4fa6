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
 *     "DSFR"  format u8  count u32  vouched f64  version u16  code u16  flags u8  { index f64, hash u32 }...
 *     [ announced index f64, origin f64, sum u32 ]  crc u32
 *
 * The last record's code counts for all runs, because it changes only once they have all been replayed.
 * An old record lacks the flag `HAS_VERSION`, and has the high bits of the code in the place
 * of the version.
 *
 * It is rewritten whenever the state has become durable, with only the commands after that. A power loss
 * can then leave a mix of old and new records, with commands missing between them. So the CRCs are
 * chained: each is XORed with the one stored before it, and a record counts only after its predecessor.
 */
import { crc32 } from '@ds/internal';
import type { File, FileSystem } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';
import { type Checksum, sumWith } from '../state-machine/lineage.ts';
import { type Code, isOtherCode, mustAgree } from './code.ts';
import { RESTARTED_HASH } from './outcome-hash.ts';

const FILE_NAME = 'first-runs';
const MAGIC = 0x44534652;
const FORMAT = 1;
const HEAD_BYTES = 22;
const RUN_BYTES = 12;
const CHECKSUM_BYTES = 20;
/** Only records without `HAS_VERSION` have it. It counts as `HAS_DIFFERED`. */
const VARIABLE = 1;
const WRONG = 2;
const HAS_CHECKSUM = 4;
const HAS_VERSION = 8;
const HAS_DIFFERED = 16;

export class FirstRuns {
  /** This member's state is known to be the acknowledged one up to this index. */
  vouched: number | undefined;
  readonly code: Code;
  /** Whether members have differed although all had this process's code. */
  hasDiffered = false;
  /** Whether the state has differed from that of a leader with other code, and has not been replaced. */
  isWrong = false;
  /** The latest checksum of answers that a member with other code has given. A repair keeps it. */
  announced: Checksum | undefined;
  /** The code of the inherited runs, if it is other code, and the flags that describe it. */
  #former: (Code & { readonly flags: number }) | undefined;
  readonly #acceptsNewOutcomes: boolean;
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

  constructor(fileSystem: FileSystem, directory: string, code: Code, acceptsNewOutcomes = false) {
    this.code = code;
    this.#acceptsNewOutcomes = acceptsNewOutcomes;
    this.#syncDirectory = () => fileSystem.syncDirectory(directory);
    this.#open = () => fileSystem.open(`${directory}/${FILE_NAME}`, { mode: 'write' });
    if (!fileSystem.list(directory).includes(FILE_NAME)) return;
    this.#file = this.#open();
    const bytes = new Uint8Array(this.#file.size());
    this.#parse(bytes.subarray(0, this.#file.read(0, bytes)));
    this.#written = this.#inherited = this.#runs.length;
    if (this.#size < bytes.length) this.#file.truncate(this.#size);
    // A version that has just been added covers the inherited runs, even if no command follows.
    if (code.version !== 0 && this.#size > 0) this.flush(true);
  }

  #parse(bytes: Uint8Array): void {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    for (let at = 0; at + HEAD_BYTES + 4 <= bytes.length; at = this.#size) {
      const runsEnd = at + HEAD_BYTES + RUN_BYTES * view.getUint32(at + 5);
      const end = runsEnd + (bytes[at + 21]! & HAS_CHECKSUM ? CHECKSUM_BYTES : 0);
      const isOurs =
        view.getUint32(at) === MAGIC && bytes[at + 4] === FORMAT && end + 4 <= bytes.length;
      if (!isOurs || view.getUint32(end) !== (crc32(bytes, at, end) ^ this.#crc) >>> 0) return;

      const flags = bytes[at + 21]!;
      const hasVersion = (flags & HAS_VERSION) !== 0;
      const code = {
        version: hasVersion ? view.getUint16(at + 17) : 0,
        code: view.getUint16(at + 19),
      };
      const hasDiffered = (flags & (VARIABLE | HAS_DIFFERED)) !== 0;
      const isOwn = !isOtherCode(code, this.code);

      // A record without `HAS_VERSION` may have these verdicts for unchanged code too.
      const binds = hasVersion && !this.#acceptsNewOutcomes;
      this.vouched = flags & WRONG ? 0 : view.getFloat64(at + 9);
      this.#former = isOwn ? undefined : { ...code, flags: flags & ~(WRONG | HAS_CHECKSUM) };
      this.hasDiffered = isOwn && hasDiffered && this.code.version === 0;
      this.isWrong = binds && (flags & WRONG) !== 0;
      if (binds && end > runsEnd) {
        const index = view.getFloat64(runsEnd);
        const origin = view.getFloat64(runsEnd + 8);
        this.announced = { index, origin, sum: view.getUint32(runsEnd + 16) };
      }

      for (let run = at + HEAD_BYTES; run < runsEnd; run += RUN_BYTES) {
        this.#runs.push(view.getFloat64(run), view.getInt32(run + 8));
      }
      this.#size = end + 4;
      this.#crc = view.getUint32(end);
    }
  }

  /** The hash that an earlier process recorded for the command at `index`. Ask in ascending order. */
  expected(index: number): number | undefined {
    if (this.#replayed >= this.#inherited) return undefined;
    while (this.#replayed < this.#inherited && this.#runs[this.#replayed]! < index) {
      this.#replayed += 2;
    }
    return this.#runs[this.#replayed] === index ? this.#runs[this.#replayed + 1] : undefined;
  }

  /** Continues a checksum through all later runs, up to a digest. No other member may have the last ones. */
  checksumAfter({ index, origin, sum }: Checksum): Checksum {
    for (let at = 0; at < this.#inherited; at += 2) {
      if (this.#runs[at]! <= index) continue;
      if (this.#runs[at + 1] === RESTARTED_HASH) break;
      index = this.#runs[at]!;
      sum = sumWith(sum, index, this.#runs[at + 1]!);
    }
    return { index, origin, sum };
  }

  /** Whether a replay must equal its first run. */
  get isBinding(): boolean {
    if (this.#former === undefined || this.#acceptsNewOutcomes) return false;
    const hasDiffered = (this.#former.flags & (VARIABLE | HAS_DIFFERED)) !== 0;
    return mustAgree(this.#former, this.code, hasDiffered);
  }

  /** The state is not the acknowledged one. With `isWrong`, it must not be used any more. */
  disown(isWrong = false): void {
    if (this.vouched === 0 && (this.isWrong || !isWrong)) return;
    this.vouched = 0;
    this.isWrong ||= isWrong;
    this.flush(true);
  }

  /** Notes a command's outcome, unless it has run before. */
  add(index: number, hash: number): void {
    const last = this.#runs[this.#runs.length - 2] ?? 0;
    if (index >= last) this.#former = undefined;
    if (index > last) this.#runs.push(index, hash);
  }

  /** Appends the new outcomes. With `isForced`, it stores the other fields also if there is none. */
  flush(isForced = false): void {
    if (this.#written === this.#runs.length && !isForced) return;
    const count = (this.#runs.length - this.#written) / 2;
    const { announced } = this;
    const runsEnd = HEAD_BYTES + RUN_BYTES * count;
    const end = runsEnd + (announced ? CHECKSUM_BYTES : 0);
    if (this.#buffer.length < end + 4) {
      this.#buffer = new Uint8Array(2 * end);
      this.#view = new DataView(this.#buffer.buffer);
    }

    const view = this.#view;
    view.setUint32(0, MAGIC);
    view.setUint8(4, FORMAT);
    view.setUint32(5, count);
    view.setFloat64(9, this.vouched ?? 0);
    const former = this.#runs.length > 0 ? this.#former : undefined;
    const flags = HAS_VERSION | (former?.flags ?? (this.hasDiffered ? HAS_DIFFERED : 0));
    view.setUint16(17, (former ?? this.code).version);
    view.setUint16(19, (former ?? this.code).code);
    view.setUint8(21, flags | (this.isWrong ? WRONG : 0) | (announced ? HAS_CHECKSUM : 0));
    if (announced) {
      view.setFloat64(runsEnd, announced.index);
      view.setFloat64(runsEnd + 8, announced.origin);
      view.setUint32(runsEnd + 16, announced.sum);
    }
    for (let i = 0; i < count; i += 1) {
      view.setFloat64(HEAD_BYTES + RUN_BYTES * i, this.#runs[this.#written + 2 * i]!);
      view.setInt32(HEAD_BYTES + RUN_BYTES * i + 8, this.#runs[this.#written + 2 * i + 1]!);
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
    let from = 0;
    let to = this.#runs.length;
    while (from < to && this.#runs[from]! < first) from += 2;
    while (to > from && this.#runs[to - 2]! > last) to -= 2;
    this.#runs = this.#runs.slice(from, to);
    this.#replayed = Math.max(0, this.#replayed - from);
    this.#inherited = Math.max(0, Math.min(this.#inherited, to) - from);
    this.#written = 0;
    this.#size = 0;
    this.#crc = 0;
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
