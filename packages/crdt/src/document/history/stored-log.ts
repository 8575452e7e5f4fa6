/**
 * The commits that came with a save, in compressed pages, which the next save copies as they are.
 *
 * A page is long, so that it compresses well, but an undo reads only a few commits of many pages. The first
 * read of a page therefore only cuts it into *chunks*. A chunk is unpacked into a log of its own when one
 * of its commits is read.
 *
 * The first commit and the last few have pages of their own. The first identifies a room's document, and
 * the last go into the checksum of the next update, so an ordinary session unpacks nothing else.
 *
 * A page lists *entries*: a single commit, or a streak of keystrokes. It leaves out a commit's header if
 * that only repeats the parents which the graph has.
 *
 * Invariant: unpacking restores every commit's bytes exactly, because replicas compare them.
 */
import { countWhile } from '@ds/internal';
import { ByteReader, ByteWriter } from '../../encoding/bytes.ts';
import { readBytes, writeBytes } from '../../encoding/integers.ts';
import { checkSave } from '../../errors.ts';
import { isSame } from '../../text/event-graph.ts';
import { Int32Vector } from '../../text/int32-vector.ts';
import { CONTINUES, CommitLog } from './commit-log.ts';
import type { Commits } from './commits.ts';
import type { Cooperative } from './cooperative-scheduling.ts';
import { ERASE, TYPE } from './operation.ts';
import { PackedBytes, writePacked } from './packed-bytes.ts';

/** A page ends at either limit, so that unpacking it takes a few milliseconds. */
const PAGE_COMMITS = 2 ** 14;
const PAGE_BYTES = 2 ** 15;
const LAST_COMMITS = 8;
/** A chunk ends with the entry that reaches this many commits. */
const CHUNK_COMMITS = 64;

/** The kinds of entry. All but the first leave out the headers. */
const WHOLE_COMMIT = 0;
const OPERATIONS = 1;
const TYPING = 2;
const BACKSPACES = 3;
/** Each backspace deletes the event before the last one's, and is itself one event later. */
const BACKSPACE_STEP = 4;

const NO_HEADER: Uint8Array = /* @__PURE__ */ new Uint8Array(0);
/** The header of a commit without other parents and new fields. */
const EMPTY_HEADER: Uint8Array = /* @__PURE__ */ new Uint8Array(1);

interface Chunk {
  /** The index and the first event of its first commit. */
  readonly index: number;
  readonly start: number;
  readonly entries: Uint8Array;
  /** The page's characters, from the chunk's first one on. */
  readonly typed: Uint8Array;
  log: CommitLog | undefined;
}

export class StoredLog {
  /** The index and the first event of each page's first commit, and at last the totals. */
  readonly indexes: Int32Vector = new Int32Vector();
  readonly starts: Int32Vector = new Int32Vector();
  readonly packed: Uint8Array[] = [];
  /** The number of commits. */
  readonly length: number = 0;
  readonly #commits: Commits;
  readonly #pages: (Chunk[] | undefined)[] = [];

  constructor(reader: ByteReader, commits: Commits) {
    this.#commits = commits;
    let start = commits.baseEvents;
    this.indexes.push(0);
    this.starts.push(start);
    for (let rest = reader.integer(); rest > 0; rest -= 1) {
      const count = reader.integer();
      const events = reader.integer();
      checkSave(count > 0 && count <= Math.min(events, PAGE_COMMITS));
      this.indexes.push((this.length += count));
      this.starts.push((start += events));
      this.packed.push(readBytes(reader));
    }
    checkSave(start === commits.graph.length);
  }

  /** Returns the index of the last stored commit that starts at or before `event`, or -1. */
  indexOf(event: number): number {
    const page = this.starts.lastAtMost(event);
    if (page < 0) return -1;
    if (page === this.packed.length) return this.length - 1;
    if (event === this.starts.at(page)) return this.indexes.at(page);
    return this.#logAt(page, 'start', event).indexOf(event);
  }

  startOf(index: number): number {
    const page = this.indexes.lastAtMost(index);
    if (index === this.indexes.at(page)) return this.starts.at(page);
    return this.pageOf(index).startOf(index);
  }

  pageOf(index: number): CommitLog {
    return this.#logAt(this.indexes.lastAtMost(index), 'index', index);
  }

