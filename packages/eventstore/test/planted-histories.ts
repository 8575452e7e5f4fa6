/** Bugs that give a part of a history as the whole, which the generated histories must detect. */
import { type Patch, throwsWithPatch } from '@ds/internal/planted';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';

type Scenario = typeof import('./simulation/histories.ts');
const SCENARIO = new URL('./simulation/histories.ts', import.meta.url);
const SOURCE = 'packages/eventstore/src';

export const HISTORY_PLANTS: Readonly<Record<string, Patch>> = {
  'a new read model starts at the retained events': {
    file: `${SOURCE}/history.ts`,
    find: 'position === 0 && acceptsTrimmedHistory',
    replace: 'position === 0',
  },
  'a read model is kept although its aggregates have changed': {
    file: `${SOURCE}/projector.ts`,
    find: 'await findChange(this.#store, this.projection)',
    replace: 'undefined',
  },
  'a read model is served before it has caught up': {
    file: `${SOURCE}/projector.ts`,
    find: 'await this.#until(() => this.#isFilled, signal);',
    replace: '',
  },
  'a snapshot stays in the process that wrote it': {
    file: `${SOURCE}/aggregate-loader.ts`,
    find: 'sharedSnapshots?.write(stream, snapshot),',
    replace: '',
  },
  'retention in another category fails a read model': {
    file: `${SOURCE}/history.ts`,
    find: 'category !== undefined || !isRemoved(error)',
    replace: 'true',
  },
};

export function huntInHistories(name: string, options: SoakOptions): Promise<CaughtBug> {
  const attempt = throwsWithPatch<Scenario>(SCENARIO, HISTORY_PLANTS[name]!, ({ live }, seed) =>
    live(seed),
  );
  return findPlantedBug(name, options, attempt);
}
