/** Planted bugs in the keys of tables and the matching of their cells, which the generated histories must catch. */
import { type Edit, throwsWithPatch } from '@ds/internal/planted';
import { documentKind } from '../document/document-kind.ts';
import type { PlantedBug } from '../planted.ts';

const EDITOR = 'packages/crdt/src/editors/prosemirror';
const HISTORIES = new URL('./current-tables.ts', import.meta.url);
const REPLACEMENTS = new URL('./replacing-edits.ts', import.meta.url);
/** Most histories have no conflict of a given kind, so one attempt runs several. */
const HISTORIES_PER_SEED = 8;

const PATCHES: Readonly<Record<string, Edit>> = {
  'a table is shown as it is stored, whatever its keys say': {
    file: `${EDITOR}/tables/table-grid.ts`,
    find: 'if (table.grid) continue;',
    replace: 'continue;',
  },
  "a deleted row hides a colleague's text": {
    file: `${EDITOR}/tables/table-rebuilder.ts`,
    find: 'if (needed.size > 0)',
    replace: 'if (false)',
  },
  'cells that overlap lose all blocks but those of the first': {
    file: `${EDITOR}/tables/table-rebuilder.ts`,
    find: 'filled.some((each) => each !== cell)',
    replace: 'false',
  },
  'a moved row or column keeps its old position': {
    file: `${EDITOR}/writing/table-writer.ts`,
    find: 'if (key !== undefined) axis.setPosition(',
    replace: 'if (false) axis.setPosition(',
  },
  "an undo takes away the places of a row's cells": {
    file: 'packages/crdt/src/document/changes/undo-scope.ts',
    find: 'of operations.filter(namesCell))',
    replace: 'of [])',
  },
};

const MATCHING_PATCHES: Readonly<Record<string, Edit>> = {
  'a repeated text identifies a block': {
    file: `${EDITOR}/conversion/cell-matching.ts`,
    find: 'one: isEqual && after.length === 1',
    replace: 'one: true',
  },
  'a cell is compared with other cells': {
    file: `${EDITOR}/conversion/token-matching.ts`,
    find: "keep(leaves, 'identity');",
    replace: 'for (const block of [...old, ...now]) block.cell = undefined;',
  },
  'a renumbered row is known by its number': {
    file: `${EDITOR}/conversion/cell-matching.ts`,
    find: 'b.count - a.count || b.size - a.size',
    replace: '0',
  },
};

function bugsOf<Module>(
  module: URL,
  patches: Readonly<Record<string, Edit>>,
  run: (module: Module, seed: number) => Promise<unknown>,
): PlantedBug[] {
  return Object.entries(patches).map(([name, patch]) => {
    const attempt = throwsWithPatch<Module>(module, patch, async (patched, seed) => {
      for (let nth = 0; nth < HISTORIES_PER_SEED; nth += 1) {
        await run(patched, seed * HISTORIES_PER_SEED + nth);
      }
      return { events: HISTORIES_PER_SEED };
    });
    return { name, kind: documentKind, judge: async (seed) => (await attempt(seed))?.message };
  });
}

export const tableBugs: readonly PlantedBug[] = [
  ...bugsOf<typeof import('./current-tables.ts')>(HISTORIES, PATCHES, ({ runTables }, seed) =>
    runTables(seed),
  ),
  ...bugsOf<typeof import('./replacing-edits.ts')>(
    REPLACEMENTS,
    MATCHING_PATCHES,
    ({ runReplacingEdit }, seed) => runReplacingEdit(seed),
  ),
];
