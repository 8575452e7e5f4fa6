/**
 * The long simulation: `npm run soak -- crdt`. Each seed is one run of every type, one generated schema,
 * one editor session, one history of a table and one edit that replaces several blocks. `--scenario schemas`,
 * `editors`, `tables` or `replacements` runs only one of the last four, and `--scenario reducers` compares
 * `assign` with the drafts.
 */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { subjects } from './classic/subjects.ts';
import { documentKind } from './document/document-kind.ts';
import { differenceIn } from './document/histories.ts';
import { runSchema } from './generated/any-schema.ts';
import { runAnyStates } from './generated/any-state.ts';
import { runTables } from './generated/current-tables.ts';
import { runEditors } from './generated/editor-session.ts';
import { runListTwins } from './generated/list-twins.ts';
import { runTwins, STYLES } from './generated/reducer-twins.ts';
import { runReplacingEdit } from './generated/replacing-edits.ts';
import { runOt } from './ot/scenario.ts';
import { runJournalRooms } from './simulation/journal-rooms.ts';
import { runRooms } from './simulation/rooms.ts';
import { runConvergence, stateKind, textKind } from './simulation/scenario.ts';
import { undoAlone, undoAmongOthers } from './text/undo-histories.ts';

/** The number of undo histories per seed, with one user and with several. */
const HISTORIES = 10;

export const scenarios: readonly string[] = [
  'schemas',
  'editors',
  'tables',
  'replacements',
  'reducers',
];

async function runReducers(seed: number): Promise<Record<string, number>> {
  runAnyStates(seed);
  runListTwins(seed);
  const styles = Object.keys(STYLES);
  return runTwins(seed, styles[seed % styles.length]!);
}

export function run(options: SoakOptions, only?: string): Promise<SoakResult> {
  if (only === 'reducers') return soak(options, runReducers);
  if (only === 'tables') return soak(options, runTables);
  if (only === 'replacements') return soak(options, runReplacingEdit);
  if (only !== undefined) return soak(options, only === 'schemas' ? runSchema : runEditors);

  const kinds = [
    textKind(),
    textKind({ prunes: true }),
    documentKind(),
    documentKind({ prunes: true }),
    ...subjects.map((subject) => stateKind(subject)),
  ];
  return soak(options, async (seed) => {
    const covered: Record<string, number> = { undoHistories: 2 * HISTORIES };
    for (let history = seed * HISTORIES; history < (seed + 1) * HISTORIES; history += 1) {
      const verdict = undoAlone(history) ?? undoAmongOthers(history);
      if (verdict !== undefined) throw new Error(`undo history ${history}: ${verdict}`);
    }
    const difference = differenceIn(seed) ?? differenceIn(seed, 60, { prunes: true });
    if (difference !== undefined) throw new Error(`document history ${seed}: ${difference}`);
    const { promised, crashes: roomCrashes } = await runRooms(seed);
    Object.assign(covered, { savedInRooms: promised, crashes: roomCrashes });
    covered.editsInSharedRooms = (await runJournalRooms(seed)).edits;
    covered.otCommits = (await runOt(seed)).commits;
    covered.editsOfSchemas = (await runSchema(seed)).edits;
    covered.dragsInEditors = (await runEditors(seed)).drag ?? 0;
    covered.mergesOfCells = (await runTables(seed)).mergeRight ?? 0;
    covered.pastesOverCells = (await runReplacingEdit(seed)).paste ?? 0;
    for (const kind of kinds) {
      const { changes, crashes, partitions, events, forgotten } = await runConvergence(kind, seed);
      for (const [name, count] of Object.entries({
        changes,
        crashes,
        partitions,
        events,
        forgotten,
      })) {
        covered[name] = (covered[name] ?? 0) + count;
      }
    }
    return covered;
  });
}
