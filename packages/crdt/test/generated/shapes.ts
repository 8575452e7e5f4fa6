/**
 * Generates schemas. A *shape* is a schema together with its model: each random edit is made on a draft
 * and on plain data, which must then be equal.
 */
import { deepStrictEqual, strictEqual } from 'node:assert';
import {
  type CounterDraft,
  counter,
  type ListDraft,
  list,
  lww,
  type MapDraft,
  type MultiValueDraft,
  map,
  max,
  multiValue,
  type Path,
  type RichTextDraft,
  richText,
  type Schema,
  type SetDraft,
  type Span,
  set,
  type TextDraft,
  text,
  tree,
} from '../../src/document.ts';
import {
  type Block,
  type BlocksDraft,
  content,
  exportContent,
  importContent,
} from '../../src/prosemirror.ts';
import { schema as editorSchema } from '../prosemirror/user.ts';
import type { Choices } from './choices.ts';
import { isRefused } from './refusals.ts';

/** A field to which an editor can be bound, or a list. */
export interface Place {
  readonly kind: 'text' | 'content' | 'list';
  readonly path: Path;
  /** The shape of a list's items. They can move between the lists that share it. */
  readonly item?: Shape;
}

export interface Shape<Value = unknown, Draft = unknown> {
  readonly name: string;
  readonly schema: Schema;
  /** Returns a new value, which can be assigned. */
  create(choose: Choices): Value;
  /** Edits the draft, and returns the model's next value. A register has no draft, and is assigned. */
  edit?(choose: Choices, draft: Draft, value: Value): Value;
  places?(value: Value, path: Path): Place[];
}

type Fields = Readonly<Record<string, unknown>>;
type AnyListDraft = ListDraft<object, unknown, unknown>;

const MAP_KEYS: readonly string[] = ['a', 'src/b.js', '7', '', 'constructor'];

/** Returns the draft of the list at `path`. */
export function listDraftAt(root: unknown, path: Path): AnyListDraft {
  const step = (draft: unknown, key: string | number): unknown => {
    if (typeof key === 'number') return (draft as AnyListDraft).at(key);
    return MAP_KEYS.includes(key)
      ? (draft as MapDraft<unknown, unknown>).get(key)
      : (draft as Fields)[key];
  };
  return path.reduce(step, root) as AnyListDraft;
}

export function partAt(value: unknown, path: Path): unknown {
  return path.reduce((part, step) => (part as Fields | undefined)?.[step], value);
}

/** Edits a part of a container through its draft, or assigns it. */
function editPart(
  choose: Choices,
  shape: Shape,
  value: unknown,
  part: { draft(): unknown; assign(value: unknown): unknown },
): unknown {
  if (shape.edit && !choose.oneIn(10)) return shape.edit(choose, part.draft(), value);
  const assigned = shape.create(choose);
  return isRefused(() => part.assign(assigned)) ? value : assigned;
}

const counterShape: Shape<number, CounterDraft> = {
  name: 'counter',
  schema: counter(),
  create: (choose) => choose.upTo(9),
  edit(_, draft, value) {
    draft.add(2);
    return value + 2;
  },
};

const multiValueShape: Shape<string[], MultiValueDraft<string>> = {
  name: 'multiValue',
  schema: multiValue(''),
  create: (choose) => [choose.word()],
  edit(choose, draft, values) {
    deepStrictEqual(draft.values, values);
    const word = choose.word();
    draft.set(word);
    return [word];
  },
};

const setShape: Shape<string[], SetDraft<string>> = {
  name: 'set',
  schema: set(),
  create: (choose) => [...'xyz'].filter(() => choose.oneIn(2)),
  edit(choose, draft, value) {
    strictEqual(draft.size, value.length, 'the size of a set');
    const element = choose.of([...'xyz']);
    const others = value.filter((each) => each !== element);
    if (choose.oneIn(2)) {
      draft.delete(element);
      return others;
    }
    draft.add(element);
    return [...others, element].sort();
  },
};

