/**
 * Finds words inside other words, in the scripts whose spaces do not delimit them.
 *
 * Chinese, Japanese, Korean and Southeast Asian text is also indexed as overlapping pairs of
 * characters. A substring is a phrase of such bigrams, so it is found however a dictionary splits
 * the text around it: 東京タワー has the bigrams 東京, 京タ, タワ, ワー and ー.
 *
 * Arabic and Hebrew attach articles, conjunctions and prepositions to the next word, and pronouns to
 * the one before. Such a word is also indexed without these clitics.
 */
import { UNSPACED, type Word } from './tokenizer.ts';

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

/**
 * Splits words into units, from which bigrams are made: the bigram at a position is its unit's
 * `text + next`. Returns nothing unless a word is in a script that is written without spaces, such
 * as Chinese.
 */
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

/** Shorter remainders are too often unrelated words, except after `SURE_PROCLITIC`. */
const MIN_HOST_LENGTH = 3;
const MAX_CLITICS_LENGTH = 4;
const SEMITIC = /^[\u05d0-\u05ea\u0621-\u064a]/;
/** "and"; then a preposition, the article, or both. */
const ARABIC_PROCLITICS = /^[وف]?(?:[بكل]|[بك]?ال|لل)?$/;
/** "and"; then the future marker, before the prefix of a verb. */
const ARABIC_FUTURE = /^[وف]?س[يتنا]$/;
/** "and"; then "that" or "when"; then a preposition, the article, or "from the". */
const HEBREW_PROCLITICS = /^ו?(?:כ?ש)?(?:[בכלמה]|מה)?$/;
/** The article, "and", and the Hebrew prepositions that absorb the article. */
const SURE_PROCLITIC = /(?:ال|لل|و|[הובל])$/;
/** A word with the article takes no pronoun. */
const ARABIC_ARTICLE = /(?:ال|لل)$/;
/** The pronouns, and the alef of the indefinite accusative. */
const ARABIC_ENCLITICS = /^(?:[هك](?:ما?|ن)?|ها|ن?ي|نا|ا)$/;
/** The possessive pronouns, except for the single letters that end many other words: ה, י, ם and ן. */
const HEBREW_ENCLITICS = /^(?:י?(?:ו|ך|נו|[כה][םן])|יה)$/;
/**
 * Maps the letter before a removed pronoun to the forms that it can have at the end of a word. For
 * example, the Arabic feminine ending is written as t when a pronoun follows.
 */
const FINAL_FORMS: Readonly<Record<string, readonly string[]>> = {
  ت: ['ت', 'ه'],
  ת: ['ת', 'ה'],
  כ: ['ך'],
  מ: ['ם'],
  נ: ['ן'],
  פ: ['ף'],
  צ: ['ץ'],
};

/**
 * Returns the forms of a folded Arabic or Hebrew word without its possible clitics: the articles,
 * conjunctions and prepositions at its start, and the pronouns at its end.
 * @param written tells the feminine ending ة from the pronoun ه, to which it is folded
 */
export function withoutClitics(word: string, written: string): string[] {
  if (!SEMITIC.test(word)) return [];
  const mayHavePronoun = !written.includes('ة');
  const hosts = new Set<string>();
  for (let length = 0; length <= MAX_CLITICS_LENGTH; length += 1) {
    const [head, rest] = [word.slice(0, length), word.slice(length)];
    if (rest.length < MIN_HOST_LENGTH - (SURE_PROCLITIC.test(head) ? 1 : 0)) continue;
    const isFuture = ARABIC_FUTURE.test(head + rest[0]);
    if (!isFuture && !ARABIC_PROCLITICS.test(head) && !HEBREW_PROCLITICS.test(head)) continue;
    hosts.add(rest);
    // After the preposition ل, the article loses its alef.
    if (head.endsWith('لل')) hosts.add(`ال${rest}`);
    if (!mayHavePronoun || ARABIC_ARTICLE.test(head) || rest.startsWith('ال')) continue;
    for (const host of withoutEnclitics(rest)) hosts.add(host);
  }
  hosts.delete(word);
  return [...hosts];
}

function withoutEnclitics(word: string): string[] {
  const hosts: string[] = [];
  const shortest = Math.max(MIN_HOST_LENGTH, word.length - MAX_CLITICS_LENGTH);
  for (let length = shortest; length < word.length; length += 1) {
    const tail = word.slice(length);
    if (!ARABIC_ENCLITICS.test(tail) && !HEBREW_ENCLITICS.test(tail)) continue;
    const last = word[length - 1]!;
    for (const final of FINAL_FORMS[last] ?? [last]) hosts.push(word.slice(0, length - 1) + final);
  }
  return hosts;
}
