/**
 * Integrity check of the whole file: each page matches its parent's reference, keys ascend within
 * their bounds, counts add up, no page is referenced twice, and the space map marks exactly the
 * reachable pages.
 *
 * Cost: reads every page once, bypassing the cache, and keeps all page ids in memory. It yields to
 * the event loop, and checks one fixed tree version.
 */

import type { Yielder } from '@ds/storage/internal';
import type { Pager } from '../pages/pager.ts';
import type { TreeReference } from '../pages/tree-reference.ts';
import { type TreeReport, Walk } from '../pages/walk.ts';
import type { Checkpoints } from '../persistence/checkpoint.ts';
import type { SpaceMap } from '../persistence/space-map.ts';

/** The caller must keep the pages of `tree` from being reused until this settles. */
export async function verifyTree(
  tree: TreeReference,
  pager: Pager,
  space: SpaceMap,
  checkpoints: Checkpoints,
  yielder: Yielder,
): Promise<TreeReport> {
  const walk = new Walk(pager);
  const used = Array.from({ length: space.end }, (_, id) => space.isUsed(id));

  for (const page of checkpoints.spacePages()) {
    walk.use(page.page);
    pager.read(page.page, page.checksum);
  }
  if (tree.page !== 0) {
    for (const pages of walk.visit(tree, undefined, undefined)) await yielder.due(pages);
  }

  for (let id = 1; id < used.length; id += 1) {
    if (used[id] === walk.seen.has(id)) continue;
    const what = walk.seen.has(id) ? 'in use but marked as free' : 'marked as used but unreachable';
    throw pager.corruption(id, `page ${id} is ${what}`);
  }
  return walk.report();
}
