/**
 * Splits text into words.
 *
 * 1. The text is normalized: lower case, and no compatibility forms or invisible characters.
 * 2. A word is a run of letters, digits and marks, as in SQLite's `unicode61` tokenizer. A run also
 *    ends where a script of {@link UNSPACED} begins or ends, and `Intl.Segmenter` splits those.
 * 3. Each word is folded: it loses the marks and ligatures that writers use or omit at will.
 *
 * A stemmer receives the word of step 2, because its rules mention accents.
 */
import { argument, show, text as string } from '@ds/internal';

/** A word, and its range in the normalized text. */
export interface Word {
  readonly written: string;
  readonly folded: string;
  readonly start: number;
  readonly end: number;
}

/** One way to split text into words. */
export interface Tokenizer {
  words(text: string): Word[];
  /** The text to which the ranges of the words refer. */
  normalize(text: string): string;
}

/** Longer words are truncated, in documents and in queries alike. */
const MAX_WORD_LENGTH = 128;
/** The segmenter's cost is quadratic in the length of its input on some runtimes. */
const SEGMENTER_WINDOW = 512;

export const NOT_ASCII: RegExp = /[^\0-\x7f]/;
const ASCII_WORD = /[a-z0-9]+/g;
/**
 * The writing systems in which a word need not be separated by a space from the next word, or from
 * its grammatical particles.
 */
const SCRIPTS = 'Han Hiragana Katakana Hangul Thai Lao Khmer Myanmar'.split(' ');
/** The Japanese long vowel mark belongs to no script. */
export const UNSPACED: RegExp = new RegExp(
  `[${SCRIPTS.map((script) => `\\p{sc=${script}}`).join('')}ー]`,
  'u',
);
const UNSPACED_LETTER = `(?=${UNSPACED.source})[\\p{L}\\p{N}]\\p{M}*`;
const SPACED_LETTER = `(?!${UNSPACED.source})[\\p{L}\\p{N}]\\p{M}*`;
const RUN = new RegExp(`((?:${UNSPACED_LETTER})+)|(?:${SPACED_LETTER})+`, 'gu');
const HANGUL = /^\p{sc=Hangul}+$/u;

/**
 * The Arabic tatweel, and the invisible characters that Unicode's NFKC_Casefold removes, such as soft
 * hyphens, joiners and direction marks. The zero-width space is left out: it separates words.
 */
export const INVISIBLE: RegExp = /\u0640|(?!\u200b)\p{Default_Ignorable_Code_Point}/u;
/** In Persian, a zero-width non-joiner separates the parts of a word, where others type a space. */
const PERSIAN_HALF_SPACE = /(?<=\p{scx=Arabic}\p{M}{0,8}\u200c)/u;
const IGNORABLE = new RegExp(`(?:${INVISIBLE.source})(?!${PERSIAN_HALF_SPACE.source})`, 'gu');
/** Non-ASCII symbols and fractions. Some decompose into letters or digits, which must not join a word. */
export const SYMBOL: RegExp = /(?![\0-\x7f])[\p{S}¼-¾⅐-⅟↉]/gu;
/** Accents, the vowel points of Semitic scripts, and the hamza. */
const MARKED = /([\p{sc=Latin}\p{sc=Greek}\p{sc=Arabic}\p{sc=Hebrew}\p{sc=Syriac}])\p{Mn}+/gu;
/**
 * Matches the marks that writers may omit, so that search ignores them: Cyrillic stress marks, the
 * dots of ё, and the Devanagari nukta. Other marks in these scripts make a different letter, and
 * are kept.
 */
const OPTIONAL_MARK = /(?<=[аеиоуыэюяіє]\p{Mn}?)[\u0300\u0301]|(?<=е)\u0308|\u093c/gu;
/** Variants and ligatures that Unicode does not decompose. */
const VARIANTS: Readonly<Record<string, string>> = {
  ς: 'σ',
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  þ: 'th',
  ð: 'd',
  ł: 'l',
  ø: 'o',
  đ: 'd',
  ħ: 'h',
  ŧ: 't',
  ı: 'i',
  '\u0671': '\u0627', // alef wasla: alef
  '\u0629': '\u0647', // teh marbuta: heh
  '\u0649': '\u064a', // alef maksura: yeh
  '\u06cc': '\u064a', // Farsi yeh: yeh
  '\u06a9': '\u0643', // keheh: kaf
  '\u05f0': '\u05d5\u05d5', // the three ligatures of Yiddish
  '\u05f1': '\u05d5\u05d9',
  '\u05f2': '\u05d9\u05d9',
};
const VARIANT = new RegExp(`[${Object.keys(VARIANTS).join('')}]`, 'g');
/** Both ranges start at a multiple of 16. */
const ARABIC_DIGIT = /[\u0660-\u0669\u06f0-\u06f9]/g;

let segmenter: Intl.Segmenter | undefined;

/** The words of `text` as a new index sees them: in lower case, and without optional marks. */
export function tokenize(text: string): string[] {
  argument('tokenize: the text', text, string);
  return NOT_ASCII.test(text) ? STANDARD.words(text).map(({ folded }) => folded) : asciiWords(text);
}

