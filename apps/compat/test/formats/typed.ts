/** The typed views of the engines: every type of key, and each encoding. */
import { join } from 'node:path';
import type { Encoding, Key, TypedStore } from '@ds/storage';
import { openBtree } from '@ds/storage-btree';
import { openHash } from '@ds/storage-hash';
import { openLsm } from '@ds/storage-lsm';
import { bytes, closing, defineFormat, EPOCH_MS, type Format, hex } from './format.ts';

const KEYS: readonly Key[] = [
  ...[null, false, true, -1.5, 0, 2 ** 53, -(2n ** 63n), 7n, new Date(EPOCH_MS)],
  ...['', 'größe', 'zero\0byte', Uint8Array.of(0, 255), ['user', 7], ['user', 7, 'cart']],
];
const VALUES = {
  json: (n: number) => ({ n, tags: ['温度', null] }),
  text: (n: number) => `größe ${n}`,
  bytes: (n: number) => bytes('\0\n'.repeat(n)),
};
const ENCODINGS = ['json', 'text', 'bytes'] as const;

type Store = Pick<TypedStore<unknown>, 'put' | 'delete' | 'range' | 'close'>;
type Open = (directory: string, options: { encoding: Encoding }) => Promise<Store>;

/** With the type of each part, which JSON would lose. */
function nameOf(key: Key): string {
  return [key]
    .flat()
    .map((part) => {
      if (part instanceof Uint8Array) return `bytes ${hex(part)}`;
      return part instanceof Date ? `date ${part.getTime()}` : `${typeof part} ${part}`;
    })
    .join(', ');
}

function typed(name: string, open: Open): Format {
  return defineFormat({
    name,
    async open(directory) {
      const stores = await Promise.all(
        ENCODINGS.map((encoding) => open(join(directory, encoding), { encoding })),
      );
      return { stores, close: closing(...stores) };
    },
    async fill({ stores }) {
      for (const [at, store] of stores.entries()) {
        const valueAt = VALUES[ENCODINGS[at]!];
        for (const [n, key] of [...KEYS, 'removed'].entries()) await store.put(key, valueAt(n));
        await store.delete('removed');
      }
    },
    read: ({ stores }) =>
      stores.map((store) => Array.from(store.range(), ({ key, value }) => [nameOf(key), value])),
    async update({ stores }, before) {
      // It sorts after all other keys.
      const key = Uint8Array.of(255);
      const added = ENCODINGS.map((encoding) => VALUES[encoding](3));
      for (const [at, store] of stores.entries()) await store.put(key, added[at]);
      return before.map((entries, at) => [...entries, [nameOf(key), added[at]]]);
    },
  });
}

/** The second order shares the structures of the first, and the third adds one. */
const ORDERS = [
  { at: new Date(EPOCH_MS), total: 2n ** 70n, items: [{ sku: 'größe' }, { sku: '' }] },
  { at: new Date(-1), total: -7n, items: [] },
  {
    tags: new Set(['温度', null]),
    stock: new Map([[1.5, Uint8Array.of(0, 255)]]),
    note: undefined,
  },
];

/** With the class of each value, which JSON would lose. */
function described(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return `${typeof value} ${value}`;
  if (value instanceof Date || value instanceof Uint8Array) return nameOf(value);
  const parts =
    Symbol.iterator in value ? [...(value as Iterable<unknown>)] : Object.entries(value);
  return [value.constructor.name, ...parts.map(described)];
}

function msgpack(name: string, open: Open): Format {
  return defineFormat({
    name,
    open: (directory) => open(directory, { encoding: 'msgpack' }),
    async fill(store) {
      for (const [n, order] of ORDERS.entries()) await store.put(['order', n], order);
    },
    read: (store) => Array.from(store.range(), ({ key, value }) => [nameOf(key), described(value)]),
    async update(store, before) {
      // It uses stored structures and adds one.
      const added = { replaces: ORDERS[0] };
      await store.put('return', added);
      return [...before, [nameOf('return'), described(added)]];
    },
  });
}

export const TYPED_FORMATS: readonly Format[] = [
  typed('typed-lsm', openLsm),
  typed('typed-btree', openBtree),
  typed('typed-hash', openHash),
  msgpack('typed-msgpack-lsm', openLsm),
  msgpack('typed-msgpack-btree', openBtree),
];
