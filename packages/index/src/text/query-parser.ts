/**
 * Parses a text query.
 *
 *     query   = all { "OR" all }
 *     all     = item { ["AND"] item }
 *     item    = ["NOT" | "-"] [field ":"] ( "(" query ")" | '"' words '"' ["*"] | word )
 *     word    = text | text "*" | "*" text | text "~" ["1" | "2"]
 *
 * Text is split into words as documents are, so `O'Hare` is a phrase of two.
 */
import { IndexError, invalidQuery } from '../errors.ts';
import { STANDARD, type Tokenizer, type Word } from './tokenizer.ts';

const MAX_QUERY_LENGTH = 1_024;
const MAX_WORDS = 64;
const MAX_FUZZY_WORDS = 8;
const MAX_DEPTH = 16;
/** Most queries have no operator, and need no parser. */
const PLAIN_WORDS = /^[a-z0-9 ]*$/;

/** Consecutive words, which BM25 scores as one term. `match` applies to the last word. */
export interface Phrase {
  readonly type: 'phrase';
  readonly words: readonly Word[];
  readonly match: 'exact' | 'prefix' | 'suffix' | 'fuzzy';
  readonly maxEdits: number;
  readonly field: number | undefined;
}

export type QueryNode =
  | Phrase
  | { readonly type: 'any'; readonly of: readonly QueryNode[] }
  | { readonly type: 'all'; readonly of: readonly QueryNode[]; readonly not: readonly QueryNode[] };

export interface Query {
  /** Undefined if the query has no words, and so no matches. */
  readonly root: QueryNode | undefined;
  readonly phrases: readonly Phrase[];
}

export type QuerySyntax = 'query' | 'all' | 'any' | 'typeahead';

export function parseQuery(
  text: string,
  syntax: QuerySyntax,
  fields: readonly string[],
  tokenizer: Tokenizer,
): Query {
  if (text.length > MAX_QUERY_LENGTH) throw tooMany('characters', MAX_QUERY_LENGTH);
  const query =
    syntax === 'query' && !(tokenizer === STANDARD && PLAIN_WORDS.test(text))
      ? new Parser(text, fields, tokenizer).parse()
      : parsePlain(tokenizer.words(text), syntax);
  const { phrases } = query;
  if (phrases.reduce((sum, { words }) => sum + words.length, 0) > MAX_WORDS)
    throw tooMany('words', MAX_WORDS);
  if (phrases.filter(({ match }) => match === 'fuzzy').length > MAX_FUZZY_WORDS) {
    throw tooMany('fuzzy words', MAX_FUZZY_WORDS);
  }
  return query;
}

function tooMany(what: string, limit: number): IndexError {
  return new IndexError(
    'INDEX_QUERY_LIMIT',
    `the query has more than ${limit} ${what}; shorten it`,
  );
}

function parsePlain(words: readonly Word[], syntax: QuerySyntax): Query {
  const phrases = words.map((word, at): Phrase => {
    const match = syntax === 'typeahead' && at === words.length - 1 ? 'prefix' : 'exact';
    return { type: 'phrase', words: [word], match, maxEdits: 0, field: undefined };
  });
  if (phrases.length === 0) return { root: undefined, phrases };
  const root: QueryNode =
    syntax === 'any' ? { type: 'any', of: phrases } : { type: 'all', of: phrases, not: [] };
  return { root, phrases };
}

