/**
 * Judges a merged table by what its users saw while they edited it. Every piece of text is a unique word.
 *
 * The oracle knows nothing of keys. For each two words it notes whether they shared a row, and whether
 * they shared a column. What all users who saw both agreed on must still hold after the merge.
 */
import type { Node } from 'prosemirror-model';
import { TableMap } from 'prosemirror-tables';
import { wordsIn } from './choices.ts';

/** The indexes [from, to) of the rows and of the columns of a word's cell. */
type Place = readonly [rows: readonly [number, number], columns: readonly [number, number]];

/** Where each word is. One outside the table has no place. */
type View = ReadonlyMap<string, Place | undefined>;

const AXES = [0, 1] as const;

export class TableOracle {
  readonly #views: View[] = [];
  /** The words that any user has deleted, each with those users who have not undone anything since. */
  readonly #deleted: Map<string, Set<unknown>> = new Map();
  /** The axes on which a user has moved something, so that only neighbours can be judged, not order. */
  readonly #reordered: Set<number> = new Set();
  /** Whether a step may have made a merged cell smaller. */
  #mayHaveShrunk = false;

  constructor(first: Node) {
    this.#views.push(viewOf(first));
  }

  /** Records one user's step from `before` to `after`. */
  record(user: unknown, step: string, before: Node, after: Node): void {
    const old = viewOf(before);
    const now = viewOf(after);
    const isRevert = step === 'undo' || step === 'redo';
    for (const users of isRevert ? this.#deleted.values() : []) users.delete(user);
    for (const word of old.keys()) {
      if (!now.has(word)) this.#deleted.getOrInsert(word, new Set()).add(user);
    }
    if (step.startsWith('move')) this.#reordered.add(step.startsWith('moveRow') ? 0 : 1);
    this.#mayHaveShrunk ||= isRevert || step === 'splitCell' || step.startsWith('delete');
    // An undo shows the result of a merge with other users' edits, which is what is being judged.
    if (!isRevert) this.#views.push(now);
  }

  /** Returns the first fault in a merged document, if any. Its first word is the kind of fault. */
  faultIn(doc: Node): string | undefined {
    const tables = doc.children.filter(({ type }) => type.name === 'table');
    if (tables.length > 1) return 'split: there are several tables';
    if (tables.some((table) => TableMap.get(table).problems?.length)) return 'ragged: no rectangle';

    const now = viewOf(doc);
    if (wordsIn(doc.textContent).length > now.size) return 'doubled: a word is shown twice';
    for (const [word, place] of now) {
      if (this.#deleted.get(word)?.size) return `doubled: ${word} is back`;
      const wasInside = this.#views.find((view) => view.has(word))?.get(word) !== undefined;
      if (wasInside !== (place !== undefined))
        return `misplaced: ${word} has crossed the table's edge`;
    }

    const placed = [...now].filter((each): each is [string, Place] => each[1] !== undefined);
    for (const [nth, first] of placed.entries()) {
      for (const second of placed.slice(nth + 1)) {
        const axis = AXES.find((each) => !this.#keepsRelation(first, second, each));
        if (axis === undefined) continue;
        return `misplaced: the ${axis === 0 ? 'rows' : 'columns'} of ${first[0]} and ${second[0]}`;
      }
    }

    const written = this.#views.flatMap((view) => [...view.keys()]);
    const lost = written.find((word) => !now.has(word) && !this.#deleted.has(word));
    return lost && `lost: ${lost}`;
  }

  #keepsRelation(
    [a, placeOfA]: [string, Place],
    [b, placeOfB]: [string, Place],
    axis: 0 | 1,
  ): boolean {
    const relationOf = (first: Place, second: Place): number => {
      if (first[axis][1] > second[axis][0] && second[axis][1] > first[axis][0]) return 0;
      return this.#reordered.has(axis) || first[axis][0] < second[axis][0] ? -1 : 1;
    };
    const isWide = ({ [axis]: [from, to] }: Place): boolean => to - from > 1;

    const seen = this.#views.flatMap((view): [Place, Place][] => {
      const [first, second] = [view.get(a), view.get(b)];
      return first && second ? [[first, second]] : [];
    });
    const relations = new Set(seen.map((places) => relationOf(...places)));
    const now = relationOf(placeOfA, placeOfB);
    if (relations.size !== 1 || relations.has(now)) return true;

    // A merged cell shares a row or column with more words than its parts did.
    if (now === 0 && (isWide(placeOfA) || isWide(placeOfB))) return true;
    // The words of a merged cell stay together if its rows or columns are deleted, or if it is split.
    const cellmates = this.#views.flatMap((view) =>
      [...view.keys()].filter((word) =>
        [a, b].some((each) => view.get(each) && view.get(each) === view.get(word)),
      ),
    );
    const wasMerged = (word: string): boolean =>
      this.#views.some((view) => view.get(word) && isWide(view.get(word)!));
    return (now === 0 || relations.has(0) || this.#mayHaveShrunk) && cellmates.some(wasMerged);
  }
}

function viewOf(doc: Node): View {
  const view = new Map<string, Place | undefined>();
  for (const block of doc.children) {
    for (const word of wordsIn(block.textContent)) view.set(word, undefined);
    if (block.type.name !== 'table') continue;
    const map = TableMap.get(block);
    for (const position of new Set(map.map)) {
      // A position of 0 is a hole in a table that is no rectangle.
      if (position === 0) continue;
      const { top, bottom, left, right } = map.findCell(position);
      const place: Place = [
        [top, bottom],
        [left, right],
      ];
      for (const word of wordsIn(block.nodeAt(position)!.textContent)) view.set(word, place);
    }
  }
  return view;
}
