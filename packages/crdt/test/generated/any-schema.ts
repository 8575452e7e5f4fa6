/**
 * Runs a generated schema (shapes.ts) through the calls that take a document or a path. Two replicas
 * take random steps, and a room that prunes then hosts the result. A local edit must match the plain
 * model, a replica must always equal a freshly loaded copy, and no word may be lost (ledger.ts).
 * Concurrent assignments (assignments.ts) and editors in tabs (tabs.ts) follow the random steps.
 */
import { deepStrictEqual, ok, strictEqual, throws } from 'node:assert';
import { ManualClock } from '@ds/clock/memory';
import { messageOf } from '@ds/internal';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { BASE } from '../../src/document/history/commits.ts';
import {
  anchorAt,
  Document,
  type DocumentSchema,
  mergeUpdates,
  type Path,
  positionOf,
  pruning,
} from '../../src/document.ts';
import { joinRoom, Rooms } from '../../src/rooms.ts';
import { unreportedChange } from '../document/unreported-change.ts';
import { type Program, raceAssignment } from './assignments.ts';
import { type Cells, cellsOf, changedCells, deletedEntriesOf } from './cells.ts';
import { Choices } from './choices.ts';
import { Ledger } from './ledger.ts';
import { pruneAll, syncAll } from './replicas.ts';
import { documentShape, listDraftAt, type Place, partAt, textOf } from './shapes.ts';
import { openEditor, switchTabs } from './tabs.ts';

type AnyDocument = Document<DocumentSchema>;
type Step = (document: AnyDocument, other: AnyDocument) => unknown;

export type SchemaCoverage = Record<
  | 'edits'
  | 'moves'
  | 'anchors'
  | 'editors'
  | 'earlyEditors'
  | 'prunes'
  | 'roomPrunes'
  | 'assignments'
  | 'movedTabs'
  | 'removedTabs',
  number
>;

const STEPS = 40;
const ASSIGNMENTS = 4;
const STEPS_THAT_MERGE = ['merge', 'prune', 'history'];
const PRUNE_AFTER_MS = 60_000;

export async function runSchema(seed: number): Promise<SchemaCoverage> {
  const program = new SchemaProgram(seed);
  try {
    await program.run();
  } catch (cause) {
    throw new Error(`${program.shape.name}, ${program.step}: ${messageOf(cause)}`, { cause });
  }
  return program.covered;
}

class SchemaProgram {
  readonly covered: SchemaCoverage = {
    edits: 0,
    moves: 0,
    anchors: 0,
    editors: 0,
    earlyEditors: 0,
    prunes: 0,
    roomPrunes: 0,
    assignments: 0,
    movedTabs: 0,
    removedTabs: 0,
  };
  readonly shape: ReturnType<typeof documentShape>;
  step = '';
  readonly #choose: Choices;
  readonly #schema: DocumentSchema;
  readonly #documents: AnyDocument[];
  /** Earlier versions with their values, since the history was last pruned. */
  #past: { version: ReturnType<AnyDocument['version']>; value: unknown }[] = [];

  readonly #ledger: Ledger = new Ledger();

  #hasUndone = false;

