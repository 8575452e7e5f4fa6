/**
 * Maps the words of a document to terms, and the phrases of a query to patterns over those terms.
 *
 * Invariant: a prefix, suffix or fuzzy query matches at least what the plain word matches.
 * Invariant: one position stays empty between the items of an array, so no phrase spans two.
 */
import { show } from '@ds/internal';
import { invalidQuery } from '../errors.ts';
import { FORMAT_1_TOKENIZER } from './format-1.ts';
import type { Phrase } from './query-parser.ts';
import { unitsOf, withoutClitics } from './subwords.ts';
import { BIGRAM, PART_END, reversedTerm, STEMMED, termOf } from './terms.ts';
import {
  asciiWords,
  customTokenizer,
  fold,
  NOT_ASCII,
  STANDARD,
  type Tokenizer,
  truncate,
  type Word,
} from './tokenizer.ts';

export interface AnalyzerOptions {
  readonly tokenize?: ((text: string) => readonly string[]) | undefined;
  readonly stem?: ((word: string) => string) | undefined;
  readonly suffixes?: boolean | undefined;
}

/** The occurrences in one field. Those of each term ascend by position. */
export interface FieldTerms {
  /** The number of words. */
  readonly length: number;
  readonly terms: readonly string[];
  /** Absent if each term's position is its index. */
  readonly positions?: readonly number[] | undefined;
}

export type Pattern =
  | { readonly match: 'exact' | 'prefix'; readonly term: string }
  | { readonly match: 'fuzzy'; readonly word: string; readonly maxEdits: number };

/** For each of some consecutive positions, the patterns of which one must match there. */
export type Sequence = readonly (readonly Pattern[])[];

export class Analyzer {
  readonly tokenizer: Tokenizer;
  readonly format: number;
  /** Whether bigrams and words without clitics are indexed. */
  readonly hasSubwords: boolean;
  readonly #options: AnalyzerOptions;

  constructor(options: AnalyzerOptions, format: number) {
    const { tokenize } = options;
    const builtIn = format === 1 ? FORMAT_1_TOKENIZER : STANDARD;
    this.tokenizer = tokenize ? customTokenizer(tokenize) : builtIn;
    this.format = format;
    this.hasSubwords = this.tokenizer === STANDARD;
    this.#options = options;
  }

  analyze(items: readonly string[]): FieldTerms {
    const { tokenize, stem, suffixes } = this.#options;
    if (items.length === 1 && !tokenize && !stem && !suffixes && !NOT_ASCII.test(items[0]!)) {
      const terms = asciiWords(items[0]!);
      return { length: terms.length, terms };
    }
    const terms: string[] = [];
    const positions: number[] = [];
    // Words and bigrams are numbered separately, and no phrase mixes them.
    let [length, wordPosition, bigramPosition] = [0, 0, 0];
    for (const item of items) {
      const words = this.tokenizer.words(item);
      for (const word of words) {
        for (const term of this.termsOf(word)) {
          terms.push(term);
          positions.push(wordPosition);
        }
        wordPosition += 1;
      }
      for (const { text, next } of this.hasSubwords ? unitsOf(words) : []) {
        terms.push(bigramTerm(text + next));
        positions.push(bigramPosition++);
      }
      length += words.length;
      wordPosition += 1;
      bigramPosition += 1;
    }
    return { length, terms, positions };
  }

  /** The terms under which one occurrence of a word is indexed. */
  termsOf({ written, folded }: Word): string[] {
    const { stem, suffixes } = this.#options;
    const spellings = this.hasSubwords ? [folded, ...withoutClitics(folded, written)] : [folded];
    const terms = spellings.map(termOf);
    if (suffixes) terms.push(reversedTerm(folded));
    if (!stem) return terms;
    for (const [prefix, word] of this.#stems([truncate(written), ...spellings])) {
      // The term keeps the stemmer's input, so that opening can verify the stemmer.
      terms.push(this.format === 1 ? prefix : prefix + termOf(word));
    }
    return terms;
  }

  /** The beginning that the terms of all words with the stem of `word` share. */
  stemPrefix(word: string): string {
    const stem = this.#options.stem!(word);
    if (typeof stem !== 'string' || stem.includes('\0')) {
      throw new TypeError(`stem must return a string without NUL, got ${show(stem)}`);
    }
    if (this.format === 1) return STEMMED + termOf(truncate(stem));
    return STEMMED + termOf(fold(stem)) + PART_END;
  }

  /** The alternative ways in which a phrase can occur. */
  sequencesOf(phrase: Phrase): Sequence[] {
    const slots = phrase.words.map((word) => this.#exactPatterns(word));
    if (phrase.match !== 'exact') {
      const stems = this.#options.stem ? slots.at(-1)! : [];
      slots[slots.length - 1] = [this.#inexactPattern(phrase), ...stems];
    }
    const sequences = slots.length > 1 ? [slots] : slots[0]!.map((pattern) => [[pattern]]);
    const bigrams = this.hasSubwords ? bigramSequence(phrase) : [];
    return bigrams.length > 0 ? [...sequences, bigrams] : sequences;
  }

  #exactPatterns({ written, folded }: Word): Pattern[] {
    if (!this.#options.stem) return [{ match: 'exact', term: termOf(folded) }];
    const match = this.format === 1 ? 'exact' : 'prefix';
    return Array.from(this.#stems([truncate(written), folded]).keys(), (term) => ({ match, term }));
  }

  #inexactPattern({ words, match, maxEdits }: Phrase): Pattern {
    const word = words.at(-1)!.folded;
    if (match === 'fuzzy') return { match, word, maxEdits };
    if (match === 'prefix') return { match, term: termOf(word) };
    if (this.#options.suffixes) return { match: 'prefix', term: reversedTerm(word) };
    throw invalidQuery(`the query *${word} needs an index that was created with suffixes: true`);
  }

  /**
   * The distinct stem prefixes of some spellings, each with its first spelling. A word is stemmed
   * as written and as folded, so that it also matches when one side omits its accents.
   */
  #stems(spellings: readonly string[]): Map<string, string> {
    const stems = new Map<string, string>();
    for (const [at, spelling] of spellings.entries()) {
      if (spelling === spellings[at - 1]) continue;
      const prefix = this.stemPrefix(spelling);
      if (!stems.has(prefix)) stems.set(prefix, spelling);
    }
    return stems;
  }
}

export function bigramTerm(text: string): string {
  return BIGRAM + termOf(text);
}

function bigramSequence(phrase: Phrase): Sequence {
  const units = unitsOf(phrase.words);
  // Drop the query's last character if the bigram before it already includes it. On its own it
  // would need a prefix lookup, because in a document any character may follow it.
  if (units.at(-2)?.next) units.pop();
  return units.map(({ text, next, isCharacter }, at) => {
    const isOpen = at === units.length - 1 && (phrase.match === 'prefix' || (isCharacter && !next));
    return [{ match: isOpen ? 'prefix' : 'exact', term: bigramTerm(text + next) }];
  });
}
