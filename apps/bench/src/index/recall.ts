/**
 * Recall against a substring scan, on the translations in the system's gettext catalogs. A query is
 * a word drawn from the text, and each message that contains its characters counts as relevant.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { openTextIndex } from '@ds/index/text';
import { drawOne, seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { inBatches } from './on-disk.ts';

const LOCALES = '/usr/share/locale';
const LANGUAGES = ['ja', 'ko', 'zh_CN', 'th', 'ar', 'he', 'hi', 'ru', 'de', 'fr'];
const MAX_MESSAGES = 5_000;
const QUERIES = 300;
const MO_MAGIC = 0x950412de;
const LETTER = /[\p{L}\p{N}\p{M}]/u;
/** Not the index's own tokenizer, whose mistakes the queries would then share. */
const segmenter = new Intl.Segmenter('en', { granularity: 'word' });

/** The translations of a little-endian `.mo` file in UTF-8, without the header entry. */
function translations(file: Buffer): string[] {
  if (file.readUInt32LE(0) !== MO_MAGIC) return [];
  const table = file.readUInt32LE(16);
  const [header = '', ...all] = Array.from({ length: file.readUInt32LE(8) }, (_, at) => {
    const start = file.readUInt32LE(table + 8 * at + 4);
    return file.toString('utf8', start, start + file.readUInt32LE(table + 8 * at));
  });
  return /charset=utf-8/i.test(header) ? all.flatMap((forms) => forms.split('\0')) : [];
}

function messagesOf(language: string): string[] {
  const folder = `${LOCALES}/${language}/LC_MESSAGES`;
  if (!existsSync(folder)) throw new Error(`${folder} is missing; install translated packages`);
  // The iso-codes catalogs are lists of names.
  const names = readdirSync(folder).filter((name) => /^(?!iso_).*\.mo$/.test(name));
  const all = [
    ...new Set(names.sort().flatMap((name) => translations(readFileSync(`${folder}/${name}`)))),
  ];
  const step = Math.ceil(all.length / MAX_MESSAGES);
  return all.filter((_, at) => at % step === 0).map((text) => text.normalize('NFC'));
}

function drawWords(messages: readonly string[], language: string): Set<string> {
  const random = seededRandom(1);
  const isLatin = ['de', 'fr'].includes(language);
  const pattern = isLatin ? /^[\p{L}\p{M}]{4,}$/u : /^(?:(?![a-z])\p{L}\p{M}*){2,}$/u;
  const words = new Set<string>();
  for (let tries = 0; words.size < QUERIES && tries < 100 * QUERIES; tries += 1) {
    const text = drawOne(random, messages).toLowerCase();
    const found = Array.from(segmenter.segment(text), ({ segment }) => segment);
    const candidates = found.filter((word) => pattern.test(word));
    if (candidates.length > 0) words.add(drawOne(random, candidates));
  }
  return words;
}

/** Why a message that contains `word` is not a hit, by its most word-like occurrence. */
function kindOfMiss(text: string, word: string): string {
  const parts = text.split(word);
  const places = parts.slice(1).map((after, at) => ({
    isStart: !LETTER.test(parts[at]!.slice(-1)),
    isEnd: !LETTER.test(after.slice(0, 1)),
    isMarked: /^\p{M}/u.test(after),
  }));
  if (places.some(({ isStart, isEnd }) => isStart && isEnd)) return 'whole word';
  if (places.every(({ isMarked }) => isMarked)) return 'last letter has another mark';
  if (places.some(({ isStart }) => isStart)) return 'start of a longer word';
  return places.some(({ isEnd }) => isEnd) ? 'end of a longer word' : 'middle of a longer word';
}

async function measure(language: string): Promise<object> {
  const messages = messagesOf(language);
  const index = await openTextIndex({ store: new MemoryStore(), name: 'r', fields: { body: 1 } });
  await inBatches(messages.entries(), (batch) =>
    index.write(batch.map(([id, body]) => ({ type: 'put', id: `${id}`, value: { body } }))),
  );
  const lower = messages.map((text) => text.toLowerCase());
  const search = (query: string): Set<number> =>
    new Set(index.search(query, { limit: messages.length }).hits.map(({ id }) => Number(id)));
  const count = { relevant: 0, found: 0, foundByPrefix: 0, hits: 0 };
  const misses: Record<string, { count: number; example: string }> = {};
  const words = drawWords(messages, language);
  for (const word of words) {
    const [hits, prefixHits] = [search(word), search(`${word}*`)];
    count.hits += hits.size;
    for (const [id, text] of lower.entries()) {
      if (!text.includes(word)) continue;
      count.relevant += 1;
      if (prefixHits.has(id)) count.foundByPrefix += 1;
      if (hits.has(id)) {
        count.found += 1;
        continue;
      }
      const at = text.indexOf(word);
      const example = `${word} in ${text.slice(Math.max(0, at - 6), at + word.length + 6)}`;
      (misses[kindOfMiss(text, word)] ??= { count: 0, example }).count += 1;
    }
  }
  return {
    language,
    messages: messages.length,
    queries: words.size,
    relevant: count.relevant,
    recall: count.found / count.relevant,
    prefixRecall: count.foundByPrefix / count.relevant,
    precision: count.found / count.hits,
    misses,
  };
}

const languages: object[] = [];
for (const language of LANGUAGES) languages.push(await measure(language));
console.log(JSON.stringify({ languages }));
