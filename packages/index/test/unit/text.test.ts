import { MemoryStore } from '@ds/storage/memory';
import { stemmer } from 'stemmer';
import { expect, it, vi } from 'vitest';
import { openTextIndex, searchShards, type TextIndexOptions, tokenize } from '../../src/text.ts';
import { codeOf } from '../failure.ts';

const DOCUMENTS = {
  apple: { title: 'Green apple', body: 'A crisp apple from the orchard' },
  pear: { title: 'Pear', body: ['green and sweet', 'running wild'] },
  ord: { title: "Chicago O'Hare", body: null },
  cafe: { title: 'Café Zürich', body: '東京都の天気は晴れです' },
  app: { title: 'Application', body: 'apple green' },
};

async function open(
  options: Partial<TextIndexOptions> = {},
  entries: [string, object][] = Object.entries(DOCUMENTS),
) {
  const fields = { title: 3, body: 1 };
  const index = await openTextIndex({
    store: new MemoryStore(),
    name: 't',
    fields,
    suffixes: true,
    ...options,
  });
  await index.write(entries.map(([id, value]) => ({ type: 'put', id, value })));
  return index;
}

it.each([
  ['green apple', 'app apple'],
  ['green AND apple', 'app apple'],
  ['"green apple"', 'apple'],
  ['"green app"*', 'apple'],
  ['"apple a"', ''],
  ['appl*', 'app apple'],
  ['*ard', 'apple'],
  ['peer~', 'pear'],
  ['aplpe~1', 'app apple'],
  ['aplicaton~1', ''],
  ['aplicaton~', 'app'],
  ['title:green', 'apple'],
  ['title:(pear OR chicago)', 'ord pear'],
  ['green -apple', 'pear'],
  ['green NOT (pear OR crisp)', 'app'],
  ['pear OR crisp apple', 'apple pear'],
  ["o'hare", 'ord'],
  ['CAFE zurich', 'cafe'],
  ['天気', 'cafe'],
  ['green - & sweet', 'pear'],
  ['  ', ''],
])('%s matches "%s"', async (query, ids) => {
  const { hits } = (await open()).search(query);
  expect(
    hits
      .map(({ id }) => id)
      .sort()
      .join(' '),
  ).toBe(ids);
});

it('words are folded, and scripts without spaces are segmented', () => {
  expect(tokenize('Straße İstanbul ﬁn ΟΔΌΣ co\u00adop ＡＢ1 й')).toEqual(
    'strasse istanbul fin οδοσ coop ab1 й'.split(' '),
  );
  expect(tokenize('हिन्दी भाषा')).toEqual(['हिन्दी', 'भाषा']);
  expect(tokenize('ฉันทำงาน')).toEqual(['ฉัน', 'ทำงาน']);
  expect(new Set(tokenize('天気予報図書館'.repeat(200)))).toEqual(
    new Set(tokenize('天気予報図書館')),
  );
  expect(tokenize(`a${'𐐨'.repeat(100)}`)[0]!.isWellFormed()).toBe(true);
});

it('weights order the hits, and an exact match outranks a fuzzy one', async () => {
  const index = await open();
  expect(index.search('green').hits[0]!.id).toBe('apple');
  expect(index.search('green', { weights: { title: 0.1 } }).hits.at(-1)!.id).toBe('apple');
  const near = await open({}, [
    ['a', { title: 'cart' }],
    ['b', { title: 'card' }],
  ]);
  expect(near.search('card~').hits.map(({ id }) => id)).toEqual(['b', 'a']);
});

it('a word in every document has a positive score, and ties are paged by id', async () => {
  const index = await open(
    {},
    ['c', 'a', 'd', 'b'].map((id) => [id, { title: 'same' }]),
  );
  const { hits, total } = index.search('same', { limit: 2, offset: 1 });
  expect([total, hits.map(({ id }) => id)]).toEqual([4, ['b', 'c']]);
  expect(hits[0]!.score).toBeGreaterThan(0);
});

it('words match by stem, and prefixes by their spelling', async () => {
  const index = await open({ stem: stemmer });
  const queries = ['runs', '"green apples"', 'runni*', 'applicati*', '*ning'];
  expect(queries.map((query) => index.search(query).total)).toEqual([1, 1, 1, 1, 1]);
  expect(await codeOf(() => open({ store: index.store, stem: (word) => word }))).toBe(
    'INDEX_MISMATCH',
  );
});

it('plain syntaxes treat operators as text', async () => {
  const index = await open();
  expect(index.search('"(green* -app', { syntax: 'typeahead' }).total).toBe(2);
  expect(index.search('pear NOT:chicago', { syntax: 'any' }).total).toBe(2);
  expect(index.search('sweet AND', { syntax: 'all' }).total).toBe(1);
});

it('shards merge into the ranking of one index', async () => {
  const entries = Object.entries(DOCUMENTS);
  const shards = await Promise.all(
    [entries.slice(0, 1), entries.slice(1), []].map((part) => open({}, part)),
  );
  const whole = await open();
  for (const query of ['green', 'app* OR pear', '"green apple" OR zurich', 'absent']) {
    expect(await searchShards(shards, query)).toEqual(whole.search(query));
  }
  const page = { offset: 1, limit: 1 };
  expect(await searchShards(shards, 'green', page)).toEqual(whole.search('green', page));
});

