/**
 * The words of an index of format 1. An index does not store its documents, so it cannot be
 * converted, and must keep the rules with which it was written. It folds fewer marks, gives a
 * stemmer the folded word, and has no bigrams.
 */
import type { Phrase, Query, QueryNode, QuerySyntax } from './query-parser.ts';
import { joinVowelAm, SYMBOL, segment, type Tokenizer, truncate, type Word } from './tokenizer.ts';

const WORD = /[\p{L}\p{N}][\p{L}\p{N}\p{M}]*/gu;
const ACCENTED = /([\p{sc=Latin}\p{sc=Greek}])\p{Mn}+/gu;
const IGNORABLE = /\u00ad|\u200d|\u2060|\p{Variation_Selector}/gu;
const VARIANTS: Readonly<Record<string, string>> = {
  ς: 'σ',
  ß: 'ss',
  ł: 'l',
  ø: 'o',
  đ: 'd',
  ħ: 'h',
  ŧ: 't',
  ı: 'i',
  '\u02bc': "'",
};
const VARIANT = new RegExp(`[${Object.keys(VARIANTS).join('')}]`, 'g');
const SEGMENTED =
  /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}]/u;
/** The longest unfinished word of a script without spaces, in characters. */
const MAX_UNFINISHED_LENGTH = 12;

export const FORMAT_1_TOKENIZER: Tokenizer = {
  normalize(text) {
    const spaced = text.replace(IGNORABLE, '').replace(SYMBOL, ' $& ');
    const lower = spaced.normalize('NFKD').toLowerCase();
    const plain = lower.replace(ACCENTED, '$1').replace(VARIANT, (letter) => VARIANTS[letter]!);
    return joinVowelAm(plain.normalize('NFC'));
  },

  words(text) {
    const words: Word[] = [];
    for (const { 0: run, index } of this.normalize(text).matchAll(WORD)) {
      let start = index;
      for (const word of SEGMENTED.test(run) ? segment(run) : [run]) {
        words.push(wordAt(word, start));
        start += word.length;
      }
    }
    return words;
  },
};

function wordAt(written: string, start: number): Word {
  return { written, folded: truncate(written), start, end: start + written.length };
}

/** Another segmentation of a prefix: its first `kept` words, and then `words`. */
interface Ending {
  readonly kept: number;
  readonly words: readonly Word[];
}

/**
 * Extends a prefix query in a script without spaces, by trying each possible start of its last
 * word. The segmenter does not know unfinished words: it splits them, as in 澳|大利 for 澳大利亚, or joins
 * them to the word before. Later formats use bigrams, and do not need this.
 */
export function withOtherEndings(query: Query, syntax: QuerySyntax): Query {
  const { root, phrases } = query;
  if (root === undefined) return query;
  const all = [...phrases];
  const expanded =
    syntax === 'typeahead' ? expandTypeahead(phrases, all) : expandPrefixes(root, all);
  return { root: expanded, phrases: all };
}

function otherEndings(prefix: readonly Word[]): Ending[] {
  const words = prefix.map(({ folded }) => folded);
  const endings: Ending[] = [];
  // The Japanese long vowel mark belongs to no script.
  const spaced = words.findLastIndex((word) => !SEGMENTED.test(word) && word !== 'ー');
  let last = '';
  for (let kept = words.length - 1; kept > spaced; kept -= 1) {
    for (const head = [...words[kept]!]; head.length > 0 && last.length < MAX_UNFINISHED_LENGTH;) {
      last = head.pop() + last;
      if (last === words.at(-1)) continue;
      const before = head.join('');
      const ending = [...FORMAT_1_TOKENIZER.words(before), wordAt(last, before.length)];
      endings.push({ kept, words: ending });
    }
  }
  return endings;
}

/** Gives each prefix its alternatives, and appends them to `all`. */
function expandPrefixes(node: QueryNode, all: Phrase[]): QueryNode {
  const expand = (child: QueryNode): QueryNode => expandPrefixes(child, all);
  if (node.type === 'any') return { type: 'any', of: node.of.map(expand) };
  if (node.type === 'all')
    return { type: 'all', of: node.of.map(expand), not: node.not.map(expand) };
  if (node.match !== 'prefix') return node;
  const alternatives = otherEndings(node.words).map(({ kept, words }) => ({
    ...node,
    words: [...node.words.slice(0, kept), ...words],
  }));
  all.push(...alternatives);
  return { type: 'any', of: [node, ...alternatives] };
}

/** Likewise for a query in which each word is a phrase of its own. */
function expandTypeahead(phrases: readonly Phrase[], all: Phrase[]): QueryNode {
  const of: QueryNode[] = [{ type: 'all', of: phrases, not: [] }];
  for (const { kept, words } of otherEndings(phrases.flatMap((phrase) => phrase.words))) {
    const ending = { ...phrases.at(-1)!, words };
    all.push(ending);
    of.push({ type: 'all', of: [...phrases.slice(0, kept), ending], not: [] });
  }
  return { type: 'any', of };
}
