/**
 * Finds the phrases of a query in one document. It tests the patterns that a search looks up
 * against the terms that indexing would write, so the two agree without any stored offsets.
 */
import { type Analyzer, bigramTerm, type Pattern } from './analyzer.ts';
import { FuzzyWord } from './fuzzy.ts';
import type { Phrase, QueryNode } from './query-parser.ts';
import { unitsOf } from './subwords.ts';
import { BIGRAM, FIRST_WORD, wordOf } from './terms.ts';
import { INVISIBLE, NOT_ASCII, type Tokenizer } from './tokenizer.ts';

/** One occurrence of a query's word or phrase in a document. */
export interface TextMatch {
  /** The name of the field. */
  readonly field: string;
  /** The index in the field's array, or 0 if the field is a string. */
  readonly item: number;
  /** The offset of the first UTF-16 code unit. */
  readonly start: number;
  /** The offset after the last one. */
  readonly end: number;
  /** The matched words as the document spells them: `slice(start, end)`. */
  readonly text: string;
}

type Range = [start: number, end: number];

/** The terms at one position, and their range in the normalized text. */
interface Token {
  readonly terms: readonly string[];
  readonly start: number;
  readonly end: number;
}

/** A sequence of patterns, compiled. */
interface Matcher {
  readonly field: number | undefined;
  readonly tests: readonly ((term: string) => boolean)[];
  /** For bigrams: whether the last one has two characters, and so covers the next position. */
  readonly bigrams: { readonly endsWithPair: boolean } | undefined;
}

/**
 * A character with the marks, halfwidth voicing marks and Hangul jamo that normalize with it, and
 * with the invisible characters that may come between them.
 */
const CLUSTER = new RegExp(`.(?:[\\p{M}\uff9e\uff9f\u1160-\u11ff]|${INVISIBLE.source})*`, 'gsu');

/** @param texts by field number, the items of the field */
export function highlight(
  analyzer: Analyzer,
  root: QueryNode,
  fields: readonly string[],
  texts: readonly (readonly string[])[],
): TextMatch[] {
  const matchers = wantedPhrases(root).flatMap((phrase) => matchersOf(analyzer, phrase));
  return fields.flatMap((field, number) => {
    const applicable = matchers.filter((matcher) => (matcher.field ?? number) === number);
    return texts[number]!.flatMap((text, item) => {
      const found = findRanges(analyzer, text, applicable);
      const ranges = joinOverlaps(toOriginal(analyzer.tokenizer, text, found));
      return ranges.map(([start, end]) => ({
        field,
        item,
        start,
        end,
        text: text.slice(start, end),
      }));
    });
  });
}

function wantedPhrases(node: QueryNode): Phrase[] {
  return node.type === 'phrase' ? [node] : node.of.flatMap(wantedPhrases);
}

function matchersOf(analyzer: Analyzer, phrase: Phrase): Matcher[] {
  return analyzer.sequencesOf(phrase).map((sequence) => {
    const tests = sequence.map((patterns) => {
      const alternatives = patterns.map(testOf);
      return (term: string) => alternatives.some((test) => test(term));
    });
    const last = sequence.at(-1)![0]!;
    const isBigrams = last.match !== 'fuzzy' && last.term.startsWith(BIGRAM);
    const endsWithPair = sequence.length < unitsOf(phrase.words).length;
    return { field: phrase.field, tests, bigrams: isBigrams ? { endsWithPair } : undefined };
  });
}

function testOf(pattern: Pattern): (term: string) => boolean {
  if (pattern.match !== 'fuzzy') {
    const { match, term: wanted } = pattern;
    return (term) => (match === 'exact' ? term === wanted : term.startsWith(wanted));
  }
  const fuzzy = new FuzzyWord(pattern.word, pattern.maxEdits);
  return (term) => term >= FIRST_WORD && typeof fuzzy.test(wordOf(term)) === 'number';
}

function findRanges(analyzer: Analyzer, text: string, matchers: readonly Matcher[]): Range[] {
  const words = analyzer.tokenizer.words(text);
  const wordTokens = words.map((word): Token => ({ ...word, terms: analyzer.termsOf(word) }));
  const units = matchers.some(({ bigrams }) => bigrams) ? unitsOf(words) : [];
  const bigramTokens = units.map(
    (unit): Token => ({ ...unit, terms: [bigramTerm(unit.text + unit.next)] }),
  );
  const ranges: Range[] = [];
  for (const { tests, bigrams } of matchers) {
    const tokens = bigrams ? bigramTokens : wordTokens;
    const length = tests.length + (bigrams?.endsWithPair ? 1 : 0);
    for (let at = 0; at + length <= tokens.length; at += 1) {
      if (!tests.every((test, offset) => tokens[at + offset]!.terms.some(test))) continue;
      const range: Range = [tokens[at]!.start, tokens[at + length - 1]!.end];
      if (range[0] < range[1]) ranges.push(range);
    }
  }
  return ranges;
}

/** Normalization changes lengths. Repeating it for each cluster shows where each one went. */
function toOriginal(tokenizer: Tokenizer, text: string, ranges: readonly Range[]): Range[] {
  if (ranges.length === 0) return [];
  const lengths = new Map<string, number>();
  const lengthOf = (part: string): number => {
    if (!lengths.has(part)) lengths.set(part, tokenizer.normalize(part).length);
    return lengths.get(part)!;
  };
  const starts: number[] = [];
  const ends: number[] = [];
  /** The clusters that made the last normalized characters. */
  let previous = '';
  for (const { 0: cluster, index } of text.matchAll(CLUSTER)) {
    const end = index + cluster.length;
    // Normalize the character together with the one before it, because the two may combine into
    // one. The Korean letters ㅋ and ㅠ do, and so do the halves of the Thai vowel AM.
    const before = NOT_ASCII.test(cluster) ? previous : '';
    const added = lengthOf(before + cluster) - lengthOf(before);
    const composes = added < lengthOf(cluster);
    if (composes) ends[ends.length - 1] = end;
    previous = composes ? previous + cluster : cluster;
    for (let done = 0; done < added; done += 1) {
      starts.push(index);
      ends.push(end);
    }
  }
  return ranges.map(([start, end]) => [starts[start] ?? text.length, ends[end - 1] ?? text.length]);
}

function joinOverlaps(ranges: Range[]): Range[] {
  const joined: Range[] = [];
  for (const range of ranges.sort((a, b) => a[0] - b[0])) {
    const last = joined.at(-1);
    if (last !== undefined && range[0] < last[1]) last[1] = Math.max(last[1], range[1]);
    else joined.push(range);
  }
  return joined;
}
