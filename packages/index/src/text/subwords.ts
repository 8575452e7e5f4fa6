/**
 * Finds words inside other words, in the scripts whose spaces do not delimit them.
 *
 * Chinese, Japanese, Korean and Southeast Asian text is also indexed as overlapping pairs of
 * characters. A substring is a phrase of such bigrams, so it is found however a dictionary splits
 * the text around it: 東京タワー has the bigrams 東京, 京タ, タワ, ワー and ー.
 *
 * Arabic and Hebrew attach articles, conjunctions and prepositions to the next word. Such a word is
 * also indexed without these proclitics.
 */
import { UNSPACED, type Word } from './words.ts';

/** A character of an unspaced script with its marks, or a whole word of another script. */
export interface Unit {
  readonly text: string;
  readonly start: number;
  readonly end: number;
  readonly isCharacter: boolean;
  /** The character that follows this one without a gap, or ''. */
  next: string;
}

const CHARACTER = /.\p{M}{0,8}/gsu;

/** The bigram at a position is `text + next`. Empty if no word is of an unspaced script. */
export function unitsOf(words: readonly Word[]): Unit[] {
  if (!words.some(({ written }) => UNSPACED.test(written))) return [];
  const units: Unit[] = [];
  for (const { written, folded, start, end } of words) {
    if (!UNSPACED.test(written)) {
      units.push({ text: folded, start, end, isCharacter: false, next: '' });
      continue;
    }
    let at = start;
    for (const text of written.match(CHARACTER)!) {
      const previous = units.at(-1);
      if (previous?.isCharacter && previous.end === at) previous.next = text;
      units.push({ text, start: at, end: at + text.length, isCharacter: true, next: '' });
      at += text.length;
    }
  }
  return units;
}

/** Shorter remainders are too often unrelated words. */
const MIN_HOST_LENGTH = 3;
const MAX_PROCLITICS_LENGTH = 4;
const SEMITIC = /^[\u05d0-\u05ea\u0621-\u064a]/;
/** "and"; then a preposition, the article, or both. */
const ARABIC_PROCLITICS = /^[وف]?(?:[بكل]|[بك]?ال|لل)?$/;
/** "and"; then "that" or "when"; then a preposition, the article, or "from the". */
const HEBREW_PROCLITICS = /^ו?(?:כ?ש)?(?:[בכלמה]|מה)?$/;

/** What remains of a folded word without each beginning that may consist of proclitics. */
export function withoutProclitics(word: string): string[] {
  if (!SEMITIC.test(word)) return [];
  const hosts: string[] = [];
  const longest = Math.min(MAX_PROCLITICS_LENGTH, word.length - MIN_HOST_LENGTH);
  for (let length = 1; length <= longest; length += 1) {
    const head = word.slice(0, length);
    if (ARABIC_PROCLITICS.test(head) || HEBREW_PROCLITICS.test(head)) {
      hosts.push(word.slice(length));
    }
  }
  return hosts;
}
