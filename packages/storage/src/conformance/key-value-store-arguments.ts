/** Conformance tests for rejecting unknown arguments: rule 11 of `KeyValueStore`. */

import type { RuleTest } from '@ds/internal';
import type { Batch, Bounds, WriteOptions } from '../key-value-store.ts';
import { type KeyValueStoreContext, put, texts } from './key-value-store-writes.ts';
import { ascii, rejectedCode, thrownCode } from './observe.ts';

const B = ascii('b');
const D = ascii('d');

export const argumentTests: readonly RuleTest<KeyValueStoreContext>[] = [
  {
    title: 'rule 11: a deleteRange with missing or unknown bounds deletes nothing',
    async run({ store, expect }) {
      const before = ['a=1', 'b=1', 'c=1', 'd=1'];
      await store.write(['a', 'b', 'c', 'd'].map((key) => put(key, '1')));
      for (const range of [
        {},
        { gte: undefined, lt: undefined },
        { start: B, end: D },
        { gte: B, end: D },
        { gte: B, limit: 1 },
        { gt: B, gte: B },
        { prefix: new Uint8Array(0) },
        { prefix: 'b' },
        { all: false },
        { all: 1 },
        { all: true, gte: B },
      ]) {
        const batch = [{ type: 'deleteRange', ...range }] as Batch;
        expect(await rejectedCode(() => store.write(batch))).toBe('STORAGE_INVALID_RANGE');
        expect(texts(store.range())).toEqual(before);
      }
    },
  },
  {
    title: 'rule 11: range rejects unknown bounds',
    async run({ store, expect }) {
      await store.write([put('a', '1'), put('b', '1')]);
      const snapshot = store.snapshot();
      for (const bounds of [
        { start: B },
        { gte: B, end: D },
        { gte: B, limits: 1 },
        { reverse: 'yes' },
        { views: 1 },
        B,
        [],
        new Map([['gte', B]]),
        'b',
        null,
      ] as unknown as Bounds[]) {
        expect(thrownCode(() => [...store.range(bounds)])).toBe('STORAGE_INVALID_RANGE');
        expect(thrownCode(() => [...snapshot.range(bounds)])).toBe('STORAGE_INVALID_RANGE');
      }
      snapshot.release();
    },
  },
  {
    title: 'rule 11: write rejects unknown fields and options, and changes nothing',
    async run({ store, expect }) {
      await store.write([put('a', '1')]);
      const change = put('a', '2');
      const refused: [unknown, unknown?][] = [
        [change],
        [[change, undefined]],
        [[change, null]],
        [[change, { key: B }]],
        [[change, { type: 'del', key: B }]],
        [[{ ...change, ttl: 60 }]],
        [[change, { type: 'delete', key: B, value: B }]],
        [[change], { sync: true }],
        [[change], { durable: 'yes' }],
        [[change], [{ durable: true }]],
        [[change], true],
        [[change], null],
      ];
      for (const [batch, options] of refused) {
        const write = () => store.write(batch as Batch, options as WriteOptions);
        expect(await rejectedCode(write)).toBe('STORAGE_INVALID_ARGUMENT');
        expect(texts(store.range())).toEqual(['a=1']);
      }
      await store.write([change], { durable: undefined } as unknown as WriteOptions);
      expect(texts(store.range())).toEqual(['a=2']);
    },
  },
];
