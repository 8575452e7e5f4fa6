/** Concurrent edits of tables. test/generated/table-histories.ts has the generated ones. */
import { type Node, Schema } from 'prosemirror-model';
import { type Command, TextSelection } from 'prosemirror-state';
import * as tables from 'prosemirror-tables';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { State } from '../../src/document/state/state.ts';
import { Document, list } from '../../src/document.ts';
import { BlockIdentities } from '../../src/editors/prosemirror/sequence/block-identities.ts';
import { content, exportContent, importContent } from '../../src/prosemirror.ts';
import { pruneAll } from '../generated/replicas.ts';
import { lineEnds, SCHEMAS } from '../generated/table-commands.ts';
import golden from '../golden/tables-0.16.0.json' with { type: 'json' };
import { changeTree } from './stored-tree.ts';
import { sync, User } from './user.ts';

const PRICES = 'Item Count Price | Ink 3 12 | Pen 5 7';

/** Addresses a cell by its text. A table is written as `a b | c -`, where `-` is an empty cell. */
class TableUser extends User {
  constructor(replica: number, schema: Schema = SCHEMAS.blocks, saved?: Uint8Array) {
    super(replica, schema, [tables.tableEditing()], saved);
  }

  get table(): string {
    const textOf = (cell: Node): string => {
      const { colspan, rowspan } = cell.attrs;
      const text = cell.textBetween(0, cell.content.size, '¶') || '-';
      return colspan * rowspan > 1 ? `${text}(${rowspan}x${colspan})` : text;
    };
    const rows = this.state.doc.firstChild!.children;
    return rows.map((row) => row.children.map(textOf).join(' ')).join(' | ');
  }

  /** Puts the cursor at the end of a cell, and types there or runs a command. */
  at(row: number, column: number, ...edits: readonly (string | Command)[]): this {
    const position = this.#cellAt(row, column);
    const { doc, tr } = this.state;
    const end = doc.resolve(position + doc.nodeAt(position)!.nodeSize - 1);
    this.dispatch(tr.setSelection(TextSelection.near(end, -1)));
    for (const edit of edits) {
      if (typeof edit === 'string') this.edit((change) => change.insertText(edit));
      else edit(this.state, this.dispatch);
    }
    return this;
  }

  merge(from: readonly [number, number], to: readonly [number, number]): void {
    const selection = tables.CellSelection.create(
      this.state.doc,
      this.#cellAt(...from),
      this.#cellAt(...to),
    );
    this.dispatch(this.state.tr.setSelection(selection));
    tables.mergeCells(this.state, this.dispatch);
  }

  #cellAt(row: number, column: number): number {
    const { map, width } = tables.TableMap.get(this.state.doc.firstChild!);
    return 1 + map[row * width + column]!;
  }
}

const enter: Command = ({ selection, tr }, dispatch) => {
  dispatch!(tr.split(selection.from));
  return true;
};

function pageOf(table: string, schema = SCHEMAS.blocks): object {
  const cell = (text: string): Node => {
    const isText = schema.nodes.table_cell!.isTextblock;
    return schema.node(
      'table_cell',
      null,
      isText ? schema.text(text) : schema.node('p', null, schema.text(text)),
    );
  };
  const rows = table
    .split(' | ')
    .map((row) => schema.node('table_row', null, row.split(' ').map(cell)));
  return schema.node('doc', null, schema.node('table', null, rows)).toJSON();
}

const givenRow = (row: string) => ({
  type: 'table_row',
  children: row.split(' ').map((text) => ({ type: 'table_cell', children: [{ type: 'p', text }] })),
});

async function open(
  replicas = [1, 2],
  table = PRICES,
  schema = SCHEMAS.blocks,
): Promise<[TableUser, TableUser]> {
  const author = new Document({ replica: 9, schema: { body: content(schema) } });
  author.change(({ body }) => importContent(body, pageOf(table, schema)));
  const [ann, ben] = replicas.map((replica) => new TableUser(replica, schema, author.save()));
  await Promise.resolve();
  return [ann!, ben!];
}

/** Syncs, and returns the table that both users and a loaded copy then show. */
function merged(ann: TableUser, ben: TableUser): string {
  sync(ann, ben);
  const { schema, doc } = ann.state;
  const loaded = new TableUser(8, schema, ann.document.save()).document.value.body;
  expect([ben.state.doc.toJSON(), exportContent(loaded, schema)]).toEqual([
    doc.toJSON(),
    doc.toJSON(),
  ]);
  return ann.table;
}

