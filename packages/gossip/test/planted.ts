/** Mutation tests: the simulation must detect each bug. `npm run planted -- gossip`. */

import { type Patch, withPatch } from '@ds/internal/planted';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import type { Transport } from '@ds/transport';
import type { Mutant } from './simulation/scenario.ts';

type Scenario = typeof import('./simulation/scenario.ts');
const SCENARIO = new URL('./simulation/scenario.ts', import.meta.url);
const SWIM = 'packages/gossip/src/swim.ts';

export const plantedBugs: Readonly<Record<string, Mutant & { readonly patch?: Patch }>> = {
  'a node does not refute accusations': {
    patch: { file: SWIM, find: 'this.#refute(record);', replace: '' },
  },
  'dead members are never contacted again': {
    patch: [
      {
        file: SWIM,
        find: 'connected(peer: NodeId): void {',
        replace: 'connected(peer) { if (this.table.tombstones.size > 0) return;',
      },
      {
        file: SWIM,
        find: 'this.#reconnect();',
        replace: 'if (this.table.tombstones.size === 0) this.#reconnect();',
      },
    ],
  },
  'a new address is rejected as a conflict': {
    patch: {
      file: SWIM,
      find: '!supersedes(record, previous)',
      replace: 'record.address !== previous.address || !supersedes(record, previous)',
    },
  },
  'an old alive record overrides a suspicion': {
    patch: {
      file: SWIM,
      find: '!supersedes(record, previous)',
      replace:
        "!(record.state === 'alive' && previous.state === 'suspect') && !supersedes(record, previous)",
    },
  },
  'a suspect is never declared dead': { options: { suspicionMultiplier: 1_000 } },
  'broadcasts are not deduplicated': {
    patch: [
      // Bounded, because the resulting storm would make the run slow.
      {
        file: SWIM,
        find: 'export class GossipCore {',
        replace: 'export class GossipCore { #forwarded = 0;',
      },
      {
        file: SWIM,
        find: '!this.broadcasts.admit(broadcast, this.table)',
        replace: '++this.#forwarded >= 20',
      },
    ],
  },
  'there are no indirect probes': { options: { indirectProbes: 0 } },
  'timeouts use the wall clock': {
    clock: (clock) => ({
      now: () => clock.now(),
      monotonic: () => clock.now(),
      setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
    }),
  },
  'the cluster name is not checked': {
    transport: (transport, cluster) =>
      ({
        self: transport.self,
        maxMessageBytes: transport.maxMessageBytes,
        peers: () => transport.peers(),
        onPeer: (listener) => transport.onPeer(listener),
        channel: (name, decode) =>
          transport.channel(name, (plain) => decode({ ...(plain as object), cluster })),
      }) as Transport,
  },
};

/** Runs seeds until one detects the bug. */
export function hunt(name: string, options: SoakOptions): Promise<CaughtBug> {
  const bug = plantedBugs[name]!;
  const attempt = withPatch<Scenario>(
    SCENARIO,
    bug.patch ?? [],
    async (scenario, seed, isPlanted) => {
      try {
        await scenario.runCluster(seed, isPlanted ? bug : {});
        return undefined;
      } catch (error) {
        if (!(error instanceof scenario.Violation)) throw error;
        return { events: error.events, message: error.message };
      }
    },
  );
  return findPlantedBug(name, options, attempt);
}

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const name of Object.keys(plantedBugs)) bugs.push(await hunt(name, options));
  return { bugs };
}