/** `\s` matches U+FEFF, which within a word is invisible instead of a space. */
const WORD = /(?!(?:AND|OR|NOT)(?:[\s("]|$))[^\s()"]+(?:\ufeff[^\s()"]+)*/y;

class Parser {
  readonly #text: string;
  readonly #fields: readonly string[];
  readonly #tokenizer: Tokenizer;
  readonly #phrases: Phrase[] = [];
  #at = 0;

  constructor(text: string, fields: readonly string[], tokenizer: Tokenizer) {
    this.#tokenizer = tokenizer;
    this.#text = text;
    this.#fields = fields;
  }

  parse(): Query {
    if (this.#text.trim() === '') return { root: undefined, phrases: [] };
    const root = this.#any(undefined, 0);
    if (this.#at < this.#text.length) throw this.#error('an unmatched ")"', 'remove it');
    return { root, phrases: this.#phrases };
  }

  #any(field: number | undefined, depth: number): QueryNode | undefined {
    if (depth > MAX_DEPTH) throw tooMany('levels of parentheses', MAX_DEPTH);
    const of: QueryNode[] = [];
    do {
      const node = this.#all(field, depth);
      if (node) of.push(node);
    } while (this.#take(/OR(?=[\s("]|$)/y));
    return of.length > 1 ? { type: 'any', of } : of[0];
  }

  #all(field: number | undefined, depth: number): QueryNode | undefined {
    const start = this.#at;
    const of: QueryNode[] = [];
    const not: QueryNode[] = [];
    do {
      const isNegated = this.#take(/\s*(NOT(?=[\s("]|$)\s*|-(?=[^\s)-]))/y) !== undefined;
      const node = this.#item(field, depth);
      if (node) (isNegated ? not : of).push(node);
      this.#take(/\s*/y);
    } while (this.#take(/AND(?=[\s("]|$)/y) || !this.#take(/(?=\)|$|OR([\s("]|$))/y));
    if (of.length === 0 && not.length > 0) {
      throw this.#error('only excluded words', 'add a word that must match', start);
    }
    return of.length + not.length > 1 ? { type: 'all', of, not } : of[0];
  }

  /** Returns undefined for text without words, such as a lone `&`. */
  #item(outer: number | undefined, depth: number): QueryNode | undefined {
    this.#take(/\s*/y);
    const field = this.#field() ?? outer;
    const start = this.#at;
    if (this.#take(/\(/y)) {
      const node = this.#any(field, depth + 1);
      if (!this.#take(/\)/y)) throw this.#error('an unclosed "("', 'add a ")"', start);
      return node;
    }
    if (this.#take(/"/y)) {
      const [, quoted = '', star] = this.#take(/([^"]*)"(\*?)/y) ?? [];
      if (star === undefined) throw this.#error('an unclosed quote', 'close it', start);
      return this.#phrase(this.#tokenizer.words(quoted), star ? 'prefix' : 'exact', field);
    }
    const [word] = this.#take(WORD) ?? [];
    if (word === undefined) throw this.#error('a missing word', 'add one, or quote the operator');
    return this.#word(word, field, start);
  }

  #field(): number | undefined {
    const start = this.#at;
    const [, name] = this.#take(/([A-Za-z_][\w.]*):(?=[^\s)])/y) ?? [];
    if (name === undefined) return undefined;
    if (this.#fields.includes(name)) return this.#fields.indexOf(name);
    if (name.includes('.')) {
      // Text such as `example.com:8080` names no field.
      this.#at = start;
      return undefined;
    }
    const remedy = `use one of ${this.#fields.join(', ')}, or quote the text`;
    throw this.#error(`the unknown field '${name}'`, remedy, start);
  }

  #word(word: string, field: number | undefined, start: number): Phrase | undefined {
    const [, before, text = '', after] = /^(\*)?([^*~]*)(\*|~[12]?)?$/.exec(word) ?? [];
    const words = this.#tokenizer.words(text);
    if (word === text) return this.#phrase(words, 'exact', field);
    const isPrefix = !before && after === '*' && words.length > 0;
    if (isPrefix) return this.#phrase(words, 'prefix', field);
    if (words.length === 1 && !(before && after)) {
      if (before) return this.#phrase(words, 'suffix', field);
      const byLength = [...words[0]!.folded].length > 5 ? 2 : 1;
      return this.#phrase(words, 'fuzzy', field, Number(after!.slice(1)) || byLength);
    }
    throw this.#error(
      'a misplaced "*" or "~"',
      'write word*, *word, word~, word~1 or word~2',
      start,
    );
  }

  #phrase(
    words: readonly Word[],
    match: Phrase['match'],
    field: number | undefined,
    maxEdits = 0,
  ): Phrase | undefined {
    if (words.length === 0) return undefined;
    const phrase: Phrase = { type: 'phrase', words, match, maxEdits, field };
    this.#phrases.push(phrase);
    return phrase;
  }

  #take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text) ?? undefined;
    if (match) this.#at = pattern.lastIndex;
    return match;
  }

  #error(problem: string, remedy: string, offset = this.#at): IndexError {
    return invalidQuery(`the query has ${problem} at offset ${offset}; ${remedy}`, offset);
  }
}
