/** Deals with lost entries on which intact ones depend: tree names and MessagePack's field names. */

import type { Entry } from '@ds/storage';
import {
  compareBytes,
  type LostRange,
  MAX_STRUCTURES,
  structureKeys,
  structuresNeededBy,
  withinBounds,
} from '@ds/storage/internal';
import { CATALOG, catalogKey, numberIn, prefixOf } from '../forest/catalog.ts';
import type { TreeCopy } from '../tree-copy.ts';

/**
 * Gives the name `salvaged-<id>` to each tree of a forest whose catalog entry is lost. Otherwise its
 * entries would be unreachable, and the next new tree would inherit them with the id.
 */
export async function nameOrphanedTrees(copy: TreeCopy): Promise<void> {
  const named = new Set<number | undefined>();
  for (const { key, value } of copy.scan()) {
    if (compareBytes(key, CATALOG.end) >= 0) break;
    named.add(numberIn(value));
  }

  const added: Entry[] = [];
  for (let id = treeAfter(0, copy); id !== undefined; id = treeAfter(id, copy)) {
    if (named.has(id)) continue;
    let name = `salvaged-${id}`;
    while (copy.has(catalogKey(name))) name += '+';
    added.push({ key: catalogKey(name), value: prefixOf(id).bytes });
  }
  await copy.load(added.sort((a, b) => compareBytes(a.key, b.key)));
}

/** The lowest id above `id` of a tree that has entries. */
function treeAfter(id: number, copy: TreeCopy): number | undefined {
  for (const { key } of copy.scan(prefixOf(id).end)) return numberIn(key);
  return undefined;
}

/** If both copies of a shared structure are lost, intact values of any key may be undecodable. */
export function lossOfStructures(
  copy: TreeCopy,
  lost: readonly LostRange[],
): LostRange | undefined {
  let kept = 0;
  while (kept < MAX_STRUCTURES && structureKeys(kept).some((key) => copy.has(key))) kept += 1;
  const isLost = (key: Uint8Array): boolean =>
    lost.some(({ gte, lte }) => withinBounds(key, { gte, lte }));
  if (!structureKeys(kept).every(isLost)) return undefined;

  for (const { value } of copy.scan()) {
    if (structuresNeededBy(value) <= kept) continue;
    const reason =
      'both copies of the field names of MessagePack values are lost, so reading such values throws';
    return { gte: undefined, lte: undefined, path: lost[0]!.path, reason };
  }
  return undefined;
}
