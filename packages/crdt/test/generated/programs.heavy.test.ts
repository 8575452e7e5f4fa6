/** A seeded share of the generated programs. `npm run soak -- crdt --scenario NAME` runs more. */
import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { runSchema } from './any-schema.ts';
import { runTables } from './current-tables.ts';
import { runEditors } from './editor-session.ts';
import { runOlderEditor } from './older-editor.ts';
import { COMMANDS, IMPORTS, runReplacingEdit } from './replacing-edits.ts';
import { DRAFT_COMMANDS, EDITOR_COMMANDS } from './table-commands.ts';

function reaches(...names: readonly string[]) {
  return (runs: readonly Record<string, number>[]): void =>
    expect(names.filter((name) => !runs.some((run) => run[name]))).toEqual([]);
}

simulation(
  'every schema works with every call',
  {
    seeds: 300,
    minSeeds: 60,
    evidence: reaches(
      'moves',
      'anchors',
      'editors',
      'earlyEditors',
      'prunes',
      'roomPrunes',
      'assignments',
      'movedTabs',
      'removedTabs',
    ),
  },
  (seed) => runSchema(seed),
);

simulation(
  "an editor stores each command's result, however its content began",
  {
    seeds: 400,
    minSeeds: 200,
    evidence: reaches(
      'prunedStart',
      'secondUser',
      'join',
      'drag',
      'paste',
      'list',
      'survivingText',
      'restore',
      'cancel',
      'insertInDraft',
    ),
  },
  (seed) => runEditors(seed),
);

simulation(
  'an editor with an older schema destroys no unknown node, whatever another edits meanwhile',
  { seeds: 200, evidence: reaches('stored', 'refused') },
  (seed) => runOlderEditor(seed),
);

simulation(
  'concurrent edits of a table misplace, lose and repeat no value',
  {
    seeds: 2_000,
    minSeeds: 200,
    evidence: reaches('undo', ...Object.keys({ ...EDITOR_COMMANDS, ...DRAFT_COMMANDS })),
  },
  runTables,
);

simulation(
  'typing stays where it was typed beside a clear, a paste, a move or an import',
  { seeds: 1_000, minSeeds: 120, evidence: reaches(...Object.keys({ ...COMMANDS, ...IMPORTS })) },
  runReplacingEdit,
);

it('a merge of cells moves text that has outlived its column, and does not copy it', async () => {
  expect((await runTables(41_000_927)).mergeDown).toBe(1);
});

it('text that is typed at the end of surviving text stays in its cell', async () => {
  expect((await runTables(7_104_734)).typeMore).toBe(1);
});

it.each([
  ['Enter in text that survived a deletion keeps it in its unknown container', 29],
  ['a cut in one half of a split quote keeps the unknown list in it', 113],
  ['a quote is not dragged out of an unknown container', 857],
])('%s', async (_, seed) => {
  expect((await runOlderEditor(seed)).stored).toBeGreaterThan(0);
});

it.each([
  ['an empty content field has a key in its list', 281],
  ['a join that was taken back reports no internal field', 1528],
  ['a block that lost its record keeps its type in a draft', 2054],
  ['an item that is moved into a removed one takes concurrent edits with it', 306_898_075],
  ['a restored order is an edit that may keep a deleted map entry', 306_898_390],
  ['an edited copy may become a new item if its list changes its length', 49_485_284],
])('%s', async (_, seed) => {
  expect((await runSchema(seed)).edits).toBeGreaterThan(0);
});

it.each([
  ['surviving text that gets a record stays one block', 239_821_637],
  ['a deletion before a table leaves its surviving text in its cell', 239_821_889],
  ['surviving text stays in its half of a split container', 1_024_339_358],
  ['closing a line does not join it to the unclosed one before it', 1_024_341_095],
  ['a hidden cell does not split the container around it', 1_024_340_912],
  ['a cell that is shown elsewhere does not split the container around it', 707_125_837],
  ['a row that moves to another table keeps its text in one block', 707_124_578],
  ['a mark that ended in a deleted block covers the same text on every replica', 1_024_339_331],
  ['a draft types in surviving text that follows a deleted table', 10_363_769],
  ['a line that has lost a delimiter appears once after two users have moved it', 707_125_640],
  ['a table of which only blank cells remain keeps no paragraphs from joining', 707_125_784],
  ['a move does not bring a hidden cell next to its table', 900_299],
  ['a container keeps its identity when the table that split it is stored', 20_000_261],
  ['two texts stay apart when a cell that was stored between them joins its table', 30_000_088],
])('%s', async (_, seed) => {
  await expect(runEditors(seed)).resolves.not.toEqual({});
});

it('a block that is added after a moved line without delimiters appears after that line', async () => {
  expect((await runEditors(14_000_032)).drag).toBe(2);
});

it('deleting the block between a list and its trailing delimiters adds no blank list', async () => {
  const steps = await runEditors(49_485_183, undefined, ['cancel', 'filterInDraft']);
  expect(steps.survivingText).toBeGreaterThan(1);
});

it('a container stays when a draft empties it, whatever delimiters it has left', async () => {
  expect((await runEditors(1_007)).deleteInDraft).toBe(2);
});
