/**
 * Columnar in-memory entries, with all commands copied into one buffer. Any number of untagged
 * entries costs the garbage collector four objects.
 *
 * Cost: one copy of each command on write and one on read.
 */
import { ENTRY_OVERHEAD_BYTES, type EntryKind, type LogEntry, type SessionTag } from './entry.ts';

export class PackedEntries {
  #commands: Uint8Array = new Uint8Array(4096);
  /** End offset of each entry's command. */
  #ends: number[] = [];
  #terms: number[] = [];
  /** Each entry's kind, or its tag if it is a tagged command. */
  #kinds: (EntryKind | SessionTag)[] = [];

  get length(): number {
    return this.#ends.length;
  }

  /** Total size as counted by `entryBytes`. */
  get bytes(): number {
    return this.#startOf(this.length) + this.length * ENTRY_OVERHEAD_BYTES;
  }

  push({ term, kind, command, tag }: LogEntry): void {
    const start = this.#startOf(this.length);
    const end = start + command.length;
    if (end > this.#commands.length) this.#grow(end);
    this.#commands.set(command, start);
    this.#ends.push(end);
    this.#terms.push(term);
    this.#kinds.push(kind === 'command' && tag !== undefined ? tag : kind);
  }

  /** The entry in slot `at`, with log index `index` and a copy of its command. */
  get(at: number, index: number): LogEntry {
    const command = this.#commands.slice(this.#startOf(at), this.#ends[at]);
    const kind = this.#kinds[at]!;
    const term = this.#terms[at]!;
    if (typeof kind !== 'string') return { index, term, kind: 'command', command, tag: kind };
    return { index, term, kind, command, tag: undefined };
  }

  /** How many entries from `at` to before `end` fit in `maxBytes`: at least one. */
  fitting(at: number, end: number, maxBytes: number): number {
    let bytes = 0;
    for (let next = at; next < end; next += 1) {
      bytes += this.#ends[next]! - this.#startOf(next) + ENTRY_OVERHEAD_BYTES;
      if (bytes > maxBytes && next > at) return next - at;
    }
    return end - at;
  }

  /** Drops all but the first `length` entries. */
  truncate(length: number): void {
    for (const column of [this.#ends, this.#terms, this.#kinds]) column.length = length;
  }

  /** Drops the first `count` entries, keeping the buffer for reuse. */
  dropFirst(count: number): void {
    const start = this.#startOf(count);
    this.#commands.copyWithin(0, start, this.#startOf(this.length));
    this.#ends = this.#ends.slice(count).map((end) => end - start);
    this.#terms = this.#terms.slice(count);
    this.#kinds = this.#kinds.slice(count);
  }

  #startOf(at: number): number {
    return at === 0 ? 0 : this.#ends[at - 1]!;
  }

  #grow(needed: number): void {
    const grown = new Uint8Array(Math.max(needed, 2 * this.#commands.length));
    grown.set(this.#commands);
    this.#commands = grown;
  }
}
