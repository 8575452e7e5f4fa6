/** Planted bugs in `Document.assign`, which the twins must catch. */
import { type Edit, throwsWithPatch } from '@ds/internal/planted';
import { documentKind } from '../document/document-kind.ts';
import type { PlantedBug } from '../planted.ts';

const FIELDS = 'packages/crdt/src/document/fields';
const TWINS = new URL('./reducer-twins.ts', import.meta.url);

const PATCHES: Readonly<Record<string, Edit>> = {
  'assign writes an item with a new id over a removed one': {
    file: `${FIELDS}/list-diff.ts`,
    find: 'if (this.list.isByIndex) for',
    replace: 'for',
  },
  'assign recreates an item that changes lists': {
    file: `${FIELDS}/reconciler.ts`,
    find: 'this.departures.claim(list, after[index])',
    replace: 'undefined',
  },
  "assign lets a new entry's initial values overwrite other writes": {
    file: `${FIELDS}/reconciler.ts`,
    find: 'item.key !== undefined && this.newItems.has(item)',
    replace: 'false',
  },
  'assign resets a counter': {
    file: `${FIELDS}/registers.ts`,
    find: "transaction.add(item, key, argument('the difference', amount, finite))",
    replace: 'assign(transaction, item, value)',
  },
};

export const reducerBugs: readonly PlantedBug[] = Object.entries(PATCHES).map(([name, patch]) => {
  const attempt = throwsWithPatch<typeof import('./reducer-twins.ts')>(
    TWINS,
    patch,
    async ({ runTwins }, seed) => {
      const actions = Object.values(runTwins(seed, 'spreads'));
      return { events: actions.reduce((sum, count) => sum + count) };
    },
  );
  return { name, kind: documentKind, judge: async (seed) => (await attempt(seed))?.message };
});