it.each([
  ['"open', 0],
  ['a (b', 2],
  ['a) b', 1],
  ['a OR', 4],
  ['AND a', 0],
  ['()', 1],
  ['-a', 0],
  ['*', 0],
  ['a *b*', 2],
  ['a~3', 0],
  ['x author:b', 2],
])('%s is rejected at offset %i', async (query, offset) => {
  const index = await open();
  expect(() => index.search(query)).toThrow(
    expect.objectContaining({ code: 'INDEX_INVALID_QUERY', offset }),
  );
});

it('pathological queries and documents are rejected, and nothing is lost', async () => {
  const index = await open({ maxDocumentLength: 100, suffixes: false });
  for (const query of ['a'.repeat(1e6), 'a '.repeat(65), `${'('.repeat(99)}a`, 'abc~ '.repeat(9)]) {
    expect(await codeOf(() => index.search(query))).toBe('INDEX_QUERY_LIMIT');
  }
  expect(await codeOf(() => index.search('a*', { maxPostings: 5 }))).toBe('INDEX_QUERY_LIMIT');
  expect(await codeOf(() => index.search('*le'))).toBe('INDEX_INVALID_QUERY');
  expect(await codeOf(() => index.put('pear', { body: 'x'.repeat(101) }))).toBe('INDEX_TOO_LARGE');
  expect(await codeOf(() => index.put('pear', { body: 7 }))).toBe('INDEX_INVALID_VALUE');
  expect(await codeOf(() => index.put('', {}))).toBe('INDEX_INVALID_VALUE');
  expect(index.search('pear').total).toBe(1);
});

it('size depends on the live documents, not on their history', async () => {
  const index = await open({}, []);
  for (let round = 0; round < 400; round += 1)
    await index.put(`d${round % 5}`, { body: `word${round} shared` });
  expect(index.status()).toMatchObject({ documents: 5, words: 10 });
  expect([...index.store.range()].length).toBeLessThan(25);
  await index.write([0, 1, 2, 3, 4].map((at) => ({ type: 'delete', id: `d${at}` })));
  expect([...index.store.range()]).toHaveLength(2);
});

it.each([
  ['Core™ №5 1½', 'core tm no 5 1 1 2'],
  ['Łódź Tromsø Đà Ħamrun Diyarbakır', 'lodz tromso da hamrun diyarbakir'],
  ['Oʼhare', 'o hare'],
])('%s has the words "%s"', (text, words) => {
  expect(tokenize(text).join(' ')).toBe(words);
});

it.each(['澳大利亚', 'インターネット', 'โรงพยาบาล', '東京の図書館'])(
  'every prefix of %s matches, however it is segmented',
  async (title) => {
    const index = await open({}, [['a', { title: `the ${title}` }]]);
    for (let end = 1; end <= title.length; end += 1) {
      const prefix = title.slice(0, end);
      const totals = ['the', 'other'].flatMap((first) => [
        index.search(`${first} ${prefix}`, { syntax: 'typeahead' }).total,
        index.search(`"${first} ${prefix}"*`).total,
      ]);
      expect(totals, prefix).toEqual([1, 1, 0, 0]);
    }
  },
);

it("queries come to need no ranges, and still see another handle's merges", async () => {
  const words = Array.from({ length: 800 }, (_, at) => `${at}`.padEnd(100, 'x'));
  const writer = await open({ suffixes: false }, [['a', { body: words }]]);
  const reader = await open({ suffixes: false, store: writer.store }, []);
  const sample = words.filter((_, at) => at % 20 === 0);
  const found = () => new Set(sample.map((word) => reader.search(word).hits[0]?.id));
  expect(found()).toEqual(new Set(['a']));
  const range = vi.spyOn(writer.store, 'range');
  expect(found()).toEqual(new Set(['a']));
  // Only the last word of a page reads on.
  expect(range.mock.calls.length).toBeLessThan(sample.length / 4);
  await writer.delete('a');
  expect(writer.status().merges).toBe(1);
  expect(found()).toEqual(new Set([undefined]));
  await writer.put('b', { body: words });
  expect(found()).toEqual(new Set(['b']));
});

it('a path names a nested field, also through arrays, in queries and in filters', async () => {
  const book = {
    author: { name: 'Ada', born: 1815 },
    notes: [{ text: 'red' }, {}, { text: ['fox', 'den'] }],
  };
  const options = { fields: { 'author.name': 2, 'notes.text': 1 }, filters: ['author.born'] };
  const index = await open(options, [
    ['book', book],
    ['flat', { 'author.name': 'Ben', notes: { text: 'about Ada, at example.com:8080' } }],
    ['empty', { author: null, notes: 'Ada' }],
  ]);
  const ids = (query: string, where = {}) =>
    index
      .search(query, { where })
      .hits.map(({ id }) => id)
      .sort();
  expect(ids('ada')).toEqual(['book', 'flat']);
  expect(ids('author.name:(ada OR ben)')).toEqual(['book', 'flat']);
  expect(ids('notes.text:ada')).toEqual(['flat']);
  expect(ids('example.com:8080')).toEqual(['flat']);
  expect(ids('"red fox"')).toEqual([]);
  expect(ids('ada', { 'author.born': { lt: 1900 } })).toEqual(['book']);
  expect(index.highlight('den', book)).toMatchObject([{ field: 'notes.text', item: 2 }]);
  await expect(index.put('bad', { author: { name: 7 } })).rejects.toThrow('author.name of');
  await expect(open({ fields: { 'a..b': 1 } })).rejects.toThrow('field names');
});
