/** Planted bugs of tables in a group, which their scenario must catch. */
import { type Patch, throwsWithPatch } from '@ds/internal/planted';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';

export interface PlantedTables {
  readonly name: string;
  readonly patch: Patch;
}

type Scenario = typeof import('./tables-scenario.ts');
const SCENARIO = new URL('./tables-scenario.ts', import.meta.url);

const GROUP = 'packages/raft/src/member/api/tables.ts';
const VIEW = 'packages/storage/src/tables/view.ts';

export const plantedTables: readonly PlantedTables[] = [
  {
    name: 'an unfinished index answers',
    patch: { file: VIEW, find: 'entries.index.build === undefined', replace: 'true' },
  },
  {
    name: 'a leader maintains only the indexes that its own code declares',
    patch: {
      file: VIEW,
      find: 'if (!isSame) moves.push(',
      replace:
        'if (!isSame && this.#table.indexes.some((own) => isSameIndex(own, entries.index))) moves.push(',
    },
  },
  {
    name: 'a call that catches the error of an unfinished index has its outcome delivered',
    patch: { file: GROUP, find: 'if (unfinished === undefined) return', replace: 'return' },
  },
  {
    name: 'the indexes of a former member are kept',
    patch: {
      file: GROUP,
      find: 'members: () => node.status().members',
      replace: "members: () => ['a', 'b', 'c', 'd', 'clone']",
    },
  },
  {
    name: 'a call sees the records whose time has passed',
    patch: { file: GROUP, find: 'tables.views(store, now,', replace: 'tables.views(store, 0,' },
  },
  {
    name: 'a command removes an expired record whose handler the leader lacks',
    patch: { file: VIEW, find: 'this.#options.beforeRemovingExpired?.();', replace: '' },
  },
  {
    name: 'a leader deletes by its own clock alone',
    patch: {
      file: GROUP,
      find: 'clock: expiryClock(parts)',
      replace: 'clock: parts.clock',
    },
  },
];

export function findTablesBug(
  { name, patch }: PlantedTables,
  options: SoakOptions,
): Promise<CaughtBug> {
  const attempt = throwsWithPatch<Scenario>(SCENARIO, patch, ({ runTables }, seed) =>
    runTables(seed),
  );
  return findPlantedBug(name, options, attempt);
}
