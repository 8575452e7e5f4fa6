/** Planted bugs that take a watch back in time, which watch-scenario.ts must catch. */
import { type Edit, throwsWithPatch } from '@ds/internal/planted';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';

export interface PlantedWatch extends Edit {
  readonly name: string;
}

type Scenario = typeof import('./watch-scenario.ts');
const SCENARIO = new URL('./watch-scenario.ts', import.meta.url);

const MEMBER = 'packages/raft/src/member/queries/watched-queries.ts';
const CLIENT = 'packages/raft/src/clients/watch.ts';

export const plantedWatches: readonly PlantedWatch[] = [
  {
    name: 'a member answers a watch without a read index',
    file: MEMBER,
    find: 'readIndex(reading.signal).then(onReadIndex, hold.end);',
    replace: 'onReadIndex();',
  },
  {
    name: 'a member answers a watch before it has caught up',
    file: MEMBER,
    find: 'appliedIndex() <= knownIndex',
    replace: 'appliedIndex() === knownIndex',
  },
  {
    name: 'a watch takes pushed answers in any order',
    file: CLIENT,
    find: ' || pushed.index <= pushedIndex) return;',
    replace: ') return;',
  },
  {
    name: 'a watch takes the pushes of a request that it has given up',
    file: CLIENT,
    find: 'this.#current?.ending.signal !== signal || ',
    replace: '',
  },
  {
    name: 'a watch takes a response that is older than a push',
    file: CLIENT,
    find: 'held && held.index > pushedIndex',
    replace: 'held',
  },
];

export function findWatchBug(
  { name, ...edit }: PlantedWatch,
  options: SoakOptions,
): Promise<CaughtBug> {
  const attempt = throwsWithPatch<Scenario>(SCENARIO, edit, (scenario, seed) =>
    scenario.runWatch(seed),
  );
  return findPlantedBug(name, options, attempt);
}
