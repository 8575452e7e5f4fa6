/**
 * Takes back the edits of one user, and only those, whatever others have done meanwhile.
 *
 * An undo does not make the opposite edit: it switches the edit off, and redo switches it on again
 * (reverts.ts). So deleted text comes back exactly where it was, and the words of others stay. Text
 * that somebody else has deleted as well stays deleted until they undo that, too.
 *
 * Cost: undo and redo O(log n) for each run of characters; memory a few numbers for each group.
 */
import { argument, checkOptions, integer, object } from '@ds/internal';
import type { Text } from './text.ts';

/** Consecutive edits of this copy. */
interface Edits {
  readonly first: number;
  readonly count: number;
}

export interface UndoOptions {
  /** How many groups can be taken back; the oldest are forgotten. @default 1000 */
  readonly maxGroups?: number;
}

const TEXT = /* @__PURE__ */ object<Text>('a Text', 'insert', 'delete', 'keep', 'revert');

export class Undo {
  readonly #text: Text;
  readonly #maxGroups: number;
  readonly #done: Edits[][] = [];
  readonly #undone: Edits[][] = [];
  #open = false;
  #isKept = false;

  constructor(text: Text, options: UndoOptions = {}) {
    const { maxGroups = 1000 } = checkOptions('Undo', options, { maxGroups: integer(1) });
    this.#text = argument('Undo: the first argument', text, TEXT);
    this.#maxGroups = maxGroups;
  }

  get canUndo(): boolean {
    return this.#done.length > 0;
  }

  get canRedo(): boolean {
    return this.#undone.length > 0;
  }

  /** As {@link Text.insert}, remembered. */
  insert(position: number, text: string): Uint8Array {
    this.#keep();
    const update = this.#text.insert(position, text);
    this.#remember(text.length);
    return update;
  }

  /** As {@link Text.delete}, remembered. */
  delete(position: number, count = 1): Uint8Array {
    this.#keep();
    const update = this.#text.delete(position, count);
    this.#remember(Math.min(count, 1));
    return update;
  }

  /** Later edits form a new group, which is undone separately. */
  closeGroup(): void {
    this.#open = false;
  }

  /** Takes back the last group of edits. Returns the updates to send; none if there is nothing. */
  undo(): Uint8Array[] {
    return this.#revert(this.#done, this.#undone);
  }

  /** Does again what was last taken back. */
  redo(): Uint8Array[] {
    return this.#revert(this.#undone, this.#done);
  }

  /** Makes sure that no copy forgets the edits that can still be undone. */
  #keep(): void {
    if (this.#isKept) return;
    this.#text.keep(this, this.#done[0]?.[0]?.first ?? this.#text.edits);
    this.#isKept = true;
  }

  /** Remembers the last `count` edits. */
  #remember(count: number): void {
    if (count === 0) return;
    const first = this.#text.edits - count;
    this.#undone.length = 0;
    const group = this.#open ? this.#done.at(-1) : undefined;
    this.#open = true;
    const last = group?.at(-1);
    if (group === undefined) this.#done.push([{ first, count }]);
    else if (last !== undefined && last.first + last.count === first) {
      group[group.length - 1] = { first: last.first, count: last.count + count };
    } else group.push({ first, count });
    if (this.#done.length > this.#maxGroups) {
      this.#done.shift();
      this.#isKept = false;
    }
  }

  #revert(from: Edits[][], to: Edits[][]): Uint8Array[] {
    this.#open = false;
    const group = from.pop();
    if (group === undefined) return [];
    to.push(group);
    return group.map(({ first, count }) => this.#text.revert(first, count));
  }
}
