/** Inverts the documents of one update in memory, and writes them as a segment. */
import type { FieldTerms } from './analyzer.ts';
import { fieldEntry, type PageWriter } from './pages.ts';
import { bytesOfTerm } from './terms.ts';

export interface AnalyzedDocument {
  /** The number of words in all fields. */
  readonly length: number;
  /** By field number. */
  readonly fields: readonly FieldTerms[];
}

/**
 * The layout of one occurrence of a term. All occurrences share one array of numbers, in which
 * those of each term form a linked list. That avoids an object per occurrence for the garbage
 * collector to trace.
 */
const OCCURRENCE = { next: 0, ordinal: 1, field: 2, position: 3, size: 4 } as const;
const END = -1;

export function writeSegment(
  writer: PageWriter,
  documents: readonly AnalyzedDocument[],
  firstDocument: number,
): void {
  const { heads, list } = invert(documents);
  const { postings, positions } = writer;
  for (const term of [...heads.keys()].sort()) {
    writer.beginTerm(bytesOfTerm(term));
    for (let at = heads.get(term)!.first; at !== END;) {
      const ordinal = list[at + OCCURRENCE.ordinal]!;
      writer.beginPosting(firstDocument + ordinal);
      postings.integer(documents[ordinal]!.length);
      for (let hasMore = true; hasMore;) {
        const field = list[at + OCCURRENCE.field]!;
        let count = 0;
        for (let previous = 0; hasMore && list[at + OCCURRENCE.field] === field; count += 1) {
          positions.integer(list[at + OCCURRENCE.position]! - previous);
          previous = list[at + OCCURRENCE.position]!;
          at = list[at + OCCURRENCE.next]!;
          hasMore = at !== END && list[at + OCCURRENCE.ordinal] === ordinal;
        }
        postings.integer(fieldEntry(field, count, hasMore));
      }
    }
  }
  writer.flush();
}

/** Walks backwards and prepends, so that each list ascends by document, field and position. */
function invert(documents: readonly AnalyzedDocument[]) {
  let count = 0;
  for (const { fields } of documents) for (const { terms } of fields) count += terms.length;
  const list = new Int32Array(count * OCCURRENCE.size);
  const heads = new Map<string, { first: number }>();
  let at = 0;
  for (let ordinal = documents.length - 1; ordinal >= 0; ordinal -= 1) {
    const { fields } = documents[ordinal]!;
    for (let field = fields.length - 1; field >= 0; field -= 1) {
      const { terms, positions } = fields[field]!;
      for (let index = terms.length - 1; index >= 0; index -= 1) {
        let head = heads.get(terms[index]!);
        if (head === undefined) heads.set(terms[index]!, (head = { first: END }));
        list[at + OCCURRENCE.next] = head.first;
        list[at + OCCURRENCE.ordinal] = ordinal;
        list[at + OCCURRENCE.field] = field;
        list[at + OCCURRENCE.position] = positions === undefined ? index : positions[index]!;
        head.first = at;
        at += OCCURRENCE.size;
      }
    }
  }
  return { heads, list };
}
