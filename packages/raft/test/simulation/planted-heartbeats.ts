/** Planted bugs (mutants) of quiescence, which the groups' scenario must catch. */
import { AssertionError } from 'node:assert';
import type { RaftDriver } from '../../src/driver/driver.ts';
import { type Claim, NodeHeartbeats } from '../../src/groups/node-heartbeats.ts';
import { runGroups } from './groups-scenario.ts';

export interface PlantedHeartbeats {
  readonly name: string;
  readonly Heartbeats: typeof NodeHeartbeats;
}

export const plantedHeartbeats: readonly PlantedHeartbeats[] = [
  {
    name: 'a list that has lost a claim keeps its version',
    Heartbeats: class extends NodeHeartbeats {
      protected override isUnchanged(sent: readonly Claim[], claims: readonly Claim[]): boolean {
        return claims.length < sent.length || super.isUnchanged(sent, claims);
      }
    },
  },
  {
    name: 'a node agrees to the claims about its closed groups',
    Heartbeats: class extends NodeHeartbeats {
      protected override accept(leader: string, claim: Claim): boolean {
        super.accept(leader, claim);
        return true;
      }
    },
  },
  {
    name: 'a node makes claims for a leader that has stopped',
    Heartbeats: class extends NodeHeartbeats {
      protected override idleFollowersOf(member: RaftDriver): readonly string[] {
        return member.core.idleFollowers();
      }
    },
  },
];

export async function findHeartbeatsBug(
  { name, Heartbeats }: PlantedHeartbeats,
  options: { readonly firstSeed: number; readonly seeds: number },
): Promise<{ name: string; caught: boolean; seeds: number; events: number }> {
  for (let seeds = 1; seeds <= options.seeds; seeds += 1) {
    try {
      await runGroups(options.firstSeed + seeds - 1, Heartbeats);
    } catch (error) {
      if (!(error instanceof AssertionError)) throw error;
      return { name, caught: true, seeds, events: 0 };
    }
  }
  return { name, caught: false, seeds: options.seeds, events: 0 };
}
