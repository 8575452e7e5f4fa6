/**
 * Corrects the tree's counts for a view's memtables, so that count and rank queries work without
 * applying them. Snapshots, transactions and read-only stores need this.
 *
 * A mark is a key at which the memtables change something. Between two marks, the view has either
 * exactly the tree's entries or, inside a deleted range, none. Each mark stores its rank in the
 * view, so any rank is that of the preceding mark plus a difference of two tree ranks.
 *
 * Cost: construction scans the memtables with one tree lookup per key. Each query is then O(log n).
 */

import { countWhile } from '@ds/internal';
import type { Entry } from '@ds/storage';
import { compareBytes, copyOf, VisibleCursor } from '@ds/storage/internal';
import type { Pager } from '../pages/pager.ts';
import { deletedRanges } from '../write/memtable-changes.ts';
import { entryAt, hasKey, rankOf } from './tree-reader.ts';
import { probesOf, type View, valueIn } from './view.ts';

interface Mark {
  readonly key: Uint8Array;
  /** The number of view entries before this key, and the number up to and including it. */
  readonly below: number;
  readonly belowNext: number;
  /** Tree rank of the first tree entry from this mark on that the mark does not replace. */
  readonly treeNext: number;
  /** Whether the tree's entries from here to the next mark are deleted. */
  readonly isHidden: boolean;
}

interface Change {
  readonly key: Uint8Array;
  kind: 'put' | 'delete' | 'none';
  hides: boolean | undefined;
}

export class CountDelta {
  readonly #view: View;
  readonly #pager: Pager;
  readonly #marks: readonly Mark[];

  constructor(view: View, pager: Pager) {
    this.#view = view;
    this.#pager = pager;
    this.#marks = makeMarks(view, pager);
  }

  /** The number of keys in the view. */
  get entries(): number {
    return this.#beyond(this.#marks.length - 1, this.#view.tree.entries);
  }

  /** Counts the keys less than `key`. */
  rank(key: Uint8Array): number {
    const before = this.#lastWhere((mark) => compareBytes(mark.key, key) < 0);
    return this.#beyond(before, rankOf(this.#view.tree, key, this.#pager));
  }

  /** Returns the entry at zero-based `position`. */
  at(position: number): Entry | undefined {
    if (!(position >= 0 && position < this.entries)) return undefined;
    const mark = this.#marks[this.#lastWhere(({ below }) => below <= position)];
    const { tree } = this.#view;
    if (mark === undefined) return entryAt(tree, position, this.#pager);
    if (position < mark.belowNext) {
      const value = valueIn(this.#view, mark.key, this.#pager);
      return value && { key: mark.key.slice(), value };
    }
    return entryAt(tree, mark.treeNext + position - mark.belowNext, this.#pager);
  }

  /** Converts a tree rank between mark `index` and the next mark to a view rank. */
  #beyond(index: number, treeRank: number): number {
    const mark = this.#marks[index];
    if (mark === undefined) return treeRank;
    return mark.belowNext + (mark.isHidden ? 0 : treeRank - mark.treeNext);
  }

  /** Binary search for the last mark that satisfies the monotone `isBefore`. Returns -1 if none. */
  #lastWhere(isBefore: (mark: Mark) => boolean): number {
    return countWhile(this.#marks, isBefore) - 1;
  }
}

function makeMarks(view: View, pager: Pager): Mark[] {
  const marks: Mark[] = [];
  let last = { belowNext: 0, treeNext: 0, isHidden: false };
  for (const { key, kind, hides } of changesIn(view)) {
    const rank = rankOf(view.tree, key, pager);
    const below = last.belowNext + (last.isHidden ? 0 : rank - last.treeNext);
    const isHidden = hides ?? last.isHidden;
    const isReplaced = kind !== 'none' && hasKey(view.tree, key, pager);
    last = {
      belowNext: below + (kind === 'put' ? 1 : 0),
      treeNext: rank + (isReplaced ? 1 : 0),
      isHidden,
    };
    marks.push({ key, below, ...last });
  }
  return marks;
}

/** Lists the memtables' puts, deletes and deleted-range boundaries in key order. */
function changesIn(view: View): Change[] {
  const { memtables, sequence } = view;
  const cursors = memtables.map((each) => each.cursorAt(sequence));
  for (const cursor of cursors) cursor.first();
  const changes: Change[] = [];
  const entries = new VisibleCursor(cursors, probesOf(view), sequence, false);
  for (; entries.valid; entries.next()) {
    const key = copyOf(entries.keyBytes, 0, entries.keyEnd);
    changes.push({ key, kind: entries.isTombstone ? 'delete' : 'put', hides: undefined });
  }
  for (const { gte, lt } of deletedRanges(memtables, sequence)) {
    changes.push({ key: gte, kind: 'none', hides: true });
    changes.push({ key: lt, kind: 'none', hides: false });
  }
  return mergedByKey(changes.sort((a, b) => compareBytes(a.key, b.key)));
}

function mergedByKey(sorted: readonly Change[]): Change[] {
  const result: Change[] = [];
  for (const change of sorted) {
    const last = result.at(-1);
    if (last === undefined || compareBytes(last.key, change.key) !== 0) result.push(change);
    else {
      if (change.kind !== 'none') last.kind = change.kind;
      last.hides ??= change.hides;
    }
  }
  return result;
}