  /**
   * Unpacks one more page, and returns false if none was left. A caller that needs the whole history can
   * thereby spread the work over several tasks.
   */
  unpackNext(): boolean {
    const page = this.packed.findIndex((_, nth) => !this.#pages[nth]?.every(({ log }) => log));
    if (page >= 0) for (const { index } of this.#chunksOf(page)) this.pageOf(index);
    return page >= 0;
  }

  /** Returns the log of the chunk that has a commit or an event. */
  #logAt(page: number, by: 'index' | 'start', wanted: number): CommitLog {
    const chunks = this.#chunksOf(page);
    const chunk = chunks[countWhile(chunks, (each) => each[by] <= wanted) - 1] as Chunk;
    return (chunk.log ??= this.#commits.readStored(() => unpack(chunk, this.#commits)));
  }

  #chunksOf(page: number): Chunk[] {
    return (this.#pages[page] ??= this.#commits.readStored(() => this.#split(page)));
  }

  /** Decompresses a page, checks its counts, and cuts it into chunks. */
  #split(page: number): Chunk[] {
    const columns = new ByteReader(this.packed[page] as Uint8Array);
    const entries = new PackedBytes(columns).slice();
    const typed = new PackedBytes(columns).slice();
    const reader = new ByteReader(entries);
    const end = this.indexes.at(page + 1);
    const chunks: Chunk[] = [];
    let index = this.indexes.at(page);
    let start = this.starts.at(page);
    let typedAt = 0;

    while (reader.remaining > 0) {
      const chunk = { index, start, typed: typed.subarray(typedAt), log: undefined };
      const from = entries.length - reader.remaining;
      while (reader.remaining > 0 && index < chunk.index + CHUNK_COMMITS) {
        const code = reader.integer();
        const kind = code % 4;
        const events = Math.floor(code / 4);
        index += kind < TYPING ? 1 : events;
        start += events;
        checkSave(events > 0 && index <= end);
        if (kind < TYPING) readBytes(reader);
        else if (kind === BACKSPACES) reader.integer();
        else
          for (let rest = events; rest > 0; rest -= 1)
            typedAt += unitBytes(typed[typedAt] as number);
      }
      chunks.push({ ...chunk, entries: entries.subarray(from, entries.length - reader.remaining) });
    }
    checkSave(index === end && start === this.starts.at(page + 1));
    return chunks;
  }
}

/** Restores the commits of a chunk. */
function unpack(chunk: Chunk, commits: Commits): CommitLog {
  const entries = new ByteReader(chunk.entries);
  const typed = new ByteReader(chunk.typed);
  const headers = new Headers(commits);
  const frames = new ByteWriter();
  const log = new CommitLog();
  log.length = chunk.index;
  let event = chunk.start;

  const beginCommit = (header: Uint8Array, operationBytes: number, events: number): void => {
    log.addToIndex(event, frames.length);
    event += events;
    frames.integer(4 * (header.length + operationBytes) + CONTINUES);
    for (let at = 0; at < header.length; at += 1) frames.byte(header[at] as number);
  };

  while (entries.remaining > 0) {
    const code = entries.integer();
    const kind = code % 4;
    const events = Math.floor(code / 4);
    if (kind < TYPING) {
      const bytes = readBytes(entries);
      beginCommit(kind === OPERATIONS ? headers.of(event) : NO_HEADER, bytes.length, events);
      frames.bytes(bytes);
      continue;
    }

    let reference = kind === BACKSPACES ? entries.integer() : 0;
    for (let rest = events; rest > 0; rest -= 1, reference += BACKSPACE_STEP) {
      const operation = kind === TYPING ? typingOf(typed) : backspaceOf(reference);
      beginCommit(headers.of(event), operation.length, 1);
      for (const byte of operation) frames.byte(byte);
    }
  }

  log.keepFrames(frames.view());
  return log;
}

/** Derives the headers of consecutive commits from the graph. */
class Headers {
  readonly #commits: Commits;
  #runEnd = 0;

  constructor(commits: Commits) {
    this.#commits = commits;
  }

