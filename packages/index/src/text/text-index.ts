/**
 * A log-structured inverted index. Each update writes its documents as one immutable segment and
 * marks replaced ones as deleted; merge.ts keeps the number of segments logarithmic.
 *
 * Cost: one key per document and one per 4 KB of postings. A query seeks once per word and segment,
 * and decodes all postings of its words.
 */
import {
  argument,
  arrayOf,
  checkOptions,
  equalBytes,
  flag,
  integer,
  number,
  recordOf,
  required,
  show,
  text as string,
  syncFunction,
  validator,
  word,
} from '@ds/internal';
import type { Transaction, WithTypedView } from '@ds/storage';
import { RecordReader, RecordWriter } from '../encoding.ts';
import { corrupt, IndexError, invalidQuery, invalidValue } from '../errors.ts';
import { IdTable } from '../id-table.ts';
import { Budget } from '../query-budget.ts';
import {
  checkId,
  checkRecord,
  INDEX_FIELDS,
  type Index,
  type IndexOptions,
  lastChanges,
  type Prepared,
  StoredIndex,
} from '../stored-index.ts';
import { Analyzer } from './analyzer.ts';
import {
  best,
  DEFAULT_LIMIT,
  evaluate,
  SEARCH_FIELDS,
  type SearchOptions,
  type SearchResult,
  score,
  type TextStatistics,
} from './bm25-ranking.ts';
import { checkStems, definitionOf } from './definition.ts';
import { Dictionary } from './dictionary.ts';
import { valueAt } from './field-paths.ts';
import { Keywords } from './filters-and-facets.ts';
import { withOtherEndings } from './format-1.ts';
import { highlight, type TextMatch } from './highlight.ts';
import { LiveDocuments } from './live-documents.ts';
import { decodeManifest, encodeManifest, type Manifest, readManifest, TEXT } from './manifest.ts';
import { Matches } from './matches.ts';
import { Merger } from './merge.ts';
import { directoriesOf, type PageDirectories } from './page-directory.ts';
import { MAX_FIELDS, PageWriter } from './pages.ts';
import { PhraseReader } from './phrase-reader.ts';
import { type Phrase, parseQuery, type Query, type QuerySyntax } from './query-parser.ts';
import { type AnalyzedDocument, writeSegment } from './segment-builder.ts';
import { PARTITIONS } from './terms.ts';

/** An object whose indexed fields are strings, arrays of strings, or absent. */
export type TextDocument = object;

/** The options of {@link openTextIndex}. */
export interface TextIndexOptions extends IndexOptions {
  /**
   * 1 to 16 field names with their weights, such as `{ title: 2, 'author.name': 1 }`. Weights may change
   * without a rebuild.
   */
  readonly fields: Readonly<Record<string, number>>;
  /**
   * Up to 64 fields for `where` and `facets`. Their values are matched whole: strings, numbers,
   * booleans, dates, or arrays of those.
   */
  readonly filters?: readonly string[] | undefined;
  /**
   * One of `filters`, such as a tenant. Postings are grouped by a hash of its value, so a search
   * within one value reads little else. The index is larger, and a search across all values slower.
   */
  readonly partitionBy?: string | undefined;
  /**
   * Replaces the splitting of documents and queries into words. The index still folds their case
   * and accents.
   */
  readonly tokenize?: ((text: string) => readonly string[]) | undefined;
  /**
   * Your name for the behavior of `tokenize` and `stem`, which you change whenever that changes.
   * Without it, opening compares the source of `tokenize` and stems every indexed word again.
   */
  readonly analyzerVersion?: string | undefined;
  /**
   * Lets a word match all words with the same stem, as with the npm package `stemmer`. It receives
   * a word in lower case, with its accents. Doubles the postings.
   */
  readonly stem?: ((word: string) => string) | undefined;
  /**
   * Also indexes reversed words, for `*suffix` queries. Doubles the postings.
   * @default false
   */
  readonly suffixes?: boolean | undefined;
  /**
   * The most characters in the indexed fields of one document. At most 16,000,000.
   * @default 1,000,000
   */
  readonly maxDocumentLength?: number | undefined;
}