  constructor(seed: number) {
    this.#choose = new Choices(seed);
    this.shape = documentShape(seed, this.#choose);
    this.#schema = { ...(this.shape.schema as DocumentSchema), touched: 0 };
    this.#documents = [this.#open(), this.#open()];
    this.#documents.forEach(checkReportedPaths);
  }

  async run(): Promise<void> {
    const choose = this.#choose;
    for (let count = 0; count < STEPS; count += 1) {
      const [document, other] = choose.oneIn(2) ? this.#documents : this.#documents.toReversed();
      const name = choose.oneIn(3) ? 'edit' : choose.of(Object.keys(this.#steps));
      this.step = `step ${count} (${name})`;
      const before = cellsOf(document!);
      await this.#steps[name]!(document!, other!);
      if (!STEPS_THAT_MERGE.includes(name)) this.#record(before, cellsOf(document!));
      if (choose.oneIn(4)) deepStrictEqual(this.#open(document).value, document!.value);
    }

    this.step = 'the last merge';
    syncAll(this.#documents);
    deepStrictEqual(this.#documents[0]!.value, this.#documents[1]!.value);
    this.#ledger.delete(deletedEntriesOf(this.#documents[0]!));
    this.#ledger.check([...cellsOf(this.#documents[0]!).keys()]);

    await this.#assignAndSwitchTabs();
    this.step = 'the room';
    await this.#host();
  }

  /** Enters a local change in the ledger. */
  #record(before: Cells, after: Cells): void {
    const changed = [...changedCells(before, after)];
    this.#ledger.delete(
      changed.filter((name) => !after.has(name) || before.get(name)?.kind === 'container'),
    );
    for (const [name, { kind, at }] of after) {
      if (kind === 'word') this.#ledger.write(name, at.containers);
      else if (kind === 'container') this.#ledger.place(name, at.containers);
    }
  }

  async #assignAndSwitchTabs(): Promise<void> {
    const [mine, theirs] = this.#documents as [AnyDocument, AnyDocument];
    const program: Program = {
      choose: this.#choose,
      shape: this.shape,
      open: (source) => this.#open(source),
      edit: (document) => this.#edit(document),
    };

    this.step = 'the assignments';
    for (let count = 0; count < ASSIGNMENTS; count += 1) {
      if (raceAssignment(program, mine, theirs)) this.covered.assignments += 1;
    }

    this.step = 'the tabs';
    const { moved, removed } = await switchTabs(program, mine, theirs);
    this.covered.movedTabs += moved;
    this.covered.removedTabs += removed;
  }

  readonly #steps: Readonly<Record<string, Step>> = {
    edit: (document) => this.#edit(document),
    move: (document) => this.#moveBetweenLists(document),
    undo: (document) => {
      this.#hasUndone = true;
      document.undo();
    },
    redo: (document) => document.redo(),
    merge: (document, other) => {
      const known = document.version();
      document.apply(mergeUpdates([other.updateSince(known), other.updateSince(known, 30)]));
    },
    undoEdit: (document) => {
      const { value: before, edits } = document;
      this.#edit(document);
      const after = document.value;
      if (document.edits === edits) return;
      document.undo();
      // The edit may have revived an undone map entry that holds others' edits, which undo keeps.
      deepStrictEqual(
        this.#hasUndone ? withKeysOf(before, document.value) : document.value,
        before,
      );
      document.redo();
      deepStrictEqual(document.value, after);
    },
    rollBack: (document) => {
      const before = document.value;
      const change = (): unknown =>
        document.change((draft) => {
          this.shape.edit(this.#choose, draft, before);
          throw new Error('cancelled');
        });
      throws(change, /cancelled/);
      deepStrictEqual(document.value, before);
    },
    reload: (document) => {
      const loaded = Document.load(document.save(), this.#options());
      const path = this.#anyPath(document.value);
      deepStrictEqual(loaded.valueAt(path), partAt(document.value, path));
      deepStrictEqual(loaded.value, document.value);
      checkReportedPaths(loaded);
      this.#documents[this.#documents.indexOf(document)] = loaded;
    },
    prune: (document) => {
      if (pruneAll(document, this.#documents, (each) => this.#touch(each)) > 0)
        this.covered.prunes += 1;
      this.#past = [];
      deepStrictEqual(this.#open(document).value, document.value);
    },
    history: (document) => {
      syncAll(this.#documents);
      for (const { version, value } of this.#past.splice(0).slice(-2))
        deepStrictEqual(document.at(version), value);
    },
    anchor: (document) => this.#withText(document, (field) => this.#checkAnchor(document, field)),
    editor: (document) => this.#withText(document, (field) => this.#checkEditor(document, field)),
  };

  #options() {
    return { replica: this.#choose.serial(), schema: this.#schema, pruning };
  }

  #open(source?: AnyDocument): AnyDocument {
    const document = new Document(this.#options());
    if (source) document.apply(source.updateSince());
    return document;
  }

  #touch(document: AnyDocument): void {
    document.change((draft) => Object.assign(draft, { touched: this.#choose.serial() }));
  }

  #edit(document: AnyDocument): void {
    let model: Record<string, unknown> = document.value;
    document.change((draft) => {
      do model = this.shape.edit(this.#choose, draft, model);
      while (this.#choose.oneIn(2));
    });
    deepStrictEqual(document.value, model);
    this.#past.push({ version: document.version(), value: model });
    this.covered.edits += 1;
  }

  /** Moves an item, which is given as its value, and must keep its key. */
  #moveBetweenLists(document: AnyDocument): void {
    const lists = this.shape.places(document.value, []).filter(({ kind }) => kind === 'list');
    if (lists.length === 0) return;
    const from = this.#choose.of(lists);
    const to = this.#choose.of(lists.filter(({ item }) => item === from.item));
    const path = [...from.path, 0];
    const item = document.valueAt(path);
    const isIntoItself = path.every((step, nth) => step === to.path[nth]);
    if (typeof item !== 'object' || item === null || isIntoItself) return;

    const model: unknown = JSON.parse(JSON.stringify(document.value));
    const target = partAt(model, to.path) as unknown[];
    target.unshift((partAt(model, from.path) as unknown[]).shift());
    const key = document.keyOf(item);
    document.change((draft) => listDraftAt(draft, to.path).move(item, 0));
    deepStrictEqual([document.value, document.keyOf(item)], [model, key]);
    this.covered.moves += 1;
  }

  #anyPath(value: unknown): Path {
    const entries = typeof value === 'object' ? Object.entries(value ?? {}) : [];
    if (entries.length === 0 || this.#choose.oneIn(6)) return [];
    const [key, part] = this.#choose.of(entries);
    return [Array.isArray(value) ? Number(key) : key, ...this.#anyPath(part)];
  }

  #withText(document: AnyDocument, check: (field: Place) => unknown): unknown {
    const fields = this.shape.places(document.value, []).filter(({ kind }) => kind !== 'list');
    return fields.length > 0 && check(this.#choose.of(fields));
  }

  #checkAnchor(document: AnyDocument, field: Place): void {
    const path = field.kind === 'text' ? field.path : [...field.path, this.#choose.upTo(1), 'text'];
    const value = document.valueAt(path);
    if (value === undefined) return;
    const position = this.#choose.upTo(textOf(value).length);
    const anchor = anchorAt(document, path, position, this.#choose.of(['left', 'right'] as const));
    deepStrictEqual(positionOf(this.#open(document), anchor), { path, position });
    this.covered.anchors += 1;
  }

  /** A new tab opens an editor, and types. Without an index in its path, it opens before any data. */
  async #checkEditor(source: AnyDocument, field: Place): Promise<void> {
    const isEarly = field.path.every((step) => typeof step === 'string');
    const tab = this.#open(isEarly ? undefined : source);
    const editor = openEditor(tab, field);
    await Promise.resolve();
    if (tab.valueAt(field.path) === undefined) {
      editor.type('early');
      strictEqual(tab.edits, 0, 'an editor has written before its entry arrived');
      this.covered.earlyEditors += 1;
    }

    tab.apply(source.updateSince());
    const before = editor.shown();
    strictEqual(before, editor.storedIn(source));
    editor.type('typed');
    source.apply(tab.updateSince(source.version()));
    deepStrictEqual(
      [editor.shown(), editor.storedIn(source)],
      [`typed${before}`, `typed${before}`],
    );
    this.covered.editors += 1;
  }

  /** The server and a client take turns, until the server has pruned the first edits of both. */
  async #host(): Promise<void> {
    const clock = new ManualClock();
    const network = new MemoryNetwork({ clock });
    const failures: unknown[] = [];
    const rooms = new Rooms({
      transport: network.join('server'),
      store: new MemoryStore(),
      clock,
      random: this.#choose.random,
      access: () => 'write',
      pruneAfterMs: PRUNE_AFTER_MS,
      onFailure: (error) => void failures.push(error),
    });
    const transport = network.join('client');
    const visit = async (document: AnyDocument): Promise<void> => {
      const room = joinRoom(document, { name: 'room', transport, clock });
      await clock.run(500);
      this.#edit(document);
      this.#touch(document);
      await clock.run(500);
      deepStrictEqual([room.status.isSaved, room.status.problem], [true, undefined]);
      deepStrictEqual(rooms.value('room', this.#schema), document.value);
      room.leave();
    };

    const owner = this.#open();
    let model: Record<string, unknown> = owner.value;
    await rooms.change('room', this.#schema, (draft) => {
      for (let count = 0; count < 10; count += 1) {
        model = this.shape.edit(this.#choose, draft, model);
      }
    });
    deepStrictEqual(rooms.value('room', this.#schema), model);
    for (let period = 0; period < 4; period += 1) {
      await visit(owner);
      clock.advance(PRUNE_AFTER_MS);
    }
    const newcomer = this.#open();
    await visit(newcomer);
    await visit(owner);

    if (newcomer.updateSince()[0] === BASE) this.covered.roomPrunes += 1;
    await rooms.close();
    deepStrictEqual(failures, []);
  }
}

/** Returns `value` without the map entries that `model` lacks. */
function withKeysOf(model: unknown, value: unknown): unknown {
  if (!(model instanceof Object && value instanceof Object)) return value;
  const part = (key: string | number): unknown =>
    withKeysOf(partAt(model, [key]), partAt(value, [key]));
  if (Array.isArray(value)) return value.map((_, index) => part(index));
  return Object.fromEntries(Object.keys(model).map((key) => [key, part(key)]));
}

/** The outermost paths that a listener gets must exist, and together cover the change. */
function checkReportedPaths(document: AnyDocument): void {
  let before = document.value;
  document.onChange(({ paths }) => {
    const reported = new Set(paths.map((path) => JSON.stringify(path)));
    for (const path of paths) {
      if (path.some((_, length) => reported.has(JSON.stringify(path.slice(0, length))))) continue;
      ok(partAt(document.value, path) !== undefined, `there is no ${JSON.stringify(path)}`);
    }
    deepStrictEqual(
      { unreported: unreportedChange(before, document.value, reported) },
      { unreported: undefined },
    );
    before = document.value;
  });
}
