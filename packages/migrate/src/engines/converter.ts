/** Converts stand-alone LSM trees, B+trees and B+tree forests by copying their live entries. */
import { isUtf8 } from 'node:buffer';
import type { Entry } from '@ds/storage';
import type { Converter, Scan, Unit } from '../converter.ts';
import { type StoreLayout, verifyStore, writeStore } from './current-store.ts';
import { findOldStore, type OldStore } from './old-store.ts';

const MAX_TREE_NAME_BYTES = 128;
/** How many entries of an LSM tree are read to find out whether it is compressed. */
const SAMPLED_ENTRIES = 10_000;

export const engineConverter: Converter = {
  detect: (scan) =>
    scan.directories.flatMap((directory) => {
      const store = findOldStore(scan.fileSystem, directory, scan.codecs);
      return store ? [unitOf(store, scan)] : [];
    }),
};

function unitOf(store: OldStore, { btreeKind }: Scan): Unit {
  const { path } = store.claim;
  let layout: StoreLayout | undefined;
  return {
    kind: store.engine === 'lsm' ? 'LSM tree' : 'B+tree',
    claims: [store.claim],
    async convert(conversion) {
      layout = chooseLayout(store, btreeKind);
      if (layout) await writeStore(conversion, conversion.staging(path), layout, store.entries());
    },
    async verify(conversion) {
      if (layout) await verifyStore(conversion, conversion.staging(path), layout, store.entries());
    },
  };
}

/**
 * Chooses the engine and settings of the converted store. Returns `undefined` for an empty B+tree
 * that could be either a single tree or a forest. No files are written for it, so that both
 * `openBtreeStore` and `openBtreeForest` can open the directory.
 */
function chooseLayout(store: OldStore, btreeKind: Scan['btreeKind']): StoreLayout | undefined {
  if (store.engine === 'lsm') {
    let count = 0;
    for (const _ of store.entries()) if (++count === SAMPLED_ENTRIES) break;
    return store.layout();
  }
  const kind = btreeKind ?? inferKind(store.entries());
  return kind && { ...store.layout(), engine: kind === 'forest' ? 'forest' : 'btree' };
}

/**
 * Format 1 does not record whether a file is a forest. In a forest, every key starts with a 16-bit
 * tree number, and tree 0 is a catalog that maps UTF-8 names to the numbers of the others.
 */
function inferKind(entries: Iterable<Entry>): Scan['btreeKind'] {
  const numberOf = (bytes: Uint8Array): number => bytes[0]! * 256 + bytes[1]!;
  const trees = new Set<number>();
  for (const { key, value } of entries) {
    if (key.length < 2) return 'plain';
    if (trees.has(numberOf(key))) continue;
    const name = key.subarray(2);
    const isCatalogKey =
      numberOf(key) === 0 && name.length > 0 && name.length <= MAX_TREE_NAME_BYTES && isUtf8(name);
    if (!isCatalogKey || value.length !== 2 || numberOf(value) === 0) return 'plain';
    trees.add(numberOf(value));
  }
  return trees.size > 0 ? 'forest' : undefined;
}
