/**
 * Detects an index that is opened with other fields or another analyzer, whose queries would
 * silently miss documents.
 *
 * A stemmer is verified exactly: each stem term holds the word that produced it, and opening stems
 * those words again. A change that affects no indexed word is harmless. The documents are not
 * stored, so a tokenizer is instead identified by its source and by its words for a sample text.
 */
import { crc32, show } from '@ds/internal';
import { utf8 } from '../encoding.ts';
import { IndexError } from '../errors.ts';
import type { Analyzer, AnalyzerOptions } from './analyzer.ts';
import { afterPrefix, type Dictionary } from './dictionary.ts';
import { PhraseReader } from './phrase-reader.ts';
import { FIRST_WORD, PART_END, STEMMED, wordOf } from './terms.ts';

interface DefinedOptions extends AnalyzerOptions {
  readonly fields: Readonly<Record<string, number>>;
  readonly filters?: readonly string[] | undefined;
  readonly partitionBy?: string | undefined;
  readonly analyzerVersion?: string | undefined;
}

const STEM_PROBES = 'running generously studies organization chevaux hausern canciones'.split(' ');
const PRINTABLE_ASCII = Array.from({ length: 95 }, (_, at) => String.fromCharCode(32 + at));
const TOKENIZER_PROBE = [
  ...PRINTABLE_ASCII.map((character) => `ab${character}cd`),
  "The well-known O'Hare\tcamelCase C++ 3.14 a@b.example\nl’été Straße",
  'книги λόγος 東京タワーの夜景 中文分词 서울에서 ฉันทำงาน الكتاب הספר हिन्दी',
  // The probe includes common words and words of every length, to detect a changed stop list or
  // length limit. Those are often defined outside the tokenizer function's own source.
  'a an and are as at be but by for from i if in is it no not of on or that this to was with',
  'de del der die das du el en et ein la le les los que und un una y и в не на の は 的 了',
  ...Array.from({ length: 64 }, (_, at) => 'x'.repeat(at + 1)),
].join(' ');

/**
 * Returns the definition that is stored in the index's header, and compared when it is opened.
 * Options that are not used are left out, so that it still equals a header of format 1, which lacks
 * them.
 */
export function definitionOf(options: DefinedOptions, analyzer: Analyzer): object {
  const { fields, filters = [], partitionBy, stem, suffixes = false, analyzerVersion } = options;
  const probe = (word: string): string => analyzer.stemPrefix(word).slice(1).replace(PART_END, '');
  return {
    fields: Object.keys(fields).sort(),
    stems: stem ? STEM_PROBES.map(probe).join(' ') : null,
    suffixes,
    filters: filters.length > 0 ? [...new Set(filters)].sort() : undefined,
    partitionBy,
    tokenize: options.tokenize && tokenizerChecksum(options, analyzer),
    analyzerVersion: analyzer.format === 1 ? undefined : analyzerVersion,
  };
}

function tokenizerChecksum(
  { tokenize, analyzerVersion }: DefinedOptions,
  analyzer: Analyzer,
): number {
  const source = analyzerVersion === undefined ? String(tokenize).replace(/\s+/g, '') : '';
  const words = analyzer.tokenizer.words(TOKENIZER_PROBE).map(({ folded }) => folded);
  return crc32(utf8(JSON.stringify([source, words])));
}

/** Cost: reads every stem term, and calls the stemmer once per distinct word. */
export function checkStems(name: string, dictionary: Dictionary, analyzer: Analyzer): void {
  if (analyzer.format === 1) {
    checkFormat1Stems(name, dictionary, analyzer);
    return;
  }
  dictionary.visitTerms(STEMMED, afterPrefix(STEMMED), (term) => {
    const stored = term.slice(0, term.indexOf(PART_END) + 1);
    const word = wordOf(term.slice(stored.length));
    const current = analyzer.stemPrefix(word);
    if (current === stored) return;
    const [before, now] = [stored, current].map((prefix) => show(wordOf(prefix.slice(1, -1))));
    throw otherStemmer(name, `it mapped ${show(word)} to ${before}, and this one returns ${now}`);
  });
}

/**
 * Checks the stemmer of a format 1 index. That format does not record which word gave which stem,
 * so this only checks that the current stem of each indexed word is in the index.
 */
function checkFormat1Stems(name: string, dictionary: Dictionary, analyzer: Analyzer): void {
  const stems = new Set<string>();
  dictionary.visitTerms(STEMMED, afterPrefix(STEMMED), (term) => stems.add(term));
  const reader = new PhraseReader(dictionary, []);
  dictionary.visitTerms(FIRST_WORD, afterPrefix(''), (term) => {
    if (stems.has(analyzer.stemPrefix(wordOf(term)))) return;
    // A merge drops the stems of a deleted document before its words.
    if (reader.read([[[{ match: 'exact', term }]]], undefined).size === 0) return;
    throw otherStemmer(name, `it mapped ${show(wordOf(term))} to another stem`);
  });
}

function otherStemmer(name: string, difference: string): IndexError {
  const message = `index '${name}' was written with another stemmer: ${difference}; use another name, or call dropIndex and rebuild it`;
  return new IndexError('INDEX_MISMATCH', message);
}
