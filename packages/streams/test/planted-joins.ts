/** Bugs in a join's wait for published rows, which the simulation must detect from the output. */
import { type Patch, throwsWithPatch } from '@ds/internal/planted';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';

type Scenario = typeof import('./simulation/published-rows.ts');
const SCENARIO = new URL('./simulation/published-rows.ts', import.meta.url);
const JOB = 'packages/streams/src/job';

export const JOIN_PLANTS: Readonly<Record<string, Patch>> = {
  'a join believes that its table is drained': {
    file: `${JOB}/processor.ts`,
    find: 'next?.hasLookups && this.#mayMissRows(next)',
    replace: 'false',
  },
  'a check of the tables covers records that arrived during it': {
    file: `${JOB}/row-waits.ts`,
    find: 'inlet.checkedTo = buffered[at]!',
    replace: 'inlet.checkedTo = inlet.buffer.end',
  },
  'a join does not wait for a stage between it and its table': {
    file: `${JOB}/published-rows.ts`,
    find: 'await this.sentBy([edge.from, partition]);',
    replace: '',
  },
  'a savepoint cuts a table before rows that earlier records need': {
    file: `${JOB}/processor.ts`,
    find: 'cursor.offset >= step.cutOffset',
    replace: 'true',
  },
};

export function huntJoin(name: string, options: SoakOptions): Promise<CaughtBug> {
  const attempt = throwsWithPatch<Scenario>(SCENARIO, JOIN_PLANTS[name]!, ({ simulate }, seed) =>
    simulate(seed),
  );
  return findPlantedBug(name, options, attempt);
}
