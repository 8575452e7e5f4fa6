/**
 * The stored form of a `content()` field: a sequence of characters in which reserved characters
 * delimit the leaf blocks. Splitting, joining and wrapping only add or remove delimiters and change
 * block records, so they never copy text. docs/format.md describes the format.
 *
 * The sequence consists of strands, which are text containers: the field's own, then two for each
 * leaf of the block tree. That tree is the format of release 0.2.0, which is thus read in place.
 *
 * Source of block markers in one sequence: the rich text schema of Automerge.
 */

import type { Span } from '../../document/fields/spans.ts';
import { NONE } from '../../document/history/operation.ts';
import {
  all,
  type Container,
  type Gap,
  type Item,
  latest,
  type Mark,
} from '../../document/state/contents.ts';
import type { State } from '../../document/state/state.ts';
import type { Plain } from '../../encoding/plain.ts';

/** Starts a leaf block. The block's record is created by the event before this character. */
export const OPEN = '\uFDD0';
export const CLOSE = '\uFDD1';
/** The destination of a move. Characters whose {@link MOVE_MARK} names a slot appear at it. */
export const SLOT = '\uFDD2';
export const STRUCTURE: RegExp = /[\uFDD0-\uFDD2]/g;
/** An inline leaf node, and the delimiters of an inline node with content. */
export const LEAF = '\uFFFC';
export const INLINE_OPEN = '\uFDD3';
export const INLINE_CLOSE = '\uFDD4';

/** The mark that stores the type and attributes of an inline node. */
export const NODE_MARK = ' node';
export const MOVE_MARK = ' move';
/** The attribute that stores the marks of a block. */
export const BLOCK_MARKS = ' marks';

/** The register of a record that names its parent. The empty string is the top level. */
export const PARENT_KEY = 'r parent';
/** The strands of a tree leaf: its text, and the blocks inserted after it. */
export const TEXT_KEY = 'ttext';
export const AFTER_KEY = 't after';

/** The implicit {@link OPEN} and {@link CLOSE} around the text of a tree leaf. */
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

/** The register that deletes an implicit delimiter. */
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

/** Resolves active marks to index ranges. An open end includes the implicit delimiter. */
export function placeMarks(
  { elements }: State,
  text: Container,
  marks: readonly Mark[] = all<Mark>(text.marks),
): PlacedMark[] {
  const at = ({ element, isBefore }: Gap, open: number): number => {
    if (element === NONE) return open;
    return isBefore ? elements.indexOf(text.head, element) : elements.endOf(text.head, element);
  };
  return marks
    .filter(({ isActive }) => isActive)
    .map((mark) => ({ mark, start: at(mark.from, -1), end: at(mark.to, text.length + 1) }));
}

/** Splits `text`, which starts at index `offset`, at the boundaries of marks. Later marks win. */
export function splitByMarks(text: string, offset: number, marks: readonly PlacedMark[]): Span[] {
  const clamp = (index: number): number => Math.min(Math.max(index - offset, 0), text.length);
  const cuts = new Set([0, text.length]);
  for (const { start, end } of marks) cuts.add(clamp(start)).add(clamp(end));
  const borders = [...cuts].sort((a, b) => a - b);
  const places = new Map(borders.map((border, nth) => [border, nth]));
  const spans = borders.slice(1).map((end, nth) => ({
    text: text.slice(borders[nth], end),
    marks: {} as Record<string, Plain>,
  }));
  for (const { mark, start, end } of marks) {
    if (mark.name === '__proto__') continue;
    for (const span of spans.slice(places.get(clamp(start)), places.get(clamp(end)))) {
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
