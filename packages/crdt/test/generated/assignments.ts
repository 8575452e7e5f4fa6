/**
 * One replica assigns a value that it derived from what it read, while another edits. What only the
 * other has written must keep its value.
 */
import { deepStrictEqual, strictEqual } from 'node:assert';
import type { Document, DocumentSchema, Path } from '../../src/document.ts';
import { type Cells, cellAt, cellsOf, changedCells, deletedEntriesOf } from './cells.ts';
import type { Choices } from './choices.ts';
import { isRefused } from './refusals.ts';
import { syncAll } from './replicas.ts';
import type { documentShape } from './shapes.ts';

type AnyDocument = Document<DocumentSchema>;
type Fields = Readonly<Record<string, unknown>>;

/** What the steps of a generated program (any-schema.ts) can use. */
export interface Program {
  readonly choose: Choices;
  readonly shape: ReturnType<typeof documentShape>;
  /** Returns a new replica with the history of `source`. */
  open(source: AnyDocument): AnyDocument;
  /** Makes random edits through drafts. */
  edit(document: AnyDocument): void;
}

interface Assignment {
  /** The top-level fields to assign. */
  readonly fields: Fields;
  /** The cells after the equivalent edit of a draft. */
  readonly intended: Cells;
  /** The list whose order it changes, which the cells do not show. */
  readonly reordered?: Path;
}

const ASSIGNMENTS: Readonly<
  Record<string, (program: Program, document: AnyDocument) => Assignment | undefined>
> = {
  /** As in `{ ...order, prices: { ...order.prices, apple: 10 } }`. */
  spread({ choose, shape, open }, document) {
    const { value } = document;
    const scratch = open(document);
    let edited: Fields = value;
    scratch.change((draft) => (edited = shape.edit(choose, draft, value)));
    return { fields: fieldsThatDiffer(value, edited), intended: cellsOf(scratch) };
  },

  reversed({ choose, shape }, document) {
    const { value } = document;
    const lists = shape.places(value, []).filter(({ kind }) => kind !== 'text');
    if (lists.length === 0) return undefined;
    const { path } = choose.of(lists);
    const fields = fieldsThatDiffer(value, withReversed(value, path) as Fields);
    return { fields, intended: cellsOf(document), reordered: path };
  },

  restored({ choose, shape }, document) {
    const { value } = document;
    const version = document.version();
    const intended = cellsOf(document);
    document.change((draft) => shape.edit(choose, draft, value));
    const earlier: Fields = document.at(version);
    const names = Object.keys(fieldsThatDiffer(value, document.value));
    return { fields: Object.fromEntries(names.map((name) => [name, earlier[name]])), intended };
  },
};

/** Returns whether the other replica's edits had anything to check. */
export function raceAssignment(program: Program, mine: AnyDocument, theirs: AnyDocument): boolean {
  const { choose } = program;
  syncAll([mine, theirs]);
  const [kind, prepare] = choose.of(Object.entries(ASSIGNMENTS));
  const assignment = prepare(program, mine);
  if (assignment === undefined) return false;
  syncAll([mine, theirs]);

  const { value } = mine;
  const base = cellsOf(mine);
  const fields = choose.oneIn(2) ? assignment.fields : structuredClone(assignment.fields);
  if (isRefused(() => mine.change((draft) => Object.assign(draft, fields)))) {
    deepStrictEqual(mine.value, value);
    return false;
  }
  // No assignment can lower a `max()`.
  if (kind !== 'restored' || !program.shape.name.includes('max')) {
    deepStrictEqual(mine.value, { ...mine.value, ...fields });
  }

  choose.several(1, 3, () => program.edit(theirs));
  const edited = cellsOf(theirs);
  const deleted = deletedEntriesOf(theirs);
  syncAll([mine, theirs]);
  const merged = cellsOf(mine);

  const isContested = contestedBy(assignment, base, { edited, deleted });
  const checked = [...changedCells(base, edited)].filter((name) => !isContested(name));
  for (const name of checked) {
    const cell = edited.get(name) ?? base.get(name)!;
    // A concurrent mark may cover a new word.
    const part = base.has(name) || cell.kind !== 'word' ? 'value' : 'kind';
    const message = `a ${kind} value has reverted an edit of ${JSON.stringify(cell.at.path)}`;
    strictEqual(merged.get(name)?.[part], edited.get(name)?.[part], message);
  }
  return checked.length > 0;
}

/** Returns a test of whether the assignment was meant to change a cell, or one around or inside it. */
function contestedBy(
  { intended, reordered }: Assignment,
  base: Cells,
  { edited, deleted }: { edited: Cells; deleted: readonly string[] },
): (name: string) => boolean {
  const assigned = changedCells(base, intended);
  const around = new Set<string>();
  for (const name of [...assigned]) {
    const { containers, path } = (base.get(name) ?? intended.get(name)!).at;
    for (const container of containers) around.add(container);
    // An object with a new id is a new item.
    if (path.at(-1) === 'id') assigned.add(containers.at(-1)!);
  }
  // A move within a list changes no cell, but is an edit of all that contains the list.
  for (const [name, { at }] of base) {
    const isMoved = intended.has(name) && intended.get(name)!.at.path.at(-1) !== at.path.at(-1);
    if (isMoved) for (const container of at.containers) around.add(container);
  }
  if (reordered) {
    const list = cellAt(base, reordered);
    for (const name of [list, ...base.get(list)!.at.containers]) around.add(name);
    assigned.add(`${list}/text`);
  }

  // An edit inside a map entry may keep the entry that the other replica has deleted.
  const isContested = (name: string): boolean =>
    assigned.has(name) || (around.has(name) && (!edited.has(name) || deleted.includes(name)));
  return (name) => {
    const containers = [base, edited].flatMap((cells) => cells.get(name)?.at.containers ?? []);
    return around.has(name) || [name, ...containers].some(isContested);
  };
}

function fieldsThatDiffer(before: Fields, after: Fields): Fields {
  return Object.fromEntries(Object.entries(after).filter(([name, part]) => part !== before[name]));
}

function withReversed(value: unknown, [step, ...rest]: Path): unknown {
  if (step === undefined) return (value as unknown[]).toReversed();
  const part = withReversed((value as Fields)[step], rest);
  return Array.isArray(value)
    ? value.with(step as number, part)
    : { ...(value as Fields), [step]: part };
}
