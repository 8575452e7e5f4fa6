/**
 * The stored form of a `content()` field, and functions that read it. docs/format.md has the details.
 *
 * The content is one *sequence* of characters. Each *leaf* block, such as a paragraph, is its text
 * between two *delimiters*: `OPEN text CLOSE`. A block's type, attributes and parent are in a list item
 * called its *record*. A *container*, such as a quote, is only a record that its children name. So
 * splitting, joining and wrapping change delimiters and records, but never copy text, and concurrent
 * edits of that text still apply. Automerge's rich text marks its blocks in a similar way.
 *
 * The sequence is spread over several stored texts, called *strands*. The field's own text comes first.
 * A document may also have blocks in a *tree* of list items: its first blank ones (initial-blocks.ts), and
 * any that it was stored with. Edits never add a block to that tree. Each of its leaves
 * is its own record, and adds two strands: its text, and what editors have inserted after it. The
 * delimiters around such a text are *implicit*: they are not stored, and readers supply them.
 *
 * A character has an *index* among the visible ones of its strand, which edits shift, and an *element*
 * number, which is that of the event that typed it and never changes.
 */
import { countWhile } from '@ds/internal';
import type { Span } from '../../../document/fields/spans.ts';
import {
  all,
  type Container,
  type Item,
  latest,
  type Mark,
} from '../../../document/state/contents.ts';
import type { State } from '../../../document/state/state.ts';
import type { Plain } from '../../../encoding/plain.ts';

/** Starts a leaf block. The event directly before this character has created the block's record. */
export const OPEN = '\uFDD0';
export const CLOSE = '\uFDD1';
/**
 * The destination of a move. Moved characters stay where they are stored, and get a {@link MOVE_MARK}
 * with the id of a slot. Readers show them in place of that slot.
 */
export const SLOT = '\uFDD2';
export { CONTAINER_MARK, MOVE_MARK, PARENT_KEY } from '../../../document/changes/content-keys.ts';
export const STRUCTURE: RegExp = /[\uFDD0-\uFDD2]/g;
/** An inline leaf node, and the delimiters of an inline node with content. */
export const LEAF = '\uFFFC';
export const INLINE_OPEN = '\uFDD3';
export const INLINE_CLOSE = '\uFDD4';

/** The mark that stores the type and attributes of an inline node. */
export const NODE_MARK = ' node';
/** The attribute that stores the marks of a block. */
export const BLOCK_MARKS = ' marks';

/** The keys of a record's type and attributes. */
export const TYPE_KEY = 'rtype';
export const ATTRS_KEY = 'mattrs';

/** The strands of a tree leaf: its text, and the blocks inserted after it. */
export const TEXT_KEY = 'ttext';
export const AFTER_KEY = 't after';

/** The element numbers of the implicit {@link OPEN} and {@link CLOSE}. No event has a negative one. */
export const FIRST = -10;
export const LAST = -11;

export interface Strand {
  readonly item: Item;
  readonly key: string;
}

/** A character, or {@link FIRST} or {@link LAST}. Stays valid across edits. */
export interface Address {
  readonly strand: Strand;
  readonly element: number;
}

/** Visible characters that are adjacent in a strand, starting at an address. */
export interface Run extends Address {
  readonly length: number;
}

/** Replaces reserved characters, which are Unicode noncharacters, in text from a user. */
export function withoutReserved(text: string): string {
  return text.replace(/[\uFDD0-\uFDD4]/g, '\uFFFD');
}

/** An implicit delimiter cannot be erased. Returns the key of the register that hides it instead. */
export function deletedKey(element: number): string {
  return element === FIRST ? 'r no open' : 'r no close';
}

export function registerOf(state: State, item: Item, key: string): Plain | undefined {
  return latest(state.writes(item, key))?.value;
}

export function textIn(state: State, { item, key }: Strand): Container | undefined {
  return state.container(item, key);
}

/** Returns the index of an address in its strand: -1 for `FIRST`, the length for `LAST`. */
export function indexOf(state: State, { strand, element }: Address): number {
  if (element === FIRST) return -1;
  const text = textIn(state, strand);
  if (text === undefined) return 0;
  return element === LAST ? text.length : state.elements.indexOf(text.head, element);
}

/** The inverse of {@link indexOf}. */
export function addressAt(state: State, strand: Strand, index: number): Address {
  const text = textIn(state, strand);
  if (index < 0) return { strand, element: FIRST };
  if (text === undefined || index >= text.length) return { strand, element: LAST };
  return { strand, element: state.elements.at(text.head, index) };
}

/** Returns the id of an event, which is the same on all replicas. */
export function idOf({ commits: { graph } }: State, event: number): string {
  return `${graph.replicaOf(event)}.${graph.sequenceOf(event)}`;
}

export interface PlacedMark {
  readonly mark: Mark;
  readonly start: number;
  readonly end: number;
}

/**
 * Resolves the marks that are not undone to ranges of indexes. A boundary without an element is the
 * start or end of the text, and lies outside the implicit delimiter there.
 */
export function placeMarks(
  state: State,
  text: Container,
  marks: readonly Mark[] = all<Mark>(text.marks),
): PlacedMark[] {
  const placed: PlacedMark[] = [];
  for (const mark of marks) {
    if (!mark.isActive) continue;
    const start = state.indexOfGap(text, mark.from, -1);
    placed.push({ mark, start, end: state.indexOfGap(text, mark.to, text.length + 1) });
  }
  return placed;
}

/** Splits `text`, which starts at index `offset`, at the boundaries of marks. Later marks win. */
export function splitByMarks(text: string, offset: number, marks: readonly PlacedMark[]): Span[] {
  if (marks.length === 0 && text !== '') return [{ text, marks: {} }];
  const clamp = (index: number): number => Math.min(Math.max(index - offset, 0), text.length);
  const cuts = [text.length];
  for (const { start, end } of marks) cuts.push(clamp(start), clamp(end));

  const spans: { text: string; marks: Record<string, Plain> }[] = [];
  const starts: number[] = [];
  let from = 0;
  for (const cut of cuts.sort((a, b) => a - b)) {
    if (cut === from) continue;
    spans.push({ text: text.slice(from, cut), marks: {} });
    starts.push(from);
    from = cut;
  }

  for (const { mark, start, end } of marks) {
    // Another replica chooses the name, and this one would replace the prototype of `marks`.
    if (mark.name === '__proto__') continue;
    let nth = countWhile(starts, (each) => offset + each < start);
    for (; nth < spans.length && offset + (starts[nth] as number) < end; nth += 1) {
      const span = spans[nth] as (typeof spans)[number];
      if (mark.value === null) delete span.marks[mark.name];
      else span.marks[mark.name] = mark.value;
    }
  }
  return spans;
}

/** Appends a span, and merges it into the last one if their marks are equal. */
export function appendSpan(spans: Span[], span: Span): void {
  const last = spans.at(-1);
  if (last === undefined || !hasSameMarks(last, span)) spans.push(span);
  else spans[spans.length - 1] = { text: last.text + span.text, marks: last.marks };
}

export function hasSameMarks({ marks: a }: Span, { marks: b }: Span): boolean {
  const names = Object.keys(a);
  return names.length === Object.keys(b).length && names.every((name) => isEqual(a[name], b[name]));
}

export function isEqual(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

/** The key of the list of block records. */
export function recordsKey({ name }: { readonly name: string }): string {
  return `l${name}// blocks`;
}

/** Whether an item is in the list of records of any field, and so not in a tree. */
export function isRecord({ place }: Item): boolean {
  return place?.list.key.endsWith('// blocks') === true;
}
