/**
 * Merges segments incrementally, as SQLite's FTS5 does: every update also does merge work in
 * proportion to its size, within its own transaction. There is no background task to recover.
 *
 * 1. Adjacent segments are replaced in the manifest by an empty output segment that names them.
 * 2. Each step moves the next runs from the inputs to the output, drops the postings of deleted
 *    documents, deletes the input pages that it has finished, and advances `done`.
 * 3. When the inputs are empty, the output becomes an ordinary segment.
 *
 * Invariant: every live posting is either in the output and at most `done`, or in an input and
 * after `done`. Inputs cover ascending documents, so merging a term is concatenation.
 */

import type { Entry, Transaction } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import type { Keys } from '../encoding.ts';
import type { LiveDocuments } from './live-documents.ts';
import type { Manifest, Segment } from './manifest.ts';
import {
  copyBytes,
  countIn,
  hasMoreIn,
  PAGE_BYTES,
  PageWriter,
  RunCursor,
  Varints,
} from './pages.ts';

const MIN_INPUTS = 8;
/**
 * Segments are merged only if their total size is at least this many times that of the largest.
 * Each merge thus triples the size of a posting's segment, which bounds how often the posting is
 * rewritten.
 */
const MIN_GROWTH = 3;
/** Smaller segments count as this size, so that tiny ones merge regardless of their ratio. */
const FLOOR_BYTES = 512;
const NO_TERM = new Uint8Array();

export class Merger {
  readonly #tx: Transaction;
  readonly #keys: Keys;
  readonly #manifest: Manifest;
  readonly #live: LiveDocuments;

  constructor(tx: Transaction, keys: Keys, manifest: Manifest, live: LiveDocuments) {
    this.#tx = tx;
    this.#keys = keys;
    this.#manifest = manifest;
    this.#live = live;
  }

  /** Reads about `budgetBytes` of input. The smallest merge goes first, as it frees most seeks. */
  run(budgetBytes: number): void {
    const { segments } = this.#manifest;
    for (let left = budgetBytes; left >= PAGE_BYTES;) {
      for (let due = dueRange(segments); due; due = dueRange(segments)) this.begin(...due);
      const merging = segments.filter(({ merge }) => merge !== undefined);
      const [output] = merging.sort((a, b) => a.merge!.inputBytes - b.merge!.inputBytes);
      if (output === undefined) return;
      left -= this.#step(output, left);
      if (output.merge === undefined && output.documents === 0) {
        segments.splice(segments.indexOf(output), 1);
      }
    }
  }

  begin(start: number, end: number): void {
    const manifest = this.#manifest;
    const inputs = manifest.segments.slice(start, end);
    const sum = (of: (segment: Segment) => number): number =>
      inputs.reduce((total, segment) => total + of(segment), 0);
    manifest.segments.splice(start, end - start, {
      id: manifest.nextSegment++,
      firstDocument: inputs[0]!.firstDocument,
      documents: sum(({ documents, deleted }) => documents - deleted),
      deleted: 0,
      bytes: 0,
      merge: {
        inputs: inputs.map(({ id }) => id),
        inputBytes: sum(({ bytes }) => bytes),
        isPurging: inputs.some(({ deleted }) => deleted > 0),
        done: { term: NO_TERM, document: 0 },
      },
    });
  }

  /** Returns the bytes read. */
  #step(output: Segment, budgetBytes: number): number {
    const merge = output.merge!;
    // Collect this step's deletions and new pages, and apply them at the end in key order. The
    // transaction keeps its writes in a sorted array, so inserting them out of order would be slow.
    const finished: Uint8Array[] = [];
    const pages: Entry[] = [];
    const writer = new PageWriter(
      { put: (key, value) => pages.push({ key, value }) },
      this.#keys,
      output.id,
    );
    const cursors = merge.inputs
      .map((id) => new RunCursor(this.#tx, this.#keys, id, merge.done))
      .filter((cursor) => cursor.seek(NO_TERM));
    let term: Uint8Array = NO_TERM;
    let document = 0;
    let read = 0;
    while (cursors.length > 0 && read < budgetBytes) {
      const run = least(cursors);
      if (run.compareTerm(term, 0, term.length) !== 0) {
        term = run.term;
        writer.beginTerm(term);
      }
      if (merge.isPurging) this.#copyLive(run, writer);
      else writer.copy(run);
      document = run.lastDocument;
      read += run.end - run.termAt;
      if (run.end === run.page.length) finished.push(run.key!);
      if (!run.next()) cursors.splice(cursors.indexOf(run), 1);
    }
    writer.flush();
    for (const key of finished.sort(compareBytes)) this.#tx.delete(key);
    for (const { key, value } of pages) this.#tx.put(key, value);
    output.bytes += writer.written;
    if (cursors.length === 0) output.merge = undefined;
    else merge.done = { term, document };
    return read;
  }

  #copyLive(run: RunCursor, writer: PageWriter): void {
    const postings = new Varints().reset(run.page, run.postingsAt, run.positionsAt);
    const positions = new Varints().reset(run.page, run.positionsAt, run.end);
    let document = run.firstDocument;
    for (let done = 0; done < run.count; done += 1) {
      if (done > 0) document += postings.next();
      const postingAt = postings.at;
      const positionsAt = positions.at;
      postings.next();
      for (let hasMore = true; hasMore;) {
        const entry = postings.next();
        for (let left = countIn(entry); left > 0; left -= 1) positions.next();
        hasMore = hasMoreIn(entry);
      }
      if (!this.#live.has(document)) continue;
      writer.beginPosting(document);
      copyBytes(writer.postings, run.page, postingAt, postings.at);
      copyBytes(writer.positions, run.page, positionsAt, positions.at);
    }
  }
}

/** Of equal terms the first input wins, because it has the lowest documents. */
function least(cursors: readonly RunCursor[]): RunCursor {
  let best = cursors[0]!;
  for (let at = 1; at < cursors.length; at += 1) {
    if (cursors[at]!.compareTerm(best.page, best.termAt, best.termEnd) < 0) best = cursors[at]!;
  }
  return best;
}

/** The next segments to merge: many of similar size, or one that is mostly deleted. */
function dueRange(segments: readonly Segment[]): [start: number, end: number] | undefined {
  for (let end = segments.length; end >= MIN_INPUTS; end -= 1) {
    let total = 0;
    let largest = 0;
    for (let start = end - 1; start >= 0 && !segments[start]!.merge; start -= 1) {
      const size = Math.max(segments[start]!.bytes, FLOOR_BYTES);
      total += size;
      largest = Math.max(largest, size);
      if (end - start >= MIN_INPUTS && total >= MIN_GROWTH * largest) return [start, end];
    }
  }
  const at = segments.findIndex((each) => !each.merge && 2 * each.deleted > each.documents);
  return at < 0 ? undefined : [at, at + 1];
}