  /** Returns the usual header of the commit that starts at `event`. */
  of(event: number): Uint8Array {
    // Within a run, an event has no parent but its author's previous one.
    if (event < this.#runEnd) return EMPTY_HEADER;
    this.#runEnd = event + this.#commits.graph.contiguous(event);
    const writer = new ByteWriter();
    this.#commits.writeHeader(writer, event, []);
    return writer.take();
  }
}

/** Returns the operation that types the next character of `typed` after the author's previous event. */
function typingOf(typed: ByteReader): number[] {
  const first = typed.byte();
  const operation = [TYPE, 2, 1, first];
  for (let rest = unitBytes(first); rest > 1; rest -= 1) operation.push(typed.byte());
  return operation;
}

/** Returns the length of the encoded UTF-16 unit that starts with the byte `first`. */
function unitBytes(first: number): number {
  return first < 0x80 ? 1 : first < 0xe0 ? 2 : 3;
}

/** Returns the operation that deletes one of the author's recent characters. */
function backspaceOf(reference: number): number[] {
  return reference < 0x80
    ? [ERASE, 1, reference, 1]
    : [ERASE, 1, 0x80 | (reference & 0x7f), reference >> 7, 1];
}

/** Writes all commits for {@link StoredLog}. Of the stored pages, only the last two are packed again. */
export function* writeLog(writer: ByteWriter, commits: Commits): Cooperative<void> {
  const { stored, length } = commits;
  const pages = stored?.packed.slice(0, -2) ?? [];
  const indexes = [0, ...pages.map((_, page) => stored?.indexes.at(page + 1) as number)];

  for (let index = indexes.at(-1) as number; index < length;) {
    const last = index < length - LAST_COMMITS ? length - LAST_COMMITS : length;
    const limit = index === 0 ? 1 : Math.min(last, index + PAGE_COMMITS);
    const { entries, typed, end } = entriesOf(commits, index, limit);
    yield;
    const page = new ByteWriter();
    yield* writePacked(page, entries);
    yield* writePacked(page, typed);
    pages.push(page.view());
    indexes.push((index = end));
  }

  writer.integer(pages.length);
  pages.forEach((bytes, page) => {
    const from = indexes[page] as number;
    const to = indexes[page + 1] as number;
    writer.integer(to - from);
    writer.integer(commits.endOf(to - 1) - commits.startOf(from));
    writeBytes(writer, bytes);
  });
}

/** Encodes the commits from `first` on, until the page is full. `end` is the first that was left out. */
function entriesOf(
  commits: Commits,
  first: number,
  limit: number,
): { entries: Uint8Array; typed: Uint8Array; end: number } {
  const entries = new ByteWriter();
  const typed = new ByteWriter();
  const headers = new Headers(commits);
  let streak: { readonly kind: number; readonly reference: number; events: number } | undefined;
  const endStreak = (): void => {
    if (streak === undefined) return;
    entries.integer(4 * streak.events + streak.kind);
    if (streak.kind === BACKSPACES) entries.integer(streak.reference);
    streak = undefined;
  };

  let index = first;
  let start = commits.startOf(first);
  let frames = new ByteReader(NO_HEADER);
  for (; index < limit && entries.length + typed.length < PAGE_BYTES; index += 1) {
    if (frames.remaining === 0) {
      const log = commits.pageOf(index);
      frames = new ByteReader(log.framesOf(index, log.length));
    }
    const body = frames.bytes(Math.floor(frames.integer() / 4));
    const header = headers.of(start);
    const events = commits.endOf(index) - start;
    start += events;

    const at = header.length;
    const isUsual = header.every((byte, nth) => byte === body[nth]);
    const reference = isUsual ? backspaceIn(body, at) : 0;
    const kind = !isUsual ? WHOLE_COMMIT : reference > 0 ? BACKSPACES : kindOf(body, at, events);
    const expected = streak?.reference && streak.reference + BACKSPACE_STEP * streak.events;
    if (streak?.kind !== kind || reference !== expected) endStreak();

    if (kind < TYPING) {
      entries.integer(4 * events + kind);
      writeBytes(entries, isUsual ? body.subarray(at) : body);
      continue;
    }
    (streak ??= { kind, reference, events: 0 }).events += 1;
    if (kind !== TYPING) continue;
    for (let nth = at + 3; nth < body.length; nth += 1) typed.byte(body[nth] as number);
  }
  endStreak();
  return { entries: entries.view(), typed: typed.view(), end: index };
}

/** Tells a commit that {@link typingOf} restores from any other. Its operations start at `at`. */
function kindOf(body: Uint8Array, at: number, events: number): number {
  return events === 1 && body[at] === TYPE && body[at + 1] === 2 ? TYPING : OPERATIONS;
}

/** Returns the reference with which {@link backspaceOf} restores the operations from `at` on, or 0. */
function backspaceIn(body: Uint8Array, at: number): number {
  if (body[at] !== ERASE) return 0;
  const low = body[at + 2] as number;
  const reference = low < 0x80 ? low : low - 0x80 + 0x80 * (body[at + 3] as number);
  return isSame(backspaceOf(reference), body.subarray(at)) ? reference : 0;
}
