/** Who belongs to the shop: a ring that nodes join and leave, which the Raft groups follow. */
import { sleep } from '@ds/clock';
import type { HashRing } from '@ds/hashring';
import type { RaftNode } from '@ds/raft';
import { openRing, type Ring } from '@ds/raft/ring';
import type { Host } from './host.ts';
import { NODES } from './rules.ts';

export interface Membership {
  /** The ring of the live nodes, or undefined while this node cannot confirm it. */
  readonly view: () => HashRing | undefined;
  /** The cache's lease settings, unless it is to choose them by the view. */
  readonly leases?: { readonly leaseMs: number; readonly viewLagMs: number };
  /** Removes another node. It may be stopped when this resolves. */
  retire(id: string): Promise<void>;
}

export type OpenMembership = (host: Host, groups: readonly RaftNode[]) => Promise<Membership>;

const POLL_MS = 200;

export const openMembership: OpenMembership = async (host, groups) => {
  const { transport, fileSystem, clock, random, onProblem } = host;
  const ports = { transport, fileSystem, clock, random, onProblem };
  const ring = await openRing({ ...ports, members: NODES, directory: `${host.directory}/ring` });
  for (const group of groups) void follow(ring, group, host);
  await ring.ready();
  return {
    view: ring.view,
    async retire(id) {
      await ring.remove(id);
      while (groups.some((group) => group.status().members.includes(id)))
        await sleep(clock, POLL_MS);
    },
  };
};

/** While this node leads `group`, makes the group's members equal to the ring's nodes. */
async function follow(ring: Ring, group: RaftNode, { clock, onProblem }: Host): Promise<void> {
  for (;;) {
    await sleep(clock, POLL_MS);
    const { role, members, configuration } = group.status();
    const { isConfirmed, nodes, down } = ring.status();
    if (role !== 'leader' || !isConfirmed) continue;
    const joining = nodes.filter((id) => !configuration.voters.includes(id) && !down.includes(id));
    const changes = [
      ...joining.map((id) => ({ type: 'voter', id }) as const),
      ...members.filter((id) => !nodes.includes(id)).map((id) => ({ type: 'remove', id }) as const),
    ];
    if (changes.length === 0) continue;
    await group.changeMembers(changes).catch((error: unknown) => {
      onProblem(`a change of members will be retried: ${error}`);
    });
  }
}
