/**
 * One query's view of the terms of all segments. A filter narrows the view in two ways: to the
 * terms of some partitions, and to some documents, which skips the pages that hold none of them.
 */
import type { Reader } from '@ds/storage';
import { type Keys, textOf } from '../encoding.ts';
import type { Budget } from '../query-budget.ts';
import type { Pattern } from './analyzer.ts';
import { FuzzyWord } from './fuzzy.ts';
import { LiveDocuments } from './live-documents.ts';
import type { Manifest } from './manifest.ts';
import type { Matches } from './matches.ts';
import type { PageDirectories } from './page-directory.ts';
import { PAGE_BYTES, RunCursor } from './pages.ts';
import { SeenTerms } from './seen-terms.ts';
import { bytesOfTerm, FIRST_WORD, termOfBytes } from './terms.ts';

interface Snapshot {
  readonly store: Reader;
  readonly keys: Keys;
  readonly manifest: Manifest;
  readonly directories: PageDirectories;
  readonly budget: Budget;
}

export interface DocumentSet {
  has(document: number): boolean;
}

/**
 * @param visible undefined if all documents of the run are
 * @param edits the term's distance from a fuzzy word, and otherwise 0
 */
export type Visit = (run: RunCursor, visible: DocumentSet | undefined, edits: number) => void;

/** What finding a run and testing a fuzzy term cost, relative to decoding one posting. */
const RUN_COST = 4;
const FUZZY_COST = 15;
/** Without `partitionBy`, terms have no prefix. */
const UNPARTITIONED = [''];

export class Dictionary {
  readonly budget: Budget;
  readonly #snapshot: Snapshot;
  readonly #live: LiveDocuments;
  readonly #partitions: readonly string[];
  readonly #among: Matches | undefined;

  constructor(snapshot: Snapshot, partitions: readonly string[] = UNPARTITIONED, among?: Matches) {
    this.budget = snapshot.budget;
    this.#snapshot = snapshot;
    this.#live = new LiveDocuments(snapshot.store, snapshot.keys);
    this.#partitions = partitions;
    this.#among = among;
  }

  /** @param partitions the prefixes of their terms */
  within(partitions: readonly string[]): Dictionary {
    return new Dictionary(this.#snapshot, partitions, this.#among);
  }

  /** @param documents live ones, in ascending order */
  among(documents: Matches): Dictionary {
    return new Dictionary(this.#snapshot, this.#partitions, documents);
  }

  visitPattern(pattern: Pattern, visit: Visit): void {
    if (pattern.match === 'fuzzy') this.#visitFuzzy(pattern.word, pattern.maxEdits, visit);
    else if (pattern.match === 'exact')
      this.visitRange(pattern.term, justAfter(pattern.term), visit);
    else this.visitRange(pattern.term, afterPrefix(pattern.term), visit);
  }

  /** Visits the runs of the terms from `gte` up to `lt`, segment by segment. */
  visitRange(gte: string, lt: string, visit: Visit): void {
    const among = this.#among;
    if (among?.size === 0) return;
    const isOneTerm = lt === justAfter(gte);
    for (const partition of this.#partitions) {
      const first = bytesOfTerm(partition + gte);
      const end = bytesOfTerm(partition + lt);
      this.#eachCursor((run, visible) => {
        let hasRun = run.seek(first);
        while (hasRun && run.compareTerm(end, 0, end.length) < 0) {
          this.budget.spend(RUN_COST);
          const wanted = among ? firstAmong(among, run.firstDocument) : run.firstDocument;
          if (wanted > run.lastDocument) {
            hasRun = skipTo(run, wanted);
            continue;
          }
          this.budget.spend(run.count);
          visit(run, visible, 0);
          // A short run rarely continues, and the directory finds its next page without a range.
          const isShort = isOneTerm && run.end - run.postingsAt < PAGE_BYTES / 2;
          hasRun = isShort ? skipTo(run, run.lastDocument + 1) : run.next();
        }
      });
    }
  }

  /** Visits each term from `gte` up to `lt` at least once, also those of deleted documents. */
  visitTerms(gte: string, lt: string, visit: (term: string) => void): void {
    // A term recurs in many segments and partitions.
    const seen = new SeenTerms();
    for (const partition of this.#partitions) {
      const end = bytesOfTerm(partition + lt);
      this.#eachCursor((run) => {
        run.expectScan(end);
        let hasRun = run.seek(bytesOfTerm(partition + gte));
        while (hasRun && run.compareTerm(end, 0, end.length) < 0) {
          const start = run.termAt + partition.length;
          const isNew = seen.add(run.page, start, run.termEnd);
          if (isNew) visit(termOfBytes(run.page.subarray(start, run.termEnd)));
          // Only a term of several pages repays a seek.
          const isFrequent = run.end - run.postingsAt > PAGE_BYTES / 2;
          hasRun = isFrequent ? skipTo(run, Number.POSITIVE_INFINITY) : run.next();
        }
      });
    }
  }

  #visitFuzzy(word: string, maxEdits: number, visit: Visit): void {
    const fuzzy = new FuzzyWord(word, maxEdits);
    for (const partition of this.#partitions) {
      const prefix = bytesOfTerm(partition);
      const first = bytesOfTerm(partition + FIRST_WORD);
      this.#eachCursor((run, visible) => {
        // The small pages of a partition are cheaper to read in order than one by one.
        if (partition !== '') run.expectScan(bytesOfTerm(afterPrefix(partition)));
        for (let hasRun = run.seek(first); hasRun && run.startsWith(prefix);) {
          const verdict = fuzzy.test(textOf(run.page, run.termAt + prefix.length, run.termEnd));
          this.budget.spend(FUZZY_COST);
          if (typeof verdict !== 'number') {
            hasRun = run.next() && run.seek(bytesOfTerm(partition + verdict));
            continue;
          }
          this.budget.spend(RUN_COST + run.count);
          visit(run, visible, verdict);
          hasRun = run.next();
        }
      });
    }
  }

  /**
   * Calls `use` with a cursor for each segment. The order is such that the postings of any one term
   * are visited in ascending order of their documents.
   */
  #eachCursor(use: (run: RunCursor, visible: DocumentSet | undefined) => void): void {
    const { store, keys, manifest, directories } = this.#snapshot;
    for (const { id, deleted, merge } of manifest.segments) {
      const visible = this.#among ?? (deleted > 0 || merge?.isPurging ? this.#live : undefined);
      use(new RunCursor(store, keys, id, undefined, directories.get(id)), visible);
      if (merge === undefined) continue;
      for (const input of merge.inputs) use(new RunCursor(store, keys, input, merge.done), visible);
    }
  }
}

/** The least term that is greater than `term`. */
export function justAfter(term: string): string {
  return `${term}\x01`;
}

/**
 * Returns a string that sorts after all terms that start with `prefix`. It appends the byte 0xff
 * twice, because a term may contain that byte, but never twice in a row.
 */
export function afterPrefix(prefix: string): string {
  return `${prefix}\xff\xff`;
}

function firstAmong(among: Matches, document: number): number {
  const row = among.firstFrom(document);
  return row < among.size ? among.documents[row]! : Number.POSITIVE_INFINITY;
}

/** Moves past the current run, and past the later runs of its term that end before `document`. */
function skipTo(run: RunCursor, document: number): boolean {
  // Only a run that ends its page can continue.
  if (run.end < run.page.length) return run.next();
  return run.seek(run.term, Math.min(document, Number.MAX_SAFE_INTEGER));
}