const textShape: Shape<string, TextDraft> = {
  name: 'text',
  schema: text(),
  create: (choose) => (choose.oneIn(4) ? '' : choose.word()),
  edit(choose, draft, value) {
    const at = choose.upTo(value.length);
    const count = choose.upTo(value.length - at);
    const word = this.create(choose);
    draft.delete(at, count);
    draft.insert(at, word);
    return value.slice(0, at) + word + value.slice(at + count);
  },
  places: (_, path) => [{ kind: 'text', path }],
};

const richTextShape: Shape<Span[], RichTextDraft<string>> = {
  name: 'richText',
  schema: richText({ bold: 'expand' }),
  create: (choose) =>
    choose.several(0, 1, () => ({ text: choose.word(), marks: choose.of([{}, { bold: true }]) })),
  edit(choose, draft, value) {
    const characters = value.flatMap((span) => [...span.text].map((text) => ({ ...span, text })));
    const at = choose.upTo(characters.length);
    const count = choose.upTo(characters.length - at);
    let middle = textOf(characters.slice(at, at + count));
    if (choose.oneIn(2)) {
      middle = textShape.create(choose);
      draft.delete(at, count);
      draft.insert(at, middle);
    }
    const bold = choose.of([true, null]);
    draft.mark(at, middle.length, 'bold', bold);
    return joined(characters.toSpliced(at, count, { text: middle, marks: bold ? { bold } : {} }));
  },
  places: (_, path) => [{ kind: 'text', path }],
};

function joined(pieces: readonly Span[]): Span[] {
  const spans: Span[] = [];
  for (const { text, marks } of pieces.filter((piece) => piece.text !== '')) {
    const continues = spans.length > 0 && spans.at(-1)?.marks.bold === marks.bold;
    spans.push({ text: continues ? spans.pop()?.text + text : text, marks });
  }
  return spans;
}

/** The characters of a plain or rich text. */
export function textOf(value: unknown): string {
  return typeof value === 'string' ? value : (value as Span[]).map((span) => span.text).join('');
}

const paragraphs = listOf({
  ...groupOf({ text: richTextShape }),
  create: (choose) => ({ type: 'p', attrs: {}, text: richTextShape.create(choose), children: [] }),
});

const contentShape: Shape<unknown[], AnyListDraft & BlocksDraft> = {
  name: 'content',
  schema: content(editorSchema),
  create: paragraphs.create,
  edit(choose, draft, value) {
    const blocks = paragraphs.create(choose) as Block[];
    if (!blocks[0]?.text.length || choose.oneIn(2)) return paragraphs.edit(choose, draft, value);
    importContent(draft, exportContent(blocks, editorSchema));
    return blocks;
  },
  places: (_, path) => [{ kind: 'content', path }],
};

function groupOf(fields: Readonly<Record<string, Shape>>): Required<Shape<Fields, Fields>> {
  const entries = Object.entries(fields);
  const each = <T>(make: (shape: Shape) => T): Record<string, T> =>
    Object.fromEntries(entries.map(([name, shape]) => [name, make(shape)]));
  return {
    name: `{ ${entries.map(([name, shape]) => `${name}: ${shape.name}`).join(', ')} }`,
    schema: each(({ schema }) => schema),
    create: (choose) => each((shape) => shape.create(choose)),
    edit(choose, draft, value) {
      // The first field leads to the combination under test.
      const [name, shape] = choose.of([entries[0]!, ...entries]);
      const part = editPart(choose, shape, value[name], {
        draft: () => draft[name],
        assign: (given) => Object.assign(draft, { [name]: given }),
      });
      return { ...value, [name]: part };
    },
    places: (value, path) =>
      entries.flatMap(([name, shape]) => shape.places?.(value[name], [...path, name]) ?? []),
  };
}

function listOf(item: Shape): Required<Shape<unknown[], AnyListDraft>> {
  return {
    name: `list(${item.name})`,
    schema: list(item.schema),
    create: (choose) => choose.several(0, 2, () => item.create(choose)),
    edit(choose, draft, items) {
      strictEqual(draft.length, items.length, 'the length of a list');
      if (items.length === 0 || choose.oneIn(5)) {
        const index = choose.upTo(items.length);
        const added = item.create(choose);
        draft.insert(index, added);
        return items.toSpliced(index, 0, added);
      }

      const index = choose.upTo(items.length - 1);
      if (choose.oneIn(8)) {
        draft.delete(index);
        return items.toSpliced(index, 1);
      }
      if (choose.oneIn(5)) {
        const to = choose.upTo(items.length - 1);
        draft.move(index, to);
        return items.toSpliced(index, 1).toSpliced(to, 0, items[index]);
      }
      const part = editPart(choose, item, items[index], {
        draft: () => draft.at(index),
        assign: (given) => draft.set(index, given),
      });
      return items.with(index, part);
    },
    places: (items, path) => [
      { kind: 'list', path, item },
      ...items.flatMap((each, index) => item.places?.(each, [...path, index]) ?? []),
    ],
  };
}

