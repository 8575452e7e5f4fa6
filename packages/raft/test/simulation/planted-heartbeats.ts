/** Planted bugs of quiescence, which the groups' scenario must catch. */
import { AssertionError } from 'node:assert';
import { type Patch, withPatch } from '@ds/internal/planted';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';

export interface PlantedHeartbeats {
  readonly name: string;
  readonly patch: Patch;
}

type Scenario = typeof import('./groups-scenario.ts');
const SCENARIO = new URL('./groups-scenario.ts', import.meta.url);

const file = 'packages/raft/src/groups/node-heartbeats.ts';

export const plantedHeartbeats: readonly PlantedHeartbeats[] = [
  {
    name: 'a list that has lost a claim keeps its version',
    patch: {
      file,
      find: 'return sent.length === claims.length &&',
      replace: 'return claims.length < sent.length || sent.length === claims.length &&',
    },
  },
  {
    name: 'a node agrees to the claims about its closed groups',
    patch: {
      file,
      find: '!this.#accept(from, list.claims[i]!)',
      replace: 'void this.#accept(from, list.claims[i]!)',
    },
  },
  {
    name: 'a node makes claims for a leader that has stopped',
    patch: { file, find: 'member.isOpen ?', replace: 'true ?' },
  },
];

export function findHeartbeatsBug(
  { name, patch }: PlantedHeartbeats,
  options: SoakOptions,
): Promise<CaughtBug> {
  const attempt = withPatch<Scenario>(SCENARIO, patch, async ({ runGroups }, seed) => {
    try {
      await runGroups(seed);
      return undefined;
    } catch (error) {
      if (!(error instanceof AssertionError)) throw error;
      return { events: 0, message: error.message };
    }
  });
  return findPlantedBug(name, options, attempt);
}