/** The folded words of ASCII text, without the cost of their ranges. */
export function asciiWords(text: string): string[] {
  const words: string[] = text.toLowerCase().match(ASCII_WORD) ?? [];
  for (let at = 0; at < words.length; at += 1) {
    if (words[at]!.length > MAX_WORD_LENGTH) words[at] = truncate(words[at]!);
  }
  return words;
}

export const STANDARD: Tokenizer = {
  normalize(text) {
    if (!NOT_ASCII.test(text)) return text.toLowerCase();
    // Unicode counts the apostrophe U+02BC as a letter.
    return lowerCase(text.replace(SYMBOL, ' $& ')).replaceAll('\u02bc', "'");
  },

  words(text) {
    const normalized = this.normalize(text);
    const pattern = NOT_ASCII.test(normalized) ? RUN : ASCII_WORD;
    const words: Word[] = [];
    pattern.lastIndex = 0;
    for (let run = pattern.exec(normalized); run; run = pattern.exec(normalized)) {
      const needsSegmenter = run[1] !== undefined && run[0].length > 1 && !HANGUL.test(run[0]);
      let start = run.index;
      for (const written of needsSegmenter ? segment(run[0]) : [run[0]]) {
        words.push({ written, folded: fold(written), start, end: start + written.length });
        start += written.length;
      }
    }
    return words;
  },
};

/**
 * Wraps the user's `tokenize` function: folds the words that it returns, and locates each in the
 * text, for highlighting. A word that does not occur in the text gets an empty range.
 */
export function customTokenizer(split: (text: string) => readonly string[]): Tokenizer {
  const normalize = (text: string): string => lowerCase(text).replace(/[\p{Cc}\p{Cs}]/gu, ' ');
  return {
    normalize,
    words(text) {
      const tokens = split(text);
      if (!Array.isArray(tokens) || !Array.from(tokens).every((each) => typeof each === 'string')) {
        throw new TypeError(`tokenize must return an array of strings, got ${show(tokens)}`);
      }
      const normalized = normalize(text);
      const words: Word[] = [];
      let from = 0;
      for (const token of tokens) {
        const written = normalize(token);
        const folded = fold(written);
        if (folded === '') continue;
        // Look for the word after the end of the previous one. If it is not there, look from the
        // previous word's start, because words may overlap, as n-grams do.
        const next = findNear(normalized, written, from);
        const found = next >= 0 ? next : findNear(normalized, written, words.at(-1)?.start ?? 0);
        const start = found < 0 ? from : found;
        const end = found < 0 ? from : found + written.length;
        words.push({ written, folded, start, end });
        from = end;
      }
      return words;
    },
  };
}

/**
 * Finds `word` within about 1,024 characters after `from`. Without that limit, a tokenizer that
 * returns many words that are not in the text would take quadratic time.
 */
function findNear(text: string, word: string, from: number): number {
  const found = text.slice(from, from + word.length + 1_024).indexOf(word);
  return found < 0 ? found : from + found;
}

function lowerCase(text: string): string {
  const lower = text.replace(IGNORABLE, '').normalize('NFKC').toLowerCase();
  // The lower case of İ has a second dot.
  return joinVowelAm(lower).replaceAll('i\u0307', 'i');
}

/** Compatibility decomposition splits the Thai and Lao vowel AM, which the segmenter needs whole. */
export function joinVowelAm(text: string): string {
  return text.replaceAll('\u0e4d\u0e32', '\u0e33').replaceAll('\u0ecd\u0eb2', '\u0eb3');
}

export function fold(word: string): string {
  if (!NOT_ASCII.test(word)) return truncate(word);
  const folded = word
    .normalize('NFD')
    .replace(MARKED, '$1')
    .replace(OPTIONAL_MARK, '')
    .replace(VARIANT, (letter) => VARIANTS[letter]!)
    .replace(ARABIC_DIGIT, (digit) => `${digit.charCodeAt(0) % 16}`);
  return truncate(folded.normalize('NFC'));
}

export function segment(run: string): string[] {
  segmenter ??= new Intl.Segmenter('en', { granularity: 'word' });
  const words: string[] = [];
  for (let rest = run; rest !== '';) {
    const window = truncate(rest, SEGMENTER_WINDOW);
    const found = Array.from(segmenter.segment(window), ({ segment }) => segment);
    // Long text is split into words one piece (`window`) at a time. The end of a piece may fall
    // inside a word, so its last word is put back and starts the next piece.
    const cut = window.length < rest.length && found.length > 1 ? found.pop()! : '';
    words.push(...found);
    rest = rest.slice(window.length - cut.length);
  }
  return words;
}

/** Never splits a surrogate pair. */
export function truncate(text: string, length: number = MAX_WORD_LENGTH): string {
  if (text.length <= length) return text;
  const last = text.charCodeAt(length - 1);
  return text.slice(0, last >= 0xd800 && last < 0xdc00 ? length - 1 : length);
}
