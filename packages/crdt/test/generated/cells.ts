/**
 * Splits a document's value into *cells*, the smallest parts that one user can write: a register, a
 * key, an item or a word. A cell's name does not change when list items move.
 */
import { partsOf } from '../../src/document/api/document.ts';
import { ListField } from '../../src/document/fields/list.ts';
import { MapField } from '../../src/document/fields/map.ts';
import type { Field } from '../../src/document/fields/schema.ts';
import { TextField } from '../../src/document/fields/text-field.ts';
import { all, type Container, type Item } from '../../src/document/state/contents.ts';
import type { Document, DocumentSchema, Path, Span } from '../../src/document.ts';
import { ContentField } from '../../src/editors/prosemirror/content.ts';
import type { Block } from '../../src/prosemirror.ts';
import { wordsIn } from './choices.ts';

export interface Cell {
  readonly kind: 'container' | 'register' | 'word';
  /** Of a word, its marks. Of a `content()` field, the keys of its blocks. */
  readonly value: string;
  readonly at: Location;
  /** Of a map, its stored form. */
  readonly map?: Container | undefined;
}

interface Location {
  /** The names of the cells that contain this one. */
  readonly containers: readonly string[];
  readonly path: Path;
}

export type Cells = ReadonlyMap<string, Cell>;

const known: WeakMap<object, Cells> = new WeakMap();

export function cellsOf(document: Document<DocumentSchema>): Cells {
  const { value } = document;
  if (!known.has(value)) known.set(value, readCells(document));
  return known.get(value)!;
}

function readCells(document: Document<DocumentSchema>): Cells {
  const { state, commits, schema } = partsOf(document);
  const { graph } = commits;
  const cells = new Map<string, Cell>();
  const add = (name: string, cell: Cell): void => {
    if (cells.has(name)) throw new Error(`${name} appears twice`);
    cells.set(name, cell);
  };

  const visit = (field: Field, item: Item, value: unknown, name: string, at: Location): void => {
    const isText = field instanceof TextField || field instanceof ContentField;
    const isSet = field.constructor.name === 'SetField';
    if (!field.step && !isText && !isSet) {
      add(name, { kind: 'register', value: JSON.stringify(value), at });
      return;
    }

    const blocks = field instanceof ContentField ? (value as Block[]) : undefined;
    const keys = blocks?.map((block) => document.keyOf(block)) ?? [];
    const map = field instanceof MapField ? state.container(item, field.key) : undefined;
    add(name, { kind: 'container', value: keys.join(), at, map });
    const inside = { path: at.path, containers: [...at.containers, name] };

    for (const element of isSet ? (value as string[]) : []) {
      add(`${name}/${element}`, { kind: 'register', value: '', at: inside });
    }
    if (isText) add(`${name}/text`, { kind: 'register', value: JSON.stringify(value), at: inside });
    for (const { text, marks } of isText ? spansOf(value, blocks) : []) {
      const cell: Cell = { kind: 'word', value: JSON.stringify(marks), at: inside };
      for (const word of wordsIn(text)) add(word, cell);
    }
    for (const [key, part] of field.step ? Object.entries(value as object) : []) {
      const [owner, inner] = field.step!(state, item, key) as [Item, Field];
      const isItem = field instanceof ListField;
      const path = [...at.path, isItem ? Number(key) : key];
      const partName = isItem
        ? `${graph.replicaOf(owner.id)}.${graph.sequenceOf(owner.id)}`
        : `${name}/"${key}"`;
      visit(inner, owner, part, partName, { path, containers: inside.containers });
    }
  };

  visit(schema, state.root, document.value, '', { containers: [], path: [] });
  return cells;
}

function spansOf(value: unknown, blocks: readonly Block[] | undefined): readonly Span[] {
  if (typeof value === 'string') return [{ text: value, marks: {} }];
  return blocks?.flatMap(({ text }) => text) ?? (value as Span[]);
}

/**
 * Returns the names of the map entries that were ever deleted. No value shows a key that one change
 * has both created and deleted.
 */
export function deletedEntriesOf(document: Document<DocumentSchema>): string[] {
  return [...readCells(document)].flatMap(([name, { map }]) =>
    [...(map?.entries ?? [])]
      .filter(([, entries]) => all(entries).some(({ exists }) => !exists))
      .map(([key]) => `${name}/"${key}"`),
  );
}

/** Returns the name of the field or item at a path. */
export function cellAt(cells: Cells, path: Path): string {
  const wanted = JSON.stringify(path);
  return [...cells].find(([, { at }]) => JSON.stringify(at.path) === wanted)![0];
}

/** Returns the names of the cells that were added, removed or changed. */
export function changedCells(before: Cells, after: Cells): Set<string> {
  const names = [...before.keys(), ...after.keys()];
  return new Set(names.filter((name) => before.get(name)?.value !== after.get(name)?.value));
}