/** The result of {@link TextIndex.status}. */
export interface TextIndexStatus {
  /** The number of documents. */
  readonly documents: number;
  /** The total number of words in their indexed fields. */
  readonly words: number;
  /** The number of segments, including the inputs of unfinished merges. */
  readonly segments: number;
  /** The number of unfinished merges. */
  readonly merges: number;
  /** The stored format. Format 1 finds fewer words in some scripts until the index is rebuilt. */
  readonly format?: number;
}

/** An inverted index with BM25 ranking. It stores words and their positions, and returns ids. */
export interface TextIndex extends Index<TextDocument> {
  /**
   * Returns the best matches of a query. docs/text.md gives the syntax.
   * @throws {IndexError} `INDEX_INVALID_QUERY` or `INDEX_QUERY_LIMIT`
   */
  search(query: string, options?: SearchOptions): SearchResult;
  /** The first round of a search over shards. */
  statistics(query: string, options?: SearchOptions): TextStatistics;
  /** Returns the size of the index and its unfinished merges. */
  status(): TextIndexStatus;
}

/** The index that {@link openTextIndex} returns. */
export interface HighlightingTextIndex extends TextIndex {
  /**
   * Finds the words and phrases of a query in a document, such as that of a hit. Excluded words are
   * left out. The matches are ordered by field name, item and offset, and do not overlap.
   * @throws {IndexError} `INDEX_INVALID_QUERY`, `INDEX_QUERY_LIMIT`, `INDEX_INVALID_VALUE` or `INDEX_TOO_LARGE`
   */
  highlight(
    query: string,
    document: TextDocument,
    options?: Pick<SearchOptions, 'syntax'>,
  ): TextMatch[];
}

/** A stored manifest, and what queries derive from it. */
interface Segments {
  readonly stored: Uint8Array | undefined;
  readonly manifest: Manifest;
  readonly directories: PageDirectories;
}

const FORMAT = 3;
/** Format 2 has all its postings outside the partitions too, and only those are used. */
const FIRST_PARTITIONED_FORMAT = 3;
const MAX_FILTERS = 64;
/**
 * How much merging of segments each update does: `MERGE_BASE_BYTES`, plus `MERGE_FACTOR` times the
 * bytes that the update adds or makes obsolete.
 */
const MERGE_BASE_BYTES = 16_000;
const MERGE_FACTOR = 16;
const BYTES_PER_WORD = 4;

const FIELD_NAME = /^(?=.{1,64}$)[A-Za-z_]\w*(\.[A-Za-z_]\w*)*$/;
const WEIGHTS = recordOf(number(0, 1e9));
const FIELDS = validator(
  `an object of 1 to ${MAX_FIELDS} field names (letters, digits and _, with dots for nested ones) with weights from 0 to 1e9`,
  (value) => {
    const names = WEIGHTS.accepts(value) ? Object.keys(value as object) : [];
    const areValid = names.every((name) => FIELD_NAME.test(name));
    return areValid && names.length > 0 && names.length <= MAX_FIELDS;
  },
);

const FILTERS = validator(
  `an array of at most ${MAX_FILTERS} field names (letters, digits and _, with dots for nested ones)`,
  (value) => {
    const names = value as readonly string[];
    if (!arrayOf(string).accepts(value)) return false;
    return names.length <= MAX_FILTERS && names.every((name) => FIELD_NAME.test(name));
  },
);

/**
 * Opens or creates a full-text index.
 *
 * @example
 * ```ts
 * const text = await openTextIndex({ store, name: 'recipes', fields: { title: 2, body: 1 } });
 * await text.put('pie', { title: 'Apple pie', body: 'Peel six green apples.' });
 * text.search('green app*').hits; // [{ id: 'pie', score }]
 * ```
 */