type Edit = (user: TableUser) => unknown;

const addColour: Edit = (user) => user.at(0, 0, tables.addColumnAfter).at(0, 1, 'Colour');
const addNib: Edit = (user) => user.at(1, 0, tables.addRowAfter).at(2, 0, 'Nib').at(2, 2, '99');

afterEach(() => void vi.restoreAllMocks());

describe.each([[[1, 2]], [[2, 1]]])('between the replicas %j', (replicas) => {
  describe.each(['blocks', 'text'] as const)('in cells with %s', (cells) => {
    it.each<[string, Edit, Edit, string]>([
      [
        'a new row stays under its headings beside a new column',
        addColour,
        addNib,
        'Item Colour Count Price | Ink - 3 12 | Nib - - 99 | Pen - 5 7',
      ],
      [
        'the cell of a new last column stays in its row',
        (ann) => ann.at(0, 2, tables.addColumnAfter).at(1, 3, '19%'),
        addNib,
        'Item Count Price - | Ink 3 12 19% | Nib - 99 - | Pen 5 7 -',
      ],
      [
        'a new row follows a moved column',
        (ann) => ann.at(0, 0, tables.moveTableColumn({ from: 2, to: 0 })),
        addNib,
        'Price Item Count | 12 Ink 3 | 99 Nib - | 7 Pen 5',
      ],
      [
        'a deleted column takes the empty cell of a new row with it',
        (ann) => ann.at(0, 1, tables.deleteColumn),
        addNib,
        'Item Price | Ink 12 | Nib 99 | Pen 7',
      ],
      [
        'a deleted column stays for the value of a new row',
        (ann) => ann.at(0, 2, tables.deleteColumn),
        addNib,
        'Item Count - | Ink 3 - | Nib - 99 | Pen 5 -',
      ],
      [
        'what is typed in two cells of a deleted row stays in those',
        (ann) => ann.at(2, 0, tables.deleteRow),
        (ben) => ben.at(2, 1, '0').at(2, 2, '.5'),
        'Item Count Price | Ink 3 12 | - 0 .5',
      ],
    ])('%s', async (_, first, second, expected) => {
      const [ann, ben] = await open(replicas, PRICES, SCHEMAS[cells]);
      first(ann);
      second(ben);
      expect(merged(ann, ben)).toBe(expected);
    });

    it('two users who fill one vacant cell share it', async () => {
      const [ann, ben] = await open(replicas, PRICES, SCHEMAS[cells]);
      addColour(ann);
      addNib(ben);
      sync(ann, ben);
      for (const user of [ann, ben]) user.at(2, 1, 'red');
      const both = cells === 'text' ? 'redred' : 'red¶red';
      expect(merged(ann, ben)).toContain(`| Nib ${both} - 99 |`);
      ann.at(2, 1, '!');
      expect(merged(ann, ben)).toContain(`| Nib ${both}! - 99 |`);
    });
  });

  it.each<[string, Edit, Edit, string]>([
    [
      'two merges with one neighbour become their bounding rectangle',
      (ann) => ann.merge([1, 0], [1, 1]),
      (ben) => ben.merge([1, 1], [2, 1]),
      'Item Count Price | Ink¶3¶Pen¶5(2x2) 12 | 7',
    ],
    [
      'two merges into one cell do so too',
      (ann) => ann.merge([1, 0], [1, 1]),
      (ben) => ben.merge([1, 0], [2, 0]),
      'Item Count Price | Ink¶3¶Pen¶5(2x2) 12 | 7',
    ],
    [
      'lines that Enter adds in two cells of a deleted row stay in those',
      (ann) => ann.at(2, 0, tables.deleteRow),
      (ben) => ben.at(2, 1, enter, 'a').at(2, 2, 'b', enter, 'c'),
      'Item Count Price | Ink 3 12 | - a b¶c',
    ],
    [
      "a program's new row stays under its headings",
      addColour,
      (ben) => ben.document.change(({ body }) => body.at(0).children.push(givenRow('Nib 2 99'))),
      'Item Colour Count Price | Ink - 3 12 | Pen - 5 7 | Nib - 2 99',
    ],
  ])('%s', async (_, first, second, expected) => {
    const [ann, ben] = await open(replicas);
    first(ann);
    second(ben);
    // The order of the blocks in a merged cell depends on the replica ids.
    const sorted = (table: string): string =>
      table.replace(/[^ ]+(?=\(2x2)/, (text) => text.split('¶').sort().join());
    expect(sorted(merged(ann, ben))).toBe(sorted(expected));
  });

  describe('text that has outlived its row', () => {
    it('takes what is typed at its end during an edit of the next cell', async () => {
      const [ann, ben] = await open(replicas);
      ann.at(2, 0, tables.deleteRow);
      ben.at(2, 1, '0').at(2, 2, '.5');
      sync(ann, ben);
      ann.at(2, 2, '!');
      ben.at(2, 1, '1');
      // Both have stored a paragraph for each text, of which one stays blank.
      expect(merged(ann, ben).replaceAll('¶', '')).toBe('Item Count Price | Ink 3 12 | - 01 .5!');
    });

    it('stays behind the text that an undo restores, after an edit of the table', async () => {
      const [ann, ben] = await open(replicas);
      ann.at(2, 0, tables.deleteRow);
      ben.at(2, 2, '0');
      sync(ann, ben);
      ben.at(2, 2, '!');
      sync(ann, ben);
      ann.undo();
      expect(merged(ann, ben).replaceAll('¶', '')).toBe('Item Count Price | Ink 3 12 | Pen 5 70!');
    });
  });

  it('text that has outlived its paragraph takes what is typed at its end', async () => {
    const [ann, ben] = await open(replicas, 'a b');
    ann.at(0, 0, enter, 'x').at(0, 1, enter, 'y');
    sync(ann, ben);
    const lines = (user: TableUser) => lineEnds(user.state.doc);
    // Ann deletes `x` and `b`, the two paragraphs at the border of the cells.
    for (const end of lines(ann).slice(1, 3).reverse())
      ann.edit((tr) => tr.delete(end - 2, end + 1));
    for (const end of lines(ben).slice(1, 3).reverse()) ben.edit((tr) => tr.insertText('1', end));
    expect(merged(ann, ben)).toBe('a¶1 1¶y');

    ann.edit((tr) => tr.insertText('3', lines(ann)[2]!));
    ben.edit((tr) => tr.insertText('2', lines(ben)[1]!));
    expect(merged(ann, ben).replaceAll('¶', '')).toBe('a12 13y');
  });

  it('a vacant cell that two users store has the attributes of both', async () => {
    const [ann, ben] = await open(replicas);
    addColour(ann);
    addNib(ben);
    sync(ann, ben);
    ann.at(2, 1, tables.setCellAttr('colwidth', [80]));
    ben.at(2, 1, 'red');
    sync(ann, ben);
    const shown = () => ann.document.value.body[0]!.children[2]!.children[1]!.attrs;
    expect(shown()).toEqual({ colwidth: [80] });

    // This stores the two cells as one.
    ann.at(3, 0, tables.addRowAfter);
    expect(shown()).toEqual({ colwidth: [80] });
    ann.undo();
    ann.document.change(({ body }) => {
      body.at(0).children.at(2).children.at(1).attrs.delete('colwidth');
    });
    expect(shown()).toEqual({});
  });

  it.each([
    ['renumbers the rows', '1 Ink | 2 Pen', '1 Nib | 2 Ink | 3 Pen'],
    ['also replaces most names', '1 Ink | 2 Pen | 3 Cap', '1 Pen | 2 Gum | 3 Nib'],
    [
      'adds a row to repeated values',
      'a Ink | b Pen | a Pen | b Ink',
      'a a | a Ink | b Pen | a Pen | b Ink',
    ],
  ])('typing stays with its text if an import %s', async (_, before, after) => {
    const [ann, ben] = await open(replicas, before);
    ann.document.change(({ body }) => importContent(body, pageOf(after)));
    ben.at(1, 1, 'cil');
    expect(merged(ann, ben)).toBe(after.replace('Pen', 'Pencil'));
  });

  it('rows keep their order if one is added while the columns are moved', async () => {
    const [ann, ben] = await open(replicas, 'a b c | d e f');
    ann.at(0, 2, tables.deleteColumn).at(0, 0, tables.addRowAfter).at(1, 0, 'new');
    ben.at(0, 0, tables.moveTableColumn({ from: 2, to: 0 }));
    expect(merged(ann, ben)).toBe('a b | new - | d e');
  });

  it('a row that is moved into the header keeps the cell of a new column', async () => {
    const [ann, ben] = await open(replicas, 'a b | c d');
    ann.at(0, 0, tables.toggleHeaderRow);
    sync(ann, ben);
    ann.at(0, 0, tables.moveTableRow({ from: 1, to: 0 }));
    ben.at(1, 1, tables.addColumnAfter).at(1, 2, 'new');
    expect(merged(ann, ben)).toBe('c d new | a b -');
  });

  it('a table without keys gets the same ones from two concurrent first edits', async () => {
    const [ann, ben] = replicas.map((replica) => new TableUser(replica)) as [TableUser, TableUser];
    await Promise.resolve();
    changeTree(ann.document, (body) =>
      body.push({ type: 'table', children: PRICES.split(' | ').map(givenRow) }),
    );
    sync(ann, ben);
    addColour(ann);
    addNib(ben);
    expect(merged(ann, ben)).toBe('Item Colour Count Price | Ink - 3 12 | Nib - - 99 | Pen - 5 7');
  });
});

it('a merged cell has the widths of the columns that it still spans', async () => {
  const [ann, ben] = await open([1, 2], 'a b c | d e f');
  ann.document.change(({ body }) => {
    for (const row of body.at(0).children) {
      for (const nth of [0, 1, 2]) row.children.at(nth).attrs.set('colwidth', [100 * (nth + 1)]);
    }
  });
  sync(ann, ben);
  ann.merge([0, 0], [0, 2]);
  ben.at(1, 0, tables.deleteColumn);
  sync(ann, ben);
  const shown = () => ben.document.value.body[0]!.children[0]!.children[0]!.attrs;
  expect(shown()).toEqual({ colspan: 2, colwidth: [200, 300] });

  // This stores the table as it is shown.
  ann.document.change(({ body }) => body.at(0).children.push(givenRow('g h')));
  sync(ann, ben);
  expect(shown()).toEqual({ colspan: 2, colwidth: [200, 300] });
});

it('a deleted table is shown while it has a blank row, and can be deleted again', async () => {
  const [ann, ben] = await open();
  const line = (text: string) => ({ type: 'p', text });
  ann.document.change(({ body }) => body.push(line('below')));
  sync(ann, ben);
  const deleteTable = () => ann.edit((tr) => tr.delete(0, tr.doc.firstChild!.nodeSize));
  deleteTable();
  ben.at(1, 0, tables.addRowAfter);
  expect(merged(ann, ben)).toBe('- - -');
  deleteTable();
  sync(ann, ben);
  expect(ben.shown).toBe('p("below")');
});

describe('a deleted or undone row', () => {
  it("is shown only while it holds a colleague's text", async () => {
    const [ann, ben] = await open();
    ann.at(1, 0, tables.addRowAfter);
    sync(ann, ben);
    ben.at(2, 2, '99');
    ann.undo();
    expect(merged(ann, ben)).toBe('Item Count Price | Ink 3 12 | - - 99 | Pen 5 7');
    ben.undo();
    expect(merged(ann, ben)).toBe(PRICES);
  });

  it('does not vanish under a user who erases that text', async () => {
    const [ann, ben] = await open();
    ann.at(2, 0, tables.deleteRow);
    ben.at(2, 2, '0');
    sync(ann, ben);
    ben.at(2, 2).edit((tr) => tr.delete(tr.selection.from - 1, tr.selection.from));
    expect(merged(ann, ben)).toBe('Item Count Price | Ink 3 12 | - - -');
  });

  it('keeps its place through pruning', async () => {
    const [ann, ben] = await open();
    ann.at(1, 0, tables.deleteRow);
    ben.at(1, 1, '0');
    const touch = (document: TableUser['document']): void =>
      void document.change(({ body }) => body.push({ type: 'p' }));
    expect(pruneAll(ann.document, [ann.document, ben.document], touch)).toBeGreaterThan(0);
    expect(merged(ann, ben)).toBe('Item Count Price | - 0 - | Pen 5 7');
  });

  it('does not keep its card alive', () => {
    const document = new Document({
      replica: 1,
      schema: { cards: list({ body: content(SCHEMAS.blocks) }) },
    });
    document.change(({ cards }) => cards.push({}));
    document.change(({ cards }) => importContent(cards.at(0).body, pageOf(PRICES)));
    document.undo();
    document.undo();
    expect(document.value.cards).toEqual([]);
  });
});

describe('a draft', () => {
  it('reads a vacant cell without a write, and can fill it', async () => {
    const [ann, ben] = await open();
    addColour(ann);
    addNib(ben);
    sync(ann, ben);
    const vacant = ann.document.value.body[0]!.children[2]!.children[1];
    expect(vacant).toEqual({ type: 'table_cell', attrs: {}, text: [], children: [] });
    const cellIn = ({ body }: Parameters<Parameters<typeof ann.document.change>[0]>[0]) =>
      body.at(0).children.at(2).children.at(1);
    expect(ann.document.change((draft) => cellIn(draft).attrs.keys())).toHaveLength(0);
    ann.document.change((draft) => cellIn(draft).children.push({ type: 'p', text: 'red' }));
    expect(merged(ann, ben)).toContain('| Nib red - 99 |');
  });

  it('may add a column over several changes, after which the table has keys again', async () => {
    const [ann, ben] = await open();
    for (const [row, text] of ['Tax', '1', '2'].entries()) {
      ann.document.change(({ body }) =>
        body.at(0).children.at(row).children.push(givenRow(text).children[0]!),
      );
      const widths = ann.document.value.body[0]!.children.map(({ children }) => children.length);
      expect(widths).toEqual([0, 1, 2].map((nth) => (nth <= row ? 4 : 3)));
    }
    sync(ann, ben);
    addColour(ann);
    addNib(ben);
    expect(merged(ann, ben)).toContain('| Ink - 3 12 1 | Nib - - 99 - |');
  });

  it('leaves a table as it was if it throws', async () => {
    const [ann, ben] = await open();
    const fail = () =>
      ben.document.change(({ body }) => {
        body.at(0).children.push(givenRow('Nib 2 99'));
        throw new Error('no ink');
      });
    expect(fail).toThrow('no ink');
    addColour(ann);
    addNib(ben);
    expect(merged(ann, ben)).toBe('Item Colour Count Price | Ink - 3 12 | Nib - - 99 | Pen - 5 7');
  });
});

it('a table with short rows gets keys from an editor that shows them filled', async () => {
  const [ann, ben] = await open([1, 2], 'Item Count Price | Ink 3 | Pen 5 7');
  addColour(ann);
  addNib(ben);
  expect(merged(ann, ben)).toBe('Item Colour Count Price | Ink - 3 - | Nib - - 99 | Pen - 5 7');
});

it('a new row takes no parse, and reads the cells of no other row', async () => {
  const reads: number[] = [];
  for (const width of [2, 20]) {
    const row = Array(width).fill('a').join(' ');
    for (const height of [10, 20]) {
      const [ann, ben] = await open([1, 2], Array(height).fill(row).join(' | '));
      const parses = vi.spyOn(BlockIdentities.prototype, 'reset');
      const writes = vi.spyOn(State.prototype, 'writes');
      ann.at(5, 0, tables.addRowAfter);
      sync(ann, ben);
      expect(parses).not.toHaveBeenCalled();
      reads.push(writes.mock.calls.length);
      vi.restoreAllMocks();
    }
  }
  // Ten more rows cost the same, however wide they are.
  expect(reads[3]! - reads[2]!).toBe(reads[1]! - reads[0]!);
});

it('a stored table opens with its merged, vacant, moved and surviving cells', async () => {
  const ann = new TableUser(3, SCHEMAS.blocks, Uint8Array.fromBase64(golden.saved));
  await Promise.resolve();
  expect(ann.table).toBe(golden.table);
});

describe('text that is typed into a deleted task', () => {
  const schema = new Schema({
    nodes: {
      doc: { content: '(p | tasks)+' },
      p: { content: 'text*' },
      tasks: { content: 'task+' },
      task: { content: 'p+' },
      text: {},
    },
  });
  const line = (text: string) => ({ type: 'p', text });
  const tasks = ['a', 'b', 'c'].map((text) => ({ type: 'task', children: [line(text)] }));

  it.each<[string, (user: User) => unknown]>([
    ['an editor', (ann) => ann.edit((tr) => tr.delete(17, 20).delete(6, 16))],
    [
      'a draft',
      ({ document }) =>
        document.change(({ body }) => {
          body.delete(1);
          body.at(0).children.delete(1, 2);
        }),
    ],
  ])('stays in that task if %s deletes it', async (_, remove) => {
    const [ann, ben] = [new User(1, schema), new User(2, schema)];
    await Promise.resolve();
    ann.document.change(({ body }) => body.push({ type: 'tasks', children: tasks }, line('d')));
    sync(ann, ben);
    remove(ann);
    ben.edit((tr) => tr.insertText('3', 19).insertText('2', 14).insertText('1', 9));
    sync(ann, ben);
    expect(ann.shown).toBe('tasks(task(p("a")), task(p("1")), task(p("2"))) p("3")');
  });
});
