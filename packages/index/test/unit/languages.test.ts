import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { stemmer } from 'stemmer';
import { expect, it, vi } from 'vitest';
import { encodeJson, Keys, SPACE } from '../../src/encoding.ts';
import { openTextIndex, type TextIndexOptions } from '../../src/text.ts';
import { codeOf } from '../failure.ts';

type Options = Partial<TextIndexOptions>;

const reopen = (options: Options) =>
  openTextIndex({ store: new MemoryStore(), name: 't', fields: { body: 1 }, ...options });

async function open(body: string | string[], options: Options = {}) {
  const index = await reopen(options);
  await index.put('a', { body });
  return index;
}

/** A store with the header that release 0.4.0 writes. */
async function format1(stems: string | null = null): Promise<MemoryStore> {
  const store = new MemoryStore();
  const definition = { fields: ['body'], stems, suffixes: false };
  const value = encodeJson({ format: 1, kind: 'text', definition });
  await store.write([{ type: 'put', key: new Keys('t').of(SPACE.header), value }]);
  return store;
}

it.each([
  ['東京タワーの夜景', '東京'],
  ['データベースシステムを起動', 'データベース'],
  ['ﾃﾞｰﾀﾍﾞｰｽ', 'ベース'],
  ['中华人民共和国', '国'],
  ['서울에서 만나요', '서울'],
  ['설정 파일을 열 수 없습니다', '"설정 파일"'],
  ['Debian에서', 'debian'],
  ['โรงพยาบาล', 'พยาบาล'],
  ['قرأت الكتاب', 'كتاب'],
  ['ובספרייה', 'ספרייה'],
  ['وبكتابهم', 'كتاب'],
  ['مدرستها', 'مدرسة'],
  ['اختر ملفًا', 'ملف'],
  ['للكتاب', 'الكتاب'],
  ['سيتم', 'يتم'],
  ['النص', 'نص'],
  ['השם', 'שם'],
  ['בספריהם', 'ספר'],
  ['מכתבך', 'מכתב'],
  ['שלומו', 'שלום'],
  ['משפחתו', 'משפחה'],
  ['データベース', 'デタベース~1 OR データベーズ~1'],
])('%s contains %s', async (body, query) => {
  expect((await open(body)).search(query).total).toBe(1);
});

it.each([
  ['cœur', 'coeur'],
  ['Encyclopædia', 'encyclopaedia'],
  ['ёлка', 'елка'],
  ['доро\u0301га', 'дорога'],
  ['كِتَابٌ', 'كتـــاب'],
  ['أحمد', 'احمد'],
  ['٢٠٢٤', '2024'],
  ['שָׁלוֹם', 'שלום'],
  ['ज़रूर', 'जरूर'],
  ['Auf\u200clage', 'Auflage'],
  ['क्\u200cषमा', 'क्षमा'],
  ['של\u200fום', 'שלום'],
  ['wo\ufeffrd\u2069s', 'words'],
  ['東\u202a京', '東京'],
  ['کتاب\u200cها', 'کتاب ها'],
  ['two\u200bwords', 'two words'],
])('%s and %s find each other', async (one, other) => {
  const totals = [(await open(one)).search(other).total, (await open(other)).search(one).total];
  expect(totals).toEqual([1, 1]);
});

it.each([
  ['мой', 'мои'],
  ['バス', 'パス'],
  ['東京、都', '京都'],
  ['ป่า', 'ป้า'],
  ['مكتبة', 'مكتب'],
  ['מים', 'ים'],
])('%s does not contain %s', async (body, query) => {
  expect((await open(body)).search(query).total).toBe(0);
});

