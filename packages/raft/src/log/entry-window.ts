/** Reads entries from segments with read-ahead, so that adjacent entries share one disk read. */
import type { LogEntry } from './entry.ts';
import { corrupt, type Segment } from './log-recovery.ts';
import {
  claimedBytes,
  decodeRecord,
  HEADER_BYTES,
  RECORD_BYTES,
  recordEnd,
} from './segment-format.ts';

const READ_BYTES = 256 * 1024;

/** A buffered byte range of one segment. */
export class EntryWindow {
  #segment: Segment | undefined;
  #bytes: Uint8Array = new Uint8Array(0);
  #from = 0;

  /** Reads the entry at a stream position. @throws {RaftError} `RAFT_CORRUPT` */
  read(segment: Segment, position: number): LogEntry {
    let end = this.#segment === segment ? this.#recordEnd(position) : 0;
    if (end === 0) {
      this.#load(segment, position, READ_BYTES);
      const claimed = claimedBytes(this.#bytes, 0);
      const rest = segment.end - position;
      if (claimed > this.#bytes.length && claimed <= rest) this.#load(segment, position, claimed);
      end = this.#recordEnd(position);
    }
    const at = HEADER_BYTES + position - segment.start;
    const record = end === 0 ? undefined : decodeRecord(this.#bytes, position - this.#from);
    if (record?.kind !== 'entry') throw corrupt(segment.path, at, 'an entry is invalid');
    return record.entry;
  }

  #recordEnd(position: number): number {
    return position < this.#from ? 0 : recordEnd(this.#bytes, position - this.#from, position);
  }

  #load(segment: Segment, position: number, bytes: number): void {
    const wanted = new Uint8Array(Math.max(RECORD_BYTES, Math.min(bytes, segment.end - position)));
    const read = segment.file.read(HEADER_BYTES + position - segment.start, wanted);
    this.#segment = segment;
    this.#bytes = wanted.subarray(0, read);
    this.#from = position;
  }
}
