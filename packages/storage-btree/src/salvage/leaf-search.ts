/**
 * Finds a tree's leaves without its branches, so that one damaged root does not lose the whole store.
 *
 * Copy-on-write leaves many old leaves in the file, with valid checksums. Only the space map tells
 * them from the current ones, so the pages of a damaged chunk of it are not searched.
 *
 * Cost: one read of every used page, and memory for two keys of each leaf.
 */
import { compareBytes } from '@ds/storage';
import { getU32, ifReadable } from '@ds/storage/engine';
import { PAGE_HEADER_BYTES } from '../pages/page.ts';
import type { Pager } from '../pages/pager.ts';
import type { TreeReference } from '../pages/tree-reference.ts';
import type { Meta } from '../persistence/meta.ts';
import { SpaceMap } from '../persistence/space-map.ts';

export interface FoundLeaf {
  readonly tree: TreeReference;
  readonly firstKey: Uint8Array;
  readonly lastKey: Uint8Array;
}

/** Returns the intact leaves in key order. */
export function findLeaves(pager: Pager, meta: Meta): FoundLeaf[] {
  const space = new SpaceMap((meta.pageBytes - PAGE_HEADER_BYTES) * 8);
  for (const [index, { page, checksum }] of meta.chunks.entries()) {
    const bytes = page === 0 ? undefined : ifReadable(() => pager.read(page, checksum));
    if (bytes !== undefined) space.decodeChunk(index, bytes.subarray(PAGE_HEADER_BYTES));
  }
  space.loaded(meta.end);

  const leaves: FoundLeaf[] = [];
  for (let id = 1; id < meta.end; id += 1) {
    const leaf = space.isUsed(id) ? ifReadable(() => leafAt(pager, id)) : undefined;
    if (leaf !== undefined) leaves.push(leaf);
  }
  return leaves.sort((a, b) => compareBytes(a.firstKey, b.firstKey));
}

function leafAt(pager: Pager, id: number): FoundLeaf | undefined {
  // A page starts with its checksum and its id, unless it is part of an overflow value.
  const header = new Uint8Array(PAGE_HEADER_BYTES);
  pager.file.read(id, header);
  if (getU32(header, 4) !== id) return undefined;

  const page = pager.load(id, getU32(header, 0));
  const { checksum, level, count, hasOverflow } = page;
  if (level !== 0 || count === 0) return undefined;
  return {
    tree: { page: id, checksum, level, entries: count, hasOverflow },
    firstKey: page.key(0),
    lastKey: page.key(count - 1),
  };
}
