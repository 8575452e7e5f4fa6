/** Mutants of saving and loading. The comparison with a replay, or the forged saves, must catch each. */
import { type Patch, withPatch } from '@ds/internal/planted';
import { documentKind } from '../document/document-kind.ts';
import type { PlantedBug } from '../planted.ts';

const SOURCE = 'packages/crdt/src';

function bugOf<Module>(
  name: string,
  module: string,
  patch: Patch,
  check: (module: Module, seed: number) => unknown,
): PlantedBug {
  const attempt = withPatch<Module>(
    new URL(module, import.meta.url),
    patch,
    async (found, seed) => {
      try {
        check(found, seed);
        return undefined;
      } catch (error) {
        return { events: 1, message: (error as Error).message };
      }
    },
  );
  // The seeds are multiplied, to leave out the long histories.
  return { name, kind: documentKind, judge: async (seed) => (await attempt(2 * seed))?.message };
}

function differing(name: string, file: string, find: string, replace: string): PlantedBug {
  const patch = { file: `${SOURCE}/${file}`, find, replace };
  return bugOf<typeof import('./reloads.ts')>(name, 'reloads.ts', patch, (module, seed) =>
    module.compareWithReplay(seed),
  );
}

export const saveBugs: readonly PlantedBug[] = [
  differing(
    'an undo does not bring back the write that a save has left out',
    'document/state/state.ts',
    'this.#fetchWrites(item, key);',
    ';',
  ),
  differing(
    'a second save forgets the writes that the first has left out',
    'document/state/write-state.ts',
    '[...(stillOmitted?.get(item) ?? [])]',
    '[]',
  ),
  differing(
    'a save leaves out the highest number of a register',
    'document/state/superseded-writes.ts',
    'return highest ? needed.add(highest) : needed;',
    'return needed;',
  ),
  differing(
    'a save forgets which edits were undone',
    'document/state/read-state.ts',
    'reverted.states = rows.list();',
    'reverted.states = rows.list().fill(0);',
  ),
  differing(
    'a save forgets which elements have a left child',
    'document/state/stored-order.ts',
    'this.leftParents.add(id);',
    ';',
  ),
  differing(
    'a save drops a header that the graph cannot restore',
    'document/history/stored-log.ts',
    'const isUsual = header.every((byte, nth) => byte === body[nth]);',
    'const isUsual = true;',
  ),
  differing(
    'a load loses the heights of the events',
    'document/history/stored-runs.ts',
    'heights.values[run] = height;',
    'heights.values[run] = start;',
  ),
  differing(
    "a server's checkpoint ignores the moves that arrive late",
    'rooms/checkpoint.ts',
    'for (const item of places.electWinners(place, changed)) this.updateVisibility(item);',
    '',
  ),
  bugOf<typeof import('./forged-saves.ts')>(
    'a document carries on after a part of its save has proved corrupt',
    'forged-saves.ts',
    {
      file: `${SOURCE}/document/api/document.ts`,
      find: 'if (this.#commits.damage) throw this.#commits.damage;',
      replace: '',
    },
    (module, seed) => [...module.forgeSaves(seed, 20)],
  ),
  bugOf<typeof import('./forged-saves.ts')>(
    'a closed document keeps the events of the call that has failed',
    'forged-saves.ts',
    {
      file: `${SOURCE}/document/api/document.ts`,
      find: 'commits.truncate(length, start);',
      replace: ';',
    },
    (module, seed) => [...module.forgeSaves(seed, 60)],
  ),
];
