/**
 * Converts an editor change into a change of the document's blocks.
 *
 * ProseMirror documents are persistent, so unchanged nodes keep their identity, and their blocks
 * are skipped. An identical node at another position becomes a move instead of a delete and insert,
 * so that a concurrent move does not duplicate it.
 */
import type { Mark, Node } from 'prosemirror-model';
import type { Span } from '../document/rich-text.ts';
import type { Plain } from '../plain.ts';
import { type BlockDraft, type BlocksDraft, LEAF_MARK } from './content.ts';
import { givenAttributes, type Shown, wordsOf } from './to-prosemirror.ts';

/** A block whose text was written, with its index path. */
interface Written {
  readonly place: readonly number[];
  readonly node: Node;
}

export class BlockWriter {
  /** The texts whose marks must still be compared. */
  readonly texts: Written[] = [];

  /** Edits `list`, currently rendered as `before`, to match the children of `after`. */
  write(
    list: BlocksDraft,
    before: readonly Shown[],
    after: Node,
    place: readonly number[] = [],
  ): void {
    const had = before.map(({ node }) => node);
    const { start, end } = sameEnds(had, after.children);
    const old = before.slice(start, before.length - end);
    const now = after.children.slice(start, after.childCount - end);
    const { found, staying } = match(old, now);
    const moving = new Set(found.filter((each) => each >= 0 && !staying.has(each)));
    const left = old.flatMap((_, each) => (moving.has(each) ? [] : [each]));
    const remove = (each: number | undefined): void => {
      const { block } = old[each as number] as Shown;
      if (block) list.delete(block);
    };
    const last = before.slice(0, start).findLast(({ block }) => block)?.block;
    let index = last === undefined ? 0 : list.indexOf(last) + 1;
    for (const [nth, node] of now.entries()) {
      const same = found[nth] as number;
      const { block } = old[same] ?? {};
      if (staying.has(same)) {
        while (left[0] !== same) remove(left.shift());
        left.shift();
        if (block) index = list.indexOf(block) + 1;
      } else if (block) {
        const from = list.indexOf(block);
        index = from < index ? index : index + 1;
        list.move(block, index - 1);
      } else {
        const next = left[0] === undefined || staying.has(left[0]) ? undefined : old[left[0]];
        const shown = next && isAlike(next.node, node) ? next : undefined;
        if (shown) left.shift();
        // A placeholder is written to the document only once it is edited.
        if (shown && !shown.block && shown.node.eq(node)) continue;
        if (shown?.block) index = list.indexOf(shown.block);
        else list.insert(index, { type: node.type.name });
        this.#update(list.at(index), shown?.block && shown, node, [...place, index]);
        index += 1;
      }
    }
    for (const each of left) remove(each);
  }

  #update(draft: BlockDraft, shown: Shown | undefined, node: Node, place: readonly number[]): void {
    if (shown && shown.node.type !== node.type) draft.type = node.type.name;
    const [had, has] = [shown ? givenAttributes(shown.node) : {}, givenAttributes(node)];
    for (const name of Object.keys(had)) if (!(name in has)) draft.attrs.delete(name);
    for (const [name, value] of Object.entries(has)) {
      if (JSON.stringify(had[name]) !== JSON.stringify(value)) draft.attrs.set(name, value);
    }
    if (!node.isTextblock) {
      this.write(draft.children, shown?.children ?? [], node, place);
      return;
    }
    const words = wordsOf(node);
    if (shown === undefined || wordsOf(shown.node) !== words) draft.text.set(words);
    this.texts.push({ place, node });
  }
}

/** Updates a text's marks to match the editor node. Marks that already expanded need no write. */
export function writeMarks(draft: BlockDraft, spans: readonly Span[], node: Node): void {
  const [is, wanted] = [new Map<string, Run[]>(), new Map<string, Run[]>()];
  let at = 0;
  for (const { text, marks } of spans) {
    for (const [name, value] of Object.entries(marks)) {
      add(is, name, { start: at, end: at + text.length, value: value as Plain });
    }
    at += text.length;
  }
  node.forEach((part, start) => {
    const end = start + part.nodeSize;
    for (const mark of part.marks) {
      add(wanted, mark.type.name, { start, end, value: valueOfMark(mark) });
    }
    if (part.isText) return;
    add(wanted, LEAF_MARK, { start, end, value: [part.type.name, givenAttributes(part)] });
  });
  for (const name of new Set([...is.keys(), ...wanted.keys()])) {
    const [had, has] = [is.get(name) ?? [], wanted.get(name) ?? []];
    if (JSON.stringify(had) === JSON.stringify(has)) continue;
    for (const { start, end } of had) draft.text.mark(start, end - start, name, null);
    for (const { start, end, value } of has) draft.text.mark(start, end - start, name, value);
  }
}

interface Run {
  readonly start: number;
  end: number;
  readonly value: Plain;
}

function add(runs: Map<string, Run[]>, name: string, run: Run): void {
  const all = runs.get(name) ?? [];
  runs.set(name, all);
  const last = all.at(-1);
  const continues =
    last?.end === run.start && JSON.stringify(last.value) === JSON.stringify(run.value);
  if (continues) last.end = run.end;
  else all.push(run);
}

function valueOfMark({ attrs }: Mark): Plain {
  return Object.keys(attrs).length === 0 ? true : (attrs as Plain);
}

/**
 * Returns the previous index of each current node (-1 if new), and the indexes that stay in place
 * while the others move.
 */
function match(
  old: readonly Shown[],
  now: readonly Node[],
): { readonly found: readonly number[]; readonly staying: ReadonlySet<number> } {
  const places = new Map<Node, number[]>();
  old.forEach(({ node }, each) => {
    places.set(node, [...(places.get(node) ?? []), each]);
  });
  const found = now.map((node) => places.get(node)?.shift() ?? -1);
  // Longest increasing subsequence: for each length, track the subsequence with the lowest end.
  const ends: number[] = [];
  const before = new Map<number, number | undefined>();
  for (const each of found) {
    if (each < 0) continue;
    let at = ends.findIndex((end) => end > each);
    if (at < 0) at = ends.length;
    before.set(each, ends[at - 1]);
    ends[at] = each;
  }
  const staying = new Set<number>();
  for (let each = ends.at(-1); each !== undefined; each = before.get(each)) staying.add(each);
  return { found, staying };
}

/** Whether one node can be edited into the other, which preserves concurrent edits inside it. */
function isAlike(a: Node, b: Node): boolean {
  return a.isTextblock === b.isTextblock && (a.isTextblock || a.type === b.type);
}

/** Returns the lengths of the common prefix and the common suffix. */
export function sameEnds<T>(
  before: readonly T[],
  after: readonly T[],
): { readonly start: number; readonly end: number } {
  const most = Math.min(before.length, after.length);
  let start = 0;
  while (start < most && before[start] === after[start]) start += 1;
  let end = 0;
  while (end < most - start && before.at(-1 - end) === after.at(-1 - end)) end += 1;
  return { start, end };
}