function mapOf(entry: Shape): Shape<Fields, MapDraft<unknown, unknown>> {
  return {
    name: `map(${entry.name})`,
    schema: map(entry.schema),
    create: (choose) =>
      Object.fromEntries(choose.several(0, 2, () => [choose.of(MAP_KEYS), entry.create(choose)])),
    edit(choose, draft, value) {
      const keys = Object.keys(value).sort();
      deepStrictEqual([draft.size, draft.keys()], [keys.length, keys]);
      const key = choose.of(keys.length === 0 || choose.oneIn(4) ? MAP_KEYS : keys);
      if (!keys.includes(key)) {
        const added = entry.create(choose);
        draft.set(key, added);
        return { ...value, [key]: added };
      }

      const { [key]: old, ...others } = value;
      if (choose.oneIn(8)) {
        draft.delete(key);
        return others;
      }
      const part = editPart(choose, entry, old, {
        draft: () => (choose.oneIn(2) ? draft.get(key) : draft.getOrInsert(key)),
        assign: (given) => draft.set(key, given),
      });
      return { ...others, [key]: part };
    },
    places: (value, path) =>
      Object.entries(value).flatMap(([key, each]) => entry.places?.(each, [...path, key]) ?? []),
  };
}

function treeOf(fields: Readonly<Record<string, Shape>>): Shape<unknown[], AnyListDraft> {
  const node = groupOf(fields);
  const shape: Shape<Fields[], AnyListDraft> = {
    name: `tree(${node.name})`,
    schema: tree(node.schema as Record<string, Schema>),
    create: (choose) => (choose.oneIn(2) ? [] : (nodes.create(choose) as Fields[])),
    edit: (choose, draft, value) => nodes.edit(choose, draft, value) as Fields[],
    places: (value, path) => nodes.places(value, path),
  };
  const nodes = listOf(groupOf({ ...fields, children: shape }));
  return shape;
}

const LEAVES: readonly Shape[] = [
  { name: "''", schema: '', create: (choose) => choose.word() },
  { name: 'lww', schema: lww(null), create: (choose) => choose.of([null, [1], { a: { b: 2 } }]) },
  { name: 'max', schema: max(), create: (choose) => choose.serial() },
  counterShape,
  multiValueShape,
  setShape,
  textShape,
  richTextShape,
  contentShape,
];

const id: Shape = { name: 'id', schema: '', create: (choose) => `id${choose.serial()}` };

/**
 * Every field type inside every sequence of up to `depth` containers. Without ids, the lists refuse
 * most assignments.
 */
function nestings(depth: number, hasIds: boolean): readonly Shape[] {
  if (depth === 0) return LEAVES;
  const containers = (inner: Shape): Shape[] => [
    listOf(hasIds ? groupOf({ inner, id }) : inner),
    mapOf(inner),
    treeOf(hasIds ? { data: inner, id } : { data: inner }),
    groupOf({ inner }),
  ];
  return [...LEAVES, ...nestings(depth - 1, hasIds).flatMap(containers)];
}

const NESTINGS = nestings(3, false);
const NESTINGS_WITH_IDS = nestings(3, true);
/** Coprime with the number of nestings, so that a few consecutive seeds spread over all of them. */
const STRIDE = 292;

/** A document's schema. In any 765 consecutive seeds, `main` is each of the nestings once. */
export function documentShape(seed: number, choose: Choices): Required<Shape<Fields, Fields>> {
  return groupOf({
    main: NESTINGS[(seed * STRIDE) % NESTINGS.length]!,
    other: choose.of(NESTINGS_WITH_IDS),
  });
}
