/**
 * Finds the page that holds a term, and the term's *run* (its consecutive postings) in that page.
 * This is most of the work of looking up a rare word, so these functions decode only terms and
 * sizes, and allocate nothing.
 *
 * They do not validate the page. They return the offset of a run at or before the wanted one, and
 * `RunCursor` validates that run and continues from it.
 */
import { type Keys, NUMBER_BYTES, numberAt } from '../encoding.ts';
import type { Position } from './manifest.ts';

/** Whether the last posting of the page with this key is before `target`. */
export function endsBefore(keys: Keys, key: Uint8Array, target: Position): boolean {
  const documentAt = key.length - NUMBER_BYTES;
  const order = compare(key, keys.start + NUMBER_BYTES, documentAt - 1, target.term);
  return order < 0 || (order === 0 && numberAt(key, documentAt) < target.document);
}

/**
 * Scans a page from the offset `start`, and returns the offset of the first run whose term is at
 * least `term`. If there is none, returns that of the last run. A run holds consecutive postings of
 * one term.
 */
export function scanRuns(page: Uint8Array, start: number, term: Uint8Array): number {
  let run = start;
  while (compareRun(page, run, term) < 0) {
    const next = endOfRun(page, run);
    if (!(next < page.length)) break;
    run = next;
  }
  return run;
}

/** Likewise, given the result of {@link listRuns}. */
export function bisectRuns(page: Uint8Array, runs: readonly number[], term: Uint8Array): number {
  let low = 0;
  for (let high = runs.length - 1; low < high;) {
    const middle = (low + high) >>> 1;
    if (compareRun(page, runs[middle]!, term) < 0) low = middle + 1;
    else high = middle;
  }
  return runs[low]!;
}

export function listRuns(page: Uint8Array): number[] {
  const runs: number[] = [];
  for (let run = 0; run < page.length; run = endOfRun(page, run)) runs.push(run);
  return runs;
}

/** A term has fewer than 2^14 bytes, so its length takes one or two. */
function termStart(page: Uint8Array, run: number): number {
  return page[run]! < 0x80 ? run + 1 : run + 2;
}

function termEnd(page: Uint8Array, run: number): number {
  const first = page[run]!;
  return first < 0x80 ? run + 1 + first : run + 2 + (first - 0x80) + 0x80 * page[run + 1]!;
}

function compareRun(page: Uint8Array, run: number, term: Uint8Array): number {
  return compare(page, termStart(page, run), termEnd(page, run), term);
}

function compare(bytes: Uint8Array, start: number, end: number, term: Uint8Array): number {
  const shared = Math.min(end - start, term.length);
  for (let at = 0; at < shared; at += 1) {
    const difference = bytes[start + at]! - term[at]!;
    if (difference !== 0) return difference;
  }
  return end - start - term.length;
}

function endOfRun(page: Uint8Array, run: number): number {
  const end = page.length;
  let at = termEnd(page, run);
  // Skips the count, and the first and last document.
  for (let left = 3; left > 0 && at < end;) if (page[at++]! < 0x80) left -= 1;
  // Sums the sizes of the postings and the positions.
  let bytes = 0;
  for (let left = 2, factor = 1; left > 0 && at < end;) {
    const byte = page[at++]!;
    bytes += (byte & 0x7f) * factor;
    factor = byte < 0x80 ? 1 : factor * 0x80;
    if (byte < 0x80) left -= 1;
  }
  return at + bytes;
}
