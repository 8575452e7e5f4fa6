/**
 * Applies sorted changes to a tree by copy-on-write, and returns the new root.
 *
 * The affected leaves are replaced, then their ancestors up to a new root. The old root stays valid
 * until its pages are reused. Splits, merges, range deletions and bulk loads all use this path, so
 * each is atomic.
 *
 * Cost: n changes to a tree of L leaves rewrite about min(n, L) leaves and their ancestors, so
 * larger batches cost less per change. Source: Rodeh, "B-trees, Shadowing, and Clones" (2008);
 * O'Neil et al. (1996) for batches in key order.
 */

import { loadNode, release } from '../pages/node-cursor.ts';
import type { PageWriter } from '../pages/page-writer.ts';
import { EMPTY_TREE, type TreeReference } from '../pages/tree-reference.ts';
import { BranchPass } from './branch-pass.ts';
import type { Changes } from './changes.ts';
import { LeafPass } from './leaf-pass.ts';
import type { Replacement } from './level-pass.ts';
import { type NewChild, PageRebalancer } from './rebalance.ts';

/**
 * Applies changes until about `maxPages` leaves have been touched or none remain. The result is a
 * valid tree with all changes before `changes.nextKey()`.
 */
export function applyChanges(
  tree: TreeReference,
  changes: Changes,
  writer: PageWriter,
  maxPages: number = Number.POSITIVE_INFINITY,
): TreeReference {
  let replacements: readonly Replacement[] = new LeafPass(writer, tree, changes).run(maxPages);
  writer.flush();
  for (let level = 1; level <= tree.level && replacements.length > 0; level += 1) {
    const pass = new BranchPass(writer, tree, level, replacements);
    replacements = pass.run(Number.POSITIVE_INFINITY);
    writer.flush();
  }
  if (replacements.length === 0) return tree;
  return topOf(
    replacements.flatMap(({ children }) => children),
    writer,
  );
}

/** Builds branch levels above `children` until a single root remains. */
function topOf(children: NewChild[], writer: PageWriter): TreeReference {
  let level = children;
  while (level.length > 1) {
    const rebalancer = new PageRebalancer(writer, level[0]!.tree.level + 1);
    rebalancer.begin(level[0]!.key);
    for (const child of level) {
      rebalancer.addChild(child);
      rebalancer.spill(true);
    }
    level = rebalancer.finish(true);
    writer.flush();
  }
  let top = level[0]?.tree ?? EMPTY_TREE;
  // Collapse roots that have only one child.
  while (top.level > 0) {
    const page = loadNode(writer.pager, top.page, top.checksum, top.level);
    const onlyChild = page.count > 1 ? undefined : page.child(0);
    release(page);
    if (onlyChild === undefined) break;
    writer.space.free(top.page);
    top = onlyChild;
  }
  return top;
}