it('every substring of unspaced text is found and highlighted, in every syntax', async () => {
  const unit = fc.constantFrom(...'東京都のタワー서울에𠮷', 'ก้', 'า');
  const parts = fc.tuple(
    fc.string({ unit }),
    fc.string({ unit, minLength: 1 }),
    fc.string({ unit }),
  );
  const property = fc.property(parts, async ([before, query, after]) => {
    const body = before + query + after;
    const index = await open(body);
    for (const syntax of ['query', 'all', 'typeahead'] as const) {
      expect(index.search(query, { syntax }).total, syntax).toBe(1);
    }
    const isCovered = ({ start, end }: { start: number; end: number }): boolean =>
      start <= before.length && end >= before.length + query.length;
    expect(index.highlight(query, { body }).some(isCovered)).toBe(true);
  });
  await fc.assert(property, { numRuns: 60 });
});

it('a phrase stays within one item of an array', async () => {
  const index = await open(['beta alpha', 'gamma 東', '京 delta']);
  const queries = ['"alpha gamma"', '"alpha gam"*', '東京', '"beta alpha"', '"京 delta"'];
  expect(queries.map((query) => index.search(query).total)).toEqual([0, 0, 0, 1, 1]);
});

it('a stemmer sees accents, and a word without them still matches', async () => {
  const stem = (word: string): string => word.replace(/(aciones|ación)$/, '');
  const index = await open('La Información', { stem });
  const queries = ['informaciones', 'INFORMACIO\u0301N', 'informacion', '"la informacion"'];
  expect(queries.map((query) => index.search(query).total)).toEqual([1, 1, 1, 1]);
  expect(index.search('información').hits).toEqual(index.search('informaciones').hits);
});

it('every kind of query matches by stem, and counts an occurrence once', async () => {
  const index = await open('she runs', { stem: stemmer, suffixes: true });
  const { hits } = index.search('runs');
  for (const query of ['running*', 'running~1', '*running', 'runs*', 'runs~', '"she running"*']) {
    expect(index.search(query).hits, query).toEqual(hits);
  }
  expect(index.search('she running', { syntax: 'typeahead' }).total).toBe(1);
});

it.each([1, 3])('format %i detects a stemmer that differs in one indexed word', async (format) => {
  const probes = 'running generously studies organization chevaux hausern canciones';
  const store = format === 1 ? await format1(probes) : new MemoryStore();
  const except = (exception: string) => (word: string) => (word === exception ? 'x' : word);
  const words = Array.from({ length: 900 }, (_, at) => `слово${at}`);
  await open(words, { store, stem: except('') });
  expect(await codeOf(() => reopen({ store, stem: except('слово777') }))).toBe('INDEX_MISMATCH');
  expect((await reopen({ store, stem: except('absent') })).status().format).toBe(format);
});

it('opening stems a word once, however many segments have it', async () => {
  const stem = vi.fn((word: string) => word);
  const index = await open('pear', { stem });
  await index.put('second', { body: 'pear' });
  stem.mockClear();
  await reopen({ store: index.store, stem });
  expect(stem.mock.calls.filter(([word]) => word === 'pear')).toHaveLength(1);
});

it('opening stems every word, also those whose hashes collide', async () => {
  const stemmed = new Set<string>();
  const stem = (word: string): string => {
    stemmed.add(word);
    return 'w';
  };
  const words = Array.from({ length: 5_000 }, (_, at) => `w${at}`);
  const { store } = await open(words, { stem });
  stemmed.clear();
  await reopen({ store, stem });
  expect(words.filter((word) => !stemmed.has(word))).toEqual([]);
});

it('a tokenizer is replaceable, and a changed one is detected', async () => {
  const tokenize = (text: string): string[] => text.split(/[ ,]/);
  const index = await open('C++, Café', { tokenize });
  expect(['c++', 'c', 'cafe'].map((query) => index.search(query).total)).toEqual([1, 0, 1]);
  expect(index.highlight('cafe', { body: 'C++, Café' })).toMatchObject([{ start: 5, end: 9 }]);
  const { store } = index;
  const other = (text: string): string[] => text.split(/[ ,¦]/);
  expect(await codeOf(() => reopen({ store, tokenize: other }))).toBe('INDEX_MISMATCH');
  await expect(reopen({ store })).rejects.toThrow(/as text {"tokenize":\d+}, .* as text {};/);
  await expect(reopen({ tokenize: (text) => text as never })).rejects.toThrow(/array of strings/);
});

