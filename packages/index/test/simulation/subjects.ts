/** One index of each kind, with random changes and queries that show all of its content. */
import { drawInteger, drawOne, type Random } from '@ds/sim';
import type { KeyValueStore } from '@ds/storage';
import { openBitmapIndex } from '../../src/bitmap.ts';
import { openGraphIndex } from '../../src/graph.ts';
import type { Index } from '../../src/index.ts';
import { openPlaceIndex } from '../../src/places.ts';
import { openSeriesIndex } from '../../src/series.ts';
import { openTextIndex } from '../../src/text.ts';

export interface Opened {
  readonly index: Index<unknown, unknown>;
  observe(): unknown;
}

export interface Subject {
  open(store: KeyValueStore): Promise<Opened>;
  /** The id of the entry with this number. */
  id(number: number): unknown;
  value(random: Random): unknown;
}

const WORDS = 'ant anteater bee beetle cat catfish dog dogfish eel émeu fox 猫'.split(' ');
const NAMES = ['a', 'b', 'c', 'd'];
const words = (random: Random, most: number): string =>
  Array.from({ length: drawInteger(random, 0, most) }, () => drawOne(random, WORDS)).join(' ');
const id = (number: number): string => `id${number}`;

export const SUBJECTS: Readonly<Record<string, Subject>> = {
  text: {
    id,
    value: (random) => ({ title: words(random, 3), body: words(random, 200) }),
    async open(store) {
      const fields = { title: 3, body: 1 };
      const index = await openTextIndex({ store, name: 'text', fields, suffixes: true });
      const queries = [
        WORDS.join(' OR '),
        '"ant bee cat"',
        'title:dog*',
        '*fish -title:fox',
        'bea~',
      ];
      const observe = () => queries.map((query) => index.search(query, { limit: 1_000 }));
      return { index, observe };
    },
  },
  'filtered text': {
    id,
    value: (random) => ({
      body: [words(random, 12), drawOne(random, ['東京タワー', '서울에서', 'الملفات', 'cœurs'])],
      tenant: drawOne(random, NAMES),
      sizes: [drawInteger(random, -2, 2), drawInteger(random, -2, 2)],
    }),
    async open(store) {
      const index = await openTextIndex({
        store,
        name: 'filtered',
        fields: { body: 1 },
        filters: ['tenant', 'sizes'],
        partitionBy: 'tenant',
        stem: (word) => word.replace(/(s|le|fish)$/, ''),
      });
      const filters = [{ tenant: 'a' }, { tenant: { in: ['b', 'c'] } }, { sizes: { gt: 0 } }];
      const queries = ['', 'cats OR 東京 OR 서울 OR ملفات OR coeur OR bea~ OR "ant dog"*'];
      const observe = () =>
        filters.flatMap((where) =>
          queries.map((query) => index.search(query, { where, facets: ['sizes'], limit: 99 })),
        );
      return { index, observe };
    },
  },
  places: {
    id,
    value: (random) => ({
      lat: drawInteger(random, -3, 3) * 30,
      lon: drawInteger(random, -2, 2) * 90,
    }),
    async open(store) {
      const index = await openPlaceIndex({ store, name: 'places' });
      return { index, observe: () => index.near({ lat: 1, lon: 2 }, { km: 30_000 }) };
    },
  },
  series: {
    id: (number) => ({ source: NAMES[number % 2], time: number * 7 - 50 }),
    value: (random) => drawInteger(random, -99, 99) / 4,
    async open(store) {
      const index = await openSeriesIndex({ store, name: 'series', partitionMs: 100 });
      const of = (source: string) => [
        source,
        index.samples(source),
        index.aggregate(source, { everyMs: 200 }),
      ];
      return { index, observe: () => index.sources().map(of) };
    },
  },
  graph: {
    id,
    value: (random) =>
      random() < 0.2
        ? { properties: { name: words(random, 2) } }
        : {
            from: drawOne(random, NAMES),
            to: drawOne(random, NAMES),
            weight: drawInteger(random, 0, 9),
          },
    async open(store) {
      const index = await openGraphIndex({ store, name: 'graph' });
      const of = (vertex: string) => [
        vertex,
        index.get(vertex),
        index.neighbors(vertex, { direction: 'both' }),
      ];
      return { index, observe: () => [...index.vertices(), ...NAMES].map(of) };
    },
  },
  bitmap: {
    id,
    value: (random) => ({
      name: drawOne(random, [...NAMES, null]),
      size: drawInteger(random, -2, 2),
    }),
    async open(store) {
      const index = await openBitmapIndex({ store, name: 'bitmap', columns: ['name', 'size'] });
      const of = (name: string | null) => [
        index.where({ name }).ids.sort(),
        index.countBy('size', { name }),
      ];
      return { index, observe: () => [index.count({}), [...NAMES, null].map(of)] };
    },
  },
};
