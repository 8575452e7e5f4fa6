/**
 * Builds lists, maps, structs and variants. Source: parquet-format, "LogicalTypes.md" and
 * "VariantShredding.md".
 *
 * hyparquet would turn the keys of a map into text before they are decoded, and lose a field named
 * `__proto__`. It therefore gets a schema of plain groups whose fields are named by position, and
 * only reassembles their repetition and definition levels.
 */
import type { SchemaTree } from 'hyparquet';
import { isPlainObject } from '../json/json.ts';
import { annotationOf, isRepeated, leafTypeOf } from './schema.ts';
import { type Decode, jsonText, leafDecoder, type ValueFormat } from './values.ts';
import { VariantReader } from './variant.ts';

/** A group as hyparquet assembles it, with its fields by position. */
type Group = Readonly<Record<number, unknown>>;

/** Decodes a field with its repetition: null, one value, or an array of values. */
export function fieldDecoder(node: SchemaTree, format: ValueFormat): Decode {
  return withRepetition(node, valueDecoder(node, format));
}

function withRepetition(node: SchemaTree, decode: Decode): Decode {
  if (isRepeated(node)) return (items: unknown[]) => items.map((item) => decode(item));
  return (value) => (value === null || value === undefined ? null : decode(value));
}

function valueDecoder(node: SchemaTree, format: ValueFormat): Decode {
  const { element, children } = node;
  const [first] = children;
  if (first === undefined) return leafDecoder(leafTypeOf(element), format) ?? ((value) => value);
  const annotation = annotationOf(element);
  if (annotation === 'VARIANT') return variantDecoder(node, format);
  if (children.length === 1 && isRepeated(first)) {
    const isMap = annotation === 'MAP' || annotation === 'MAP_KEY_VALUE';
    if (isMap && first.children.length === 2) return mapDecoder(first, format);
    // A map without values is a list of its keys.
    if (isMap || annotation === 'LIST') return listDecoder(node, format);
  }
  const fields = children.map((child) => fieldDecoder(child, format));
  return (group: Group) =>
    Object.fromEntries(children.map((child, at) => [child.element.name, fields[at]!(group[at])]));
}

/** In the lists of older writers, the repeated field is the item instead of a group around it. */
function listDecoder(list: SchemaTree, format: ValueFormat): Decode {
  const repeated = list.children[0]!;
  const isItem =
    repeated.children.length !== 1 ||
    isRepeated(repeated.children[0]!) ||
    ['array', `${list.element.name}_tuple`].includes(repeated.element.name);
  if (isItem) {
    const decodeItems = fieldDecoder(repeated, format);
    return (group: Group) => decodeItems(group[0]);
  }
  const decodeItem = fieldDecoder(repeated.children[0]!, format);
  return (group: Group) => (group[0] as Group[]).map((item) => decodeItem(item[0]));
}

function mapDecoder({ children: [key, value] }: SchemaTree, format: ValueFormat): Decode {
  const decodeKey = fieldDecoder(key!, { ...format, ...format.keys });
  const decodeValue = fieldDecoder(value!, format);
  const nameOf = (key: unknown): string =>
    typeof key === 'object' && !(key instanceof Uint8Array) ? jsonText(key) : String(key);
  return (group: Group) =>
    Object.fromEntries(
      (group[0] as Group[]).map((entry) => [nameOf(decodeKey(entry[0])), decodeValue(entry[1])]),
    );
}

/** Returns undefined for a field that the variant's object does not have. */
type DecodeShredded = (group: Group, reader: VariantReader) => unknown;

function positionOf({ children }: SchemaTree, name: string): number {
  return children.findIndex(({ element }) => element.name === name);
}

function variantDecoder(node: SchemaTree, format: ValueFormat): Decode {
  const metadata = positionOf(node, 'metadata');
  const decode = shreddedDecoder(node, format);
  return (group: Group) =>
    decode(group, new VariantReader(group[metadata] as Uint8Array, format)) ?? null;
}

/** A value is in `typed_value` if it has that type, and else in `value`. An object may use both. */
function shreddedDecoder(node: SchemaTree, format: ValueFormat): DecodeShredded {
  const binaryAt = positionOf(node, 'value');
  const typedAt = positionOf(node, 'typed_value');
  const decodeTyped = typedAt < 0 ? undefined : typedDecoder(node.children[typedAt]!, format);
  return (group, reader) => {
    const binary = group[binaryAt] as Uint8Array | null | undefined;
    const rest = binary ? reader.read(binary) : undefined;
    const stored = group[typedAt] ?? null;
    if (stored === null) return rest;
    const typed = decodeTyped!(stored as Group, reader);
    if (rest === undefined) return typed;
    if (isPlainObject(rest) && isPlainObject(typed)) return { ...rest, ...typed };
    throw new Error('a variant has two values');
  };
}

function typedDecoder(node: SchemaTree, format: ValueFormat): DecodeShredded {
  const { element, children } = node;
  if (children.length === 0) {
    const type = leafTypeOf(element);
    // A value has the same representation whether or not it is shredded.
    const unshredded = type.kind === 'decimal' ? { ...type, precision: 0 } : type;
    const decode = leafDecoder(unshredded, format) ?? ((value) => value);
    return (value) => decode(value);
  }
  if (annotationOf(element) === 'LIST') {
    const decodeItem = shreddedDecoder(children[0]!.children[0]!, format);
    return (group, reader) =>
      (group[0] as Group[]).map((item) => decodeItem((item[0] ?? {}) as Group, reader) ?? null);
  }
  const fields = children.map((child) => shreddedDecoder(child, format));
  return (group, reader) => {
    const entries = children.map(({ element }, at) => {
      return [element.name, fields[at]!((group[at] ?? {}) as Group, reader)] as const;
    });
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  };
}
