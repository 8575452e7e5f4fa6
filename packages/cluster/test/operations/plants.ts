/**
 * Mutants of the operator's commands, which `runOperations` must detect. Each runs the step that it
 * affects, on the topology that its seeds are mapped to.
 */

import { AccessControl } from '../../src/member/access/access-control.ts';
import { Administration } from '../../src/stores/control-plane/store-administration.ts';
import { replace as replaceMethod, type StoresBug } from '../stores/plants.ts';
import { runGrants } from './grants-scenario.ts';
import { DEFINITIONS, runOperations } from './scenario.ts';
import { replace, type Step } from './steps.ts';

type Run = (seed: number) => Promise<{ events: number }>;

function plant(topology: string, step: Step, bug: StoresBug): { spoiled: Run; sound: Run } {
  const offset = DEFINITIONS.findIndex((definition) => definition.topology === topology);
  const sound: Run = (seed) => runOperations(seed * DEFINITIONS.length + offset, [step]);
  return withBug(sound, bug);
}

function withBug(sound: Run, bug: StoresBug): { spoiled: Run; sound: Run } {
  const spoiled: Run = async (seed) => {
    const restore = bug();
    try {
      return await sound(seed);
    } finally {
      restore();
    }
  };
  return { spoiled, sound };
}

export const OPERATIONS_PLANTS: Readonly<Record<string, { spoiled: Run; sound: Run }>> = {
  'a member is removed without handing over its replicas': plant('single', replace, () =>
    replaceMethod(Administration.prototype, 'evacuate', () => async () => {}),
  ),
  'a connected client keeps the grants that it had at first': withBug(
    (seed) => runGrants(seed, ['narrow']),
    () =>
      replaceMethod(AccessControl.prototype, 'rightsOf', (sound) => {
        let first: ReturnType<typeof sound>;
        return function (this: AccessControl, client) {
          const rights = sound.call(this, client);
          first ??= rights;
          return rights && first;
        };
      }),
  ),
  'a command waits for moves that are complete': plant('single', replace, () =>
    replaceMethod(Administration.prototype, 'settle', () => () => new Promise<void>(() => {})),
  ),
};
