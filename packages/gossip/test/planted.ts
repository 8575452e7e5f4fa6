/** Mutation tests: the simulation must detect each bug. `npm run planted -- gossip`. */
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import type { Transport } from '@ds/transport';
import { type MemberRecord, supersedes } from '../src/member-record.ts';
import { GossipCore } from '../src/swim.ts';
import { type Mutant, runCluster, Violation } from './simulation/scenario.ts';

export const plantedBugs: Readonly<Record<string, Mutant>> = {
  'a node does not refute accusations': {
    Core: class extends GossipCore {
      protected override refute(): void {}
    },
  },
  'dead members are never contacted again': {
    Core: class extends GossipCore {
      override connected(peer: string): void {
        if (this.table.tombstones.size === 0) super.connected(peer);
      }
      protected override reconnect(): void {
        if (this.table.tombstones.size === 0) super.reconnect();
      }
    },
  },
  'a new address is rejected as a conflict': {
    Core: class extends GossipCore {
      protected override supersedes(next: MemberRecord, known: MemberRecord): boolean {
        return next.address === known.address && supersedes(next, known);
      }
    },
  },
  'an old alive record overrides a suspicion': {
    Core: class extends GossipCore {
      protected override supersedes(next: MemberRecord, known: MemberRecord): boolean {
        return (next.state === 'alive' && known.state === 'suspect') || supersedes(next, known);
      }
    },
  },
  'a suspect is never declared dead': { options: { suspicionMultiplier: 1_000 } },
  'broadcasts are not deduplicated': {
    Core: class extends GossipCore {
      #forwarded = 0;

      // Bounded, because the resulting storm would make the run slow.
      protected override isNewBroadcast(): boolean {
        this.#forwarded += 1;
        return this.#forwarded < 20;
      }
    },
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
  return findPlantedBug(name, options, async (seed) => {
    try {
      await runCluster(seed, plantedBugs[name]);
      return undefined;
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      return { events: error.events, message: error.message };
    }
  });
}

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const name of Object.keys(plantedBugs)) bugs.push(await hunt(name, options));
  return { bugs };
}
