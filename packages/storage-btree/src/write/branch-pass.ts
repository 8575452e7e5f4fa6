/** Propagates the page replacements of one level into the branches above it. */
import { compareBytes } from '@ds/storage/internal';
import type { PageWriter } from '../pages/page-writer.ts';
import type { TreeReference } from '../pages/tree-reference.ts';
import { LevelPass, type Replacement } from './level-pass.ts';

export class BranchPass extends LevelPass {
  readonly #replacements: readonly Replacement[];
  #index = 0;
  /** Old children of the previous replacement that must still be removed from the next page. */
  #left = 0;

  constructor(
    writer: PageWriter,
    tree: TreeReference,
    level: number,
    replacements: readonly Replacement[],
  ) {
    super(writer, tree, level);
    this.#replacements = replacements;
  }

  protected override hasWork(): boolean {
    return this.#index < this.#replacements.length;
  }

  protected override hasWorkBefore(upper: Uint8Array | undefined): boolean {
    if (upper === undefined) return this.hasWork();
    return this.hasWork() && compareBytes(this.#replacements[this.#index]!.lower, upper) < 0;
  }

  protected override seekWork(): void {
    this.cursor.seek(this.#replacements[this.#index]!.lower);
  }

  protected override takePage(upper: Uint8Array | undefined): boolean {
    const page = this.takeOld();
    const { rebalancer } = this;
    let at = this.#skipReplaced(0, page.count);
    for (; this.#left === 0 && this.hasWork(); this.#index += 1) {
      const { lower, replaced, children } = this.#replacements[this.#index]!;
      if (upper !== undefined && compareBytes(lower, upper) >= 0) break;
      const index = page.childFor(lower, 0, lower.length);
      rebalancer.addRun(page, at, index);
      for (const child of children) rebalancer.addChild(child);
      this.#left = replaced;
      at = this.#skipReplaced(index, page.count);
    }
    rebalancer.addRun(page, at, page.count);
    return this.#left > 0;
  }

  /**
   * Skips the replaced children that this page has from `from` on, and returns the index after
   * them.
   */
  #skipReplaced(from: number, count: number): number {
    const taken = Math.min(this.#left, count - from);
    this.#left -= taken;
    return from + taken;
  }
}