export async function openTextIndex(
  options: WithTypedView<TextIndexOptions>,
): Promise<HighlightingTextIndex> {
  const given = checkOptions('openTextIndex', options, {
    ...INDEX_FIELDS,
    fields: required(FIELDS),
    filters: FILTERS,
    partitionBy: string,
    tokenize: syncFunction,
    analyzerVersion: word(256),
    stem: syncFunction,
    suffixes: flag,
    maxDocumentLength: integer(1, 16_000_000),
  });
  const { filters = [], partitionBy } = given;
  if (partitionBy !== undefined && !filters.includes(partitionBy)) {
    throw new RangeError(
      `openTextIndex: partitionBy must be one of filters, got ${show(partitionBy)}`,
    );
  }
  return new InvertedIndex(given).openText();
}

class InvertedIndex
  extends StoredIndex<TextDocument, string, AnalyzedDocument>
  implements HighlightingTextIndex
{
  readonly #options: Omit<TextIndexOptions, 'store'>;
  readonly #fields: readonly string[];
  /** These depend on the stored format, and so are set by `openText`. */
  #analyzer!: Analyzer;
  #keywords!: Keywords;
  #isPartitioned = false;
  readonly #manifestKey = this.keys.of(TEXT.manifest);
  #lastRead: Segments | undefined;

  constructor(options: WithTypedView<TextIndexOptions>) {
    super(options);
    const { fields, filters = [] } = options;
    this.#options = { ...options, fields: { ...fields }, filters: [...new Set(filters)].sort() };
    this.#fields = Object.keys(fields).sort();
  }

  async openText(): Promise<this> {
    const { stem, analyzerVersion, filters = [], partitionBy } = this.#options;
    await this.openFormat('text', FORMAT, (format) => {
      this.#analyzer = new Analyzer(this.#options, format);
      this.#isPartitioned = partitionBy !== undefined && format >= FIRST_PARTITIONED_FORMAT;
      this.#keywords = new Keywords(filters, this.#isPartitioned ? partitionBy : undefined);
      return definitionOf(this.#options, this.#analyzer);
    });
    if (stem && analyzerVersion === undefined) {
      const { dictionary } = this.#snapshot(Number.POSITIVE_INFINITY);
      checkStems(this.name, dictionary, this.#analyzer);
    }
    return this;
  }

  search(query: string, options?: SearchOptions): SearchResult {
    const given = checkOptions('search', options, SEARCH_FIELDS);
    const { root, phrases, matches, own, dictionary, selected } = this.#read(query, given);
    const { limit = DEFAULT_LIMIT, offset = 0, statistics = own, facets } = given;
    if (statistics.frequencies.length !== phrases.length) {
      throw invalidQuery('the statistics belong to another query; pass the same query and syntax');
    }
    const scored = new Map<Phrase, Matches>();
    for (let ordinal = 0; ordinal < phrases.length; ordinal += 1) {
      score(matches[ordinal]!, statistics, ordinal);
      scored.set(phrases[ordinal]!, matches[ordinal]!);
    }
    const listed = query.trim() === '' ? selected : undefined;
    const result = root === undefined ? (listed ?? new Matches()) : evaluate(root, scored);
    const ids = new IdTable(this.store, this.keys, TEXT.ids);
    const hits = best(result, offset + limit, (document) => {
      dictionary.budget.spend(1);
      return ids.get(document);
    });
    const page = { hits: hits.slice(offset), total: result.size };
    if (facets === undefined) return page;
    const among = dictionary.among(result);
    const counts = facets.map((name) => [name, this.#keywords.count(among, name)]);
    return { ...page, facets: Object.fromEntries(counts) };
  }

  highlight(
    query: string,
    document: TextDocument,
    options?: Pick<SearchOptions, 'syntax'>,
  ): TextMatch[] {
    const { syntax } = checkOptions('highlight', options, { syntax: SEARCH_FIELDS.syntax });
    const { root } = this.#parse(query, syntax);
    const texts = this.#textsOf(checkRecord(document, 'the document'), 'the document');
    return root === undefined ? [] : highlight(this.#analyzer, root, this.#fields, texts);
  }

  statistics(query: string, options?: SearchOptions): TextStatistics {
    return this.#read(query, checkOptions('statistics', options, SEARCH_FIELDS)).own;
  }

  status(): TextIndexStatus {
    this.checkNotDropped();
    const { documents, words, segments } = readManifest(this.store, this.keys);
    const inputs = segments.flatMap(({ merge }) => merge?.inputs ?? []);
    const merges = segments.filter(({ merge }) => merge).length;
    const { format } = this.#analyzer;
    return { documents, words, segments: segments.length + inputs.length, merges, format };
  }

  #parse(query: string, syntax: QuerySyntax = 'query'): Query {
    argument('the query', query, string);
    const parsed = parseQuery(query, syntax, this.#fields, this.#analyzer.tokenizer);
    return this.#analyzer.format === 1 ? withOtherEndings(parsed, syntax) : parsed;
  }

  #snapshot(maxPostings: number): { manifest: Manifest; dictionary: Dictionary } {
    const { store, keys } = this;
    const { manifest, directories } = this.#readSegments();
    const budget = new Budget('maxPostings', maxPostings);
    const partitions = this.#isPartitioned ? PARTITIONS : undefined;
    const snapshot = { store, keys, manifest, directories, budget };
    return { manifest, dictionary: new Dictionary(snapshot, partitions) };
  }

  /** Any handle or transaction may have changed the manifest, so only its decoding is cached. */
  #readSegments(): Segments {
    const { store, keys } = this;
    const last = this.#lastRead;
    const stored = store.get(this.#manifestKey);
    if (stored && last?.stored && equalBytes(stored, last.stored)) return last;
    const manifest = decodeManifest(stored);
    const partitions = this.#isPartitioned ? PARTITIONS.length : 1;
    const former = last?.directories ?? new Map();
    const directories = directoriesOf(store, keys, manifest, former, partitions);
    this.#lastRead = { stored, manifest, directories };
    return this.#lastRead;
  }

  #read(query: string, options: SearchOptions) {
    this.checkNotDropped();
    const { syntax, facets, maxPostings = 5_000_000 } = options;
    const { root, phrases } = this.#parse(query, syntax);
    // The facets of a blank query are those of all documents.
    const where = options.where ?? (facets?.length && query.trim() === '' ? {} : undefined);
    const weights = this.#weights(options);
    const { manifest, dictionary: whole } = this.#snapshot(maxPostings);
    const selection = where && this.#keywords.select(whole, where);
    const dictionary = selection?.dictionary ?? whole;
    const reader = new PhraseReader(dictionary, weights);
    const matches = phrases.map((phrase) =>
      reader.read(this.#analyzer.sequencesOf(phrase), phrase.field),
    );
    const { documents, words } = selection ?? manifest;
    const own = { documents, words, frequencies: matches.map(({ size }) => size) };
    return { root, phrases, matches, own, dictionary, selected: selection?.selected };
  }

  #weights(options: SearchOptions): number[] {
    const unknown = Object.keys(options.weights ?? {}).find((name) => !this.#fields.includes(name));
    if (unknown !== undefined) {
      throw invalidQuery(
        `weights has the unknown field ${show(unknown)}; use ${this.#fields.join(', ')}`,
      );
    }
    const byName = { ...this.#options.fields, ...options.weights };
    return this.#fields.map((name) => byName[name]!);
  }

  protected prepareId(id: unknown): string {
    return checkId(id);
  }

  protected prepareValue(value: unknown, id: string): AnalyzedDocument {
    const what = `document '${id}'`;
    const record = checkRecord(value, what);
    const fields = this.#textsOf(record, what).map((items) => this.#analyzer.analyze(items));
    const length = fields.reduce((sum, field) => sum + field.length, 0);
    return { length, fields: this.#keywords.addTo(fields, record, what) };
  }

  /** By field number: the items of an array, or the one string. */
  #textsOf(record: Readonly<Record<string, unknown>>, what: string): string[][] {
    let characters = 0;
    const texts = this.#fields.map((name) => {
      const field = valueAt(record, name) ?? '';
      // `filter` drops the holes of a sparse array.
      const items = Array.isArray(field) ? field.filter(() => true) : [field];
      for (const item of items) {
        if (typeof item !== 'string') {
          throw invalidValue(
            `${name} of ${what} must be a string or an array of strings, got ${show(field)}`,
          );
        }
        characters += item.length;
      }
      characters += Math.max(0, items.length - 1);
      return items as string[];
    });
    const { maxDocumentLength = 1_000_000 } = this.#options;
    if (characters <= maxDocumentLength) return texts;
    const message = `${what} has ${characters} characters, and maxDocumentLength is ${maxDocumentLength}; split it or raise the option`;
    throw new IndexError('INDEX_TOO_LARGE', message);
  }

  apply(tx: Transaction, changes: readonly Prepared<string, AnalyzedDocument>[]): void {
    if (changes.length === 0) return;
    const { keys } = this;
    const manifest = readManifest(tx, keys);
    const live = new LiveDocuments(tx, keys);
    const ids = new IdTable(tx, keys, TEXT.ids);
    const writer = new RecordWriter();
    const firstDocument = manifest.nextDocument;
    const added: AnalyzedDocument[] = [];
    let obsoleteWords = 0;
    for (const [id, document] of lastChanges(changes)) {
      const key = keys.of(TEXT.document, id);
      const former = tx.get(key);
      if (former !== undefined) {
        const reader = new RecordReader(former);
        const [number, length] = [reader.integer(), reader.integer()];
        countDeletion(manifest, number, length);
        live.set(number, false);
        ids.set(number, undefined);
        obsoleteWords += length;
        if (document === undefined) tx.delete(key);
      }
      if (document === undefined) continue;
      const number = manifest.nextDocument++;
      writer.integer(number);
      writer.integer(document.length);
      tx.put(key, writer.take());
      live.set(number, true);
      ids.set(number, id);
      manifest.documents += 1;
      manifest.words += document.length;
      added.push(document);
    }
    const addedBytes = this.#addSegment(tx, manifest, added, firstDocument);
    const { stem, suffixes } = this.#options;
    const termsPerWord = 1 + (stem ? 1 : 0) + (suffixes ? 1 : 0);
    const changedBytes = addedBytes + obsoleteWords * BYTES_PER_WORD * termsPerWord;
    new Merger(tx, keys, manifest, live).run(MERGE_BASE_BYTES + MERGE_FACTOR * changedBytes);
    live.save(tx);
    ids.save(tx);
    tx.put(keys.of(TEXT.manifest), encodeManifest(manifest));
  }

  /** Returns the segment's size in bytes. */
  #addSegment(
    tx: Transaction,
    manifest: Manifest,
    added: readonly AnalyzedDocument[],
    firstDocument: number,
  ): number {
    if (added.length === 0) return 0;
    const id = manifest.nextSegment++;
    const pages = new PageWriter(tx, this.keys, id);
    writeSegment(pages, added, firstDocument);
    const [documents, bytes] = [added.length, pages.written];
    manifest.segments.push({ id, firstDocument, documents, deleted: 0, bytes, merge: undefined });
    return bytes;
  }
}

function countDeletion(manifest: Manifest, document: number, length: number): void {
  const segment = manifest.segments.findLast(({ firstDocument }) => firstDocument <= document);
  if (segment === undefined) throw corrupt(`document ${document} is in no segment`);
  segment.deleted += 1;
  manifest.documents -= 1;
  manifest.words -= length;
}
