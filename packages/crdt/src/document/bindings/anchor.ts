/**
 * Anchors: positions in a document's texts that stay valid across concurrent edits and across moves
 * of the owning item. Used for cursors, selections and comments.
 */
import {
  anyNumber,
  anyOf,
  argument,
  arrayOf,
  integer,
  object,
  oneOf,
  text as textKind,
  type Validator,
} from '@ds/internal';
import type { EventGraph } from '../../text/event-graph.ts';
import { type Document, type DocumentParts, partsOf } from '../api/document.ts';
import type { DocumentSchema } from '../api/options.ts';
import { NONE, TYPE } from '../history/operation.ts';
import { namesOf, type Path, pathOf } from '../state/document-change.ts';
import type { State } from '../state/state.ts';
import { resolveTextPath, type TextAddress } from './field-path.ts';

/** The current path of a text and a position in it. */
export interface PlaceInText {
  /** Locates the text in the document's `value`. */
  readonly path: Path;
  /** The index in that text, in UTF-16 code units. */
  readonly position: number;
}

/** A field whose texts in `value` differ from the stored ones, such as `content()`. */
export interface DerivedTexts {
  /** Returns undefined if `path` is not in this field. */
  anchorAt(
    parts: DocumentParts,
    path: Path,
    position: number,
    side: 'left' | 'right',
  ): string | undefined;
  /** Returns undefined if the stored text is not in this field, and null if its place is gone. */
  placeOf(field: TextAddress, position: number): PlaceInText | null | undefined;
}

/** The fields of each state that derive their texts. A field registers when it is first read. */
export const derivedTexts: WeakMap<State, DerivedTexts[]> = /* @__PURE__ */ new WeakMap();

function derivedIn<S extends DocumentSchema>(document: Document<S>): readonly DerivedTexts[] {
  void document.value;
  return derivedTexts.get(partsOf(document).state) ?? [];
}

const aDocument: Validator<Document<DocumentSchema>> = object('a Document', 'change', 'keyOf');
export const aPath: Validator<Path> = arrayOf(
  anyOf<string | number>('the name of a field, a key or an index', textKind, anyNumber),
);

/**
 * Returns an anchor for a position, as a short string that every replica can resolve. `path`
 * locates the text in `value`, as in `['todos', 3, 'note']`. Text inserted exactly at the position
 * goes after a `'left'` anchor and before a `'right'` anchor.
 */
export function anchorAt<S extends DocumentSchema>(
  document: Document<S>,
  path: Path,
  position: number,
  side: 'left' | 'right' = 'left',
): string {
  argument('anchorAt: the first argument', document, aDocument);
  argument('anchorAt: the path', path, aPath);
  argument('anchorAt: the side', side, oneOf('left', 'right'));
  const parts = partsOf(document);
  for (const derived of derivedIn(document)) {
    const anchor = derived.anchorAt(parts, path, position, side);
    if (anchor !== undefined) return anchor;
  }
  const field = resolveTextPath(parts, path);
  const length = parts.state.container(field.item, field.key)?.length ?? 0;
  argument('anchorAt: the position', position, integer(0, length));
  return anchorIn(parts, field, position, side);
}

export function anchorIn(
  { state, commits: { graph } }: DocumentParts,
  { item, key }: TextAddress,
  position: number,
  side: 'left' | 'right',
): string {
  const text = state.container(item, key);
  const at = side === 'left' ? position - 1 : position;
  const isEnd = text === undefined || at < 0 || at >= text.length;
  const character = isEnd ? '' : nameOf(graph, state.elements.at(text.head, at));
  const owner = item === state.root ? '' : nameOf(graph, item.name);
  return `${side === 'left' ? '<' : '>'}${character} ${owner} ${key.slice(1)}`;
}

/** Resolves an anchor. Returns undefined if its text has not arrived or has been removed. */
export function positionOf<S extends DocumentSchema>(
  document: Document<S>,
  anchor: string,
): PlaceInText | undefined {
  argument('positionOf: the first argument', document, aDocument);
  argument('positionOf: the anchor', anchor, textKind);
  const parts = partsOf(document);
  const found = placeOf(parts, anchor);
  for (const derived of derivedIn(document)) {
    const place = found && derived.placeOf(found, found.position);
    if (place !== undefined) return place ?? undefined;
  }
  const above = found && pathOf(parts.state, found.item);
  if (found === undefined || above === undefined) return undefined;
  return { path: [...above, ...namesOf(found.key)], position: found.position };
}

/** Resolves an anchor to its text field and position. */
export function placeOf(
  { state, commits: { graph } }: DocumentParts,
  anchor: string,
): (TextAddress & { readonly position: number }) | undefined {
  const [, side, character = '', owner = '', name = ''] =
    anchor.match(/^([<>])(\d+\.\d+)? (\d+\.\d+)? (.*)$/s) ?? [];
  const maker = owner === '' ? NONE : eventOf(graph, owner);
  const item = maker === undefined ? undefined : state.itemOf(maker);
  if (side === undefined || item === undefined) return undefined;
  const key = `t${name}`;
  const text = state.container(item, key);
  if (character === '') return { item, key, position: side === '<' ? 0 : (text?.length ?? 0) };
  const element = eventOf(graph, character);
  if (element === undefined || text === undefined) return undefined;
  if (state.containerAt(element, TYPE) !== text) return undefined;
  const { elements } = state;
  const isLeft = side === '<';
  const position = isLeft
    ? elements.endOf(text.head, element)
    : elements.indexOf(text.head, element);
  return { item, key, position };
}

function nameOf(graph: EventGraph, event: number): string {
  return `${graph.replicaOf(event)}.${graph.sequenceOf(event)}`;
}

/** Parses an event id into a local event number. Returns undefined for an unknown event. */
function eventOf(graph: EventGraph, name: string): number | undefined {
  const [replica = -1, sequence = -1] = name.split('.').map(Number);
  const event = graph.eventOf(replica, sequence);
  return event < 0 ? undefined : event;
}