it.each<[string, (word: string) => boolean]>([
  ['stop list', (word) => word !== 'of'],
  ['length limit', (word) => word.length <= 40],
])('a %s outside the source of a tokenizer is detected', async (_, isKept) => {
  const keeping = (test: typeof isKept) => (text: string) => text.split(' ').filter(test);
  const { store } = await open('king of the hill', { tokenize: keeping(isKept) });
  const tokenize = keeping(() => true);
  expect(await codeOf(() => reopen({ store, tokenize }))).toBe('INDEX_MISMATCH');
});

it('analyzerVersion stands for the source of the functions', async () => {
  const { store } = await open('a b', { tokenize: (a) => a.split(' '), analyzerVersion: '1' });
  const tokenize = (renamed: string): string[] => renamed.split(' ');
  expect((await reopen({ store, tokenize, analyzerVersion: '1' })).search('b').total).toBe(1);
  expect(await codeOf(() => reopen({ store, tokenize, analyzerVersion: '2' }))).toBe(
    'INDEX_MISMATCH',
  );
});

it('an index of format 1 keeps its words, and completes unfinished ones', async () => {
  const body = 'cœur ёлка 서울에서 澳大利亚';
  const index = await open(body, { store: await format1() });
  const queries = ['cœur', 'ёлка', '서울에서', '澳大利*', 'coeur', 'елка', '서울'];
  expect(queries.map((query) => index.search(query).total)).toEqual([1, 1, 1, 1, 0, 0, 0]);
  expect(index.search('澳大利', { syntax: 'typeahead' }).total).toBe(1);
  expect(index.highlight('ёлка', { body })).toMatchObject([{ start: 5, end: 9 }]);
});

it.each([
  ['run*', 'Running, he ran and RUNS', ['Running', 'RUNS']],
  ['"green apple" -pie', 'green pie, green  apple', ['green  apple']],
  ['cafe fin', 'İİ ½ Cafe\u0301 ™ ﬁn', ['Cafe\u0301', 'ﬁn']],
  ['aple~ OR *ear', '😀 apple pear', ['apple', 'pear']],
  ['ベース', 'ﾃﾞｰﾀﾍﾞｰｽを', ['ﾍﾞｰｽ']],
  ['서울', '그 서울에서'.normalize('NFD'), ['서울'.normalize('NFD')]],
])('%s is highlighted in %s', async (query, body, texts) => {
  const index = await reopen({ suffixes: true });
  expect(index.highlight(query, { body }).map(({ text }) => text)).toEqual(texts);
});

it('characters that compose with their neighbours do not shift a later highlight', async () => {
  const index = await reopen({});
  const unit = fc.constantFrom(...'ㅋㅠ가ㄳﾡￂท\u0e4dาe\u0301\u200d\u00adİΣ½ｶﾞ😀 ');
  const property = fc.property(fc.string({ unit, maxLength: 20 }), (before) => {
    const matches = index.highlight('word', { body: `${before} word ${before}` });
    expect(matches).toMatchObject([{ start: before.length + 1, text: 'word' }]);
  });
  await fc.assert(property, {
    numRuns: 300,
    examples: [['ㅋㅋㅠㅠ'], ['ท\u0e4dา'], ['e\u00adﾞ\u200d\u0301']],
  });
});

it('a highlight names its field and item', async () => {
  const index = await reopen({ fields: { title: 1, tags: 1 } });
  expect(index.highlight('tags:b', { title: 'b', tags: ['a', 'a b'] })).toEqual([
    { field: 'tags', item: 1, start: 2, end: 3, text: 'b' },
  ]);
});
