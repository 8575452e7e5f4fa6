/** Finds the documents that contain a phrase, with its weighted frequency in each. */
import type { Pattern, Sequence } from './analyzer.ts';
import type { Dictionary, DocumentSet, Visit } from './dictionary.ts';
import { combine, Matches } from './matches.ts';
import { countIn, fieldIn, hasMoreIn, type RunCursor, Varints } from './pages.ts';

/**
 * A word's *place* packs its field and position into one number: field * FIELD_PLACES + position.
 * No field has this many words.
 */
const FIELD_PLACES = 2 ** 32;

export class PhraseReader {
  readonly #dictionary: Dictionary;
  readonly #weights: readonly number[];
  readonly #postings = new Varints();
  readonly #positions = new Varints();

  /** @param weights by field number */
  constructor(dictionary: Dictionary, weights: readonly number[]) {
    this.#dictionary = dictionary;
    this.#weights = weights;
  }

  /** The alternatives mostly find the same occurrences, so the highest frequency counts. */
  read(alternatives: readonly Sequence[], field: number | undefined): Matches {
    let result: Matches | undefined;
    for (const sequence of alternatives) {
      const matches =
        sequence.length > 1
          ? this.#readSequence(sequence, field)
          : this.#readWord(sequence[0]![0]!, field);
      result = result === undefined ? matches : combine(result, matches, 'max');
    }
    return result!;
  }

  #readWord(pattern: Pattern, field: number | undefined): Matches {
    const matches = new Matches();
    this.#dictionary.visitPattern(pattern, (run, live, edits) =>
      this.#readFrequencies(run, live, field, 1 / (1 + edits), matches),
    );
    // The runs of one term ascend by document, but those of several terms interleave.
    return matches.grouped();
  }

  #readFrequencies(
    run: RunCursor,
    live: DocumentSet | undefined,
    only: number | undefined,
    factor: number,
    into: Matches,
  ): void {
    const weights = this.#weights;
    const postings = this.#postings.reset(run.page, run.postingsAt, run.positionsAt);
    into.reserve(run.count);
    let document = run.firstDocument;
    for (let done = 0; done < run.count; done += 1) {
      if (done > 0) document += postings.next();
      const length = postings.next();
      let frequency = 0;
      let isMatch = false;
      let entry: number;
      do {
        entry = postings.next();
        if (only !== undefined && fieldIn(entry) !== only) continue;
        frequency += countIn(entry) * weights[fieldIn(entry)]!;
        isMatch = true;
      } while (hasMoreIn(entry));
      if (isMatch && (live === undefined || live.has(document))) {
        into.add(document, frequency * factor, length);
      }
    }
  }

  /**
   * Finds the documents that contain a phrase. It starts with every occurrence of the first word,
   * and for each further word keeps only the occurrences that the word follows at the right
   * distance.
   */
  #readSequence(sequence: Sequence, field: number | undefined): Matches {
    const places = new Matches();
    this.#visitPlaces(sequence[0]!, field, (document, place, length) =>
      places.add(document, place, length),
    );
    const starts = places.distinct();
    const matched = new Uint32Array(starts.size);
    let survivors = starts.size;
    for (let offset = 1; offset < sequence.length && survivors > 0; offset += 1) {
      survivors = 0;
      this.#visitPlaces(sequence[offset]!, field, (document, place) => {
        const row = starts.find(document, place - offset);
        if (row < 0 || matched[row] !== offset - 1) return;
        matched[row] = offset;
        survivors += 1;
      });
    }
    const matches = new Matches(survivors);
    for (let row = 0; row < starts.size; row += 1) {
      if (matched[row] !== sequence.length - 1) continue;
      const weight = this.#weights[Math.floor(starts.values[row]! / FIELD_PLACES)]!;
      matches.accumulate(starts.documents[row]!, weight, starts.lengths[row]!);
    }
    return matches;
  }

  #visitPlaces(
    patterns: readonly Pattern[],
    field: number | undefined,
    visit: (document: number, place: number, length: number) => void,
  ): void {
    const visitRun: Visit = (run, live) => {
      this.#dictionary.budget.spend(run.end - run.positionsAt);
      const postings = this.#postings.reset(run.page, run.postingsAt, run.positionsAt);
      const positions = this.#positions.reset(run.page, run.positionsAt, run.end);
      let document = run.firstDocument;
      for (let done = 0; done < run.count; done += 1) {
        if (done > 0) document += postings.next();
        const length = postings.next();
        const isLive = live === undefined || live.has(document);
        for (let hasMore = true; hasMore;) {
          const entry = postings.next();
          const isWanted = isLive && (field ?? fieldIn(entry)) === fieldIn(entry);
          let place = fieldIn(entry) * FIELD_PLACES;
          for (let left = countIn(entry); left > 0; left -= 1) {
            place += positions.next();
            if (isWanted) visit(document, place, length);
          }
          hasMore = hasMoreIn(entry);
        }
      }
    };
    for (const pattern of patterns) this.#dictionary.visitPattern(pattern, visitRun);
  }
}
