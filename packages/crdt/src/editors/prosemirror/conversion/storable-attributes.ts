/**
 * Converts the attributes in an editor's document to values that a CRDT document can store.
 *
 * ProseMirror allows any value as an attribute, and parsers produce odd ones from pasted HTML: `<ol
 * start="">` gives NaN. Refusing those would refuse the paste. So they are stored as `JSON.stringify`
 * would store them, except that bytes stay bytes.
 *
 * Each function returns its argument itself if that needs no conversion, so the caller can tell by
 * identity.
 */
import { type Attrs, Fragment, type Mark, type Node } from 'prosemirror-model';
import { MAX_DEPTH } from '../../../encoding/plain.ts';
import { attributesFor } from './inline-content.ts';
import { sharedEnds } from './shared-nodes.ts';

/**
 * Converts the attributes of a node, its marks and its descendants.
 * @param stored an earlier form of the node. The children that the two share are skipped.
 * @throws {RangeError} for a circular value, or one that the schema's `validate` rejects once converted.
 */
export function storableNode(node: Node, stored?: Node): Node {
  const { type } = node;
  const marks = mapIfChanged(node.marks, storableMark);
  if (node.isText) return node.mark(marks);

  const children = storableChildren(node.children, stored?.children ?? []);
  // A node's default values are not stored, so they may be anything.
  const attrs = mapFields(node.attrs, (value, name) =>
    Object.is(value, type.spec.attrs?.[name]?.default) ? value : storableValue(value, 0),
  );
  if (attrs === node.attrs && marks === node.marks && children === node.children) return node;
  return type.create(attributesFor(type, attrs), Fragment.from(children), marks);
}

function storableChildren(children: readonly Node[], before: readonly Node[]): readonly Node[] {
  const growth = children.length - before.length;
  const { head, tail } = sharedEnds(children, before);
  let copy: Node[] | undefined;
  for (let index = head; index < children.length - tail; index += 1) {
    const child = children[index] as Node;
    // A child between two edits may have kept its index, or have shifted by `growth`.
    if (child === before[index] || child === before.at(index - growth)) continue;
    const converted = storableNode(child, before[index]);
    if (converted !== child) (copy ??= [...children])[index] = converted;
  }
  return copy ?? children;
}

function storableMark(mark: Mark): Mark {
  const attrs = mapFields(mark.attrs, (value) => storableValue(value, 0));
  return attrs === mark.attrs ? mark : mark.type.create(attributesFor(mark.type, attrs));
}

/** Returns undefined for a value that JSON omits. */
function storableValue(given: unknown, depth: number): unknown {
  if (given instanceof Uint8Array) return given;
  if (depth > MAX_DEPTH) {
    throw new RangeError(`an attribute must not be circular, or nested deeper than ${MAX_DEPTH}`);
  }

  const value = hasToJson(given) ? given.toJSON() : given;
  if (typeof value === 'number') return Number.isFinite(value) ? value : null;
  if (typeof value === 'function' || typeof value === 'symbol') return undefined;
  if (typeof value !== 'object' || value === null) return value;

  const convert = (part: unknown): unknown => storableValue(part, depth + 1);
  if (Array.isArray(value)) return mapIfChanged(value, (item) => convert(item) ?? null);
  return mapFields(
    Object.values(value).includes(undefined) ? withoutUndefined(value) : value,
    convert,
  );
}

function hasToJson(value: unknown): value is { toJSON(): unknown } {
  return typeof (value as { toJSON?: unknown } | undefined)?.toJSON === 'function';
}

/** Converts the fields of an object. A copy omits those that are undefined. */
function mapFields(fields: Attrs, convert: (value: unknown, name: string) => unknown): Attrs {
  let converted = fields;
  for (const [name, value] of Object.entries(fields)) {
    const result = convert(value, name);
    if (!Object.is(result, value)) converted = { ...converted, [name]: result };
  }
  return converted === fields ? fields : withoutUndefined(converted);
}

function withoutUndefined(fields: Attrs): Attrs {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

function mapIfChanged<T>(
  items: readonly T[],
  convert: (item: T, index: number) => T,
): readonly T[] {
  let copy: T[] | undefined;
  for (let index = 0; index < items.length; index += 1) {
    const item = convert(items[index] as T, index);
    if (item === items[index]) continue;
    copy ??= [...items];
    copy[index] = item;
  }
  return copy ?? items;
}
