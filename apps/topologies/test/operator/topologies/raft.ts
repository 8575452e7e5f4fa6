/** `createRaftKv` on three members, assembled as `@ds/cluster` does for `cluster.kv`. */
import { DiskSpace, type Kv, type KvProblem } from '@ds/kv';
import type { MemberChange, RaftNode } from '@ds/raft';
import { type CoordinationMachine, openCoordinationMachine } from '@ds/raft/coordination';
import { createRaftKv } from '@ds/raft/kv';
import { forceNewReplica, openReplica } from '@ds/raft/server';
// @boundaries-ignore a planted bug replaces a private method
import { RaftCore } from '../../../../../packages/raft/src/core/core.ts';
// @boundaries-ignore a planted bug replaces a private method
import { PeerIdentity } from '../../../../../packages/raft/src/driver/identity/peer-identity.ts';
// @boundaries-ignore a planted bug replaces a private method
import { OperatorAlerts } from '../../../../../packages/raft/src/driver/monitoring/alerts.ts';
// @boundaries-ignore a planted bug replaces a private method
import { replacing } from '../../../../../packages/replication/test/mutants.ts';
import type { Site } from '../site.ts';
import type { Deployment, Topology } from '../topology.ts';

const NODES = ['a', 'b', 'c'];
/** Members check their disks, and persist the watermarks, once a second. */
const SETTLE_MS = 1200;

interface Member {
  readonly node: RaftNode;
  readonly machine: CoordinationMachine;
  readonly kv: Kv;
}

export const topology: Topology = {
  nodes: NODES,
  toleratedDisks: 1,
  toleratedFullDisks: 1,
  settleMs: SETTLE_MS,
  plants: {
    'forgets in a restart which entries are committed': replacing(
      RaftCore,
      'step',
      (sound) =>
        function (this: RaftCore, event) {
          if (event.kind !== 'save-watermarks') sound.call(this, event);
        },
    ),
    'accepts messages from any cluster and disk': replacing(
      PeerIdentity,
      'check',
      () => () => 'accepted',
    ),
    'stops a member without saying why': replacing(OperatorAlerts, 'raise', () => () => {}),
    'treats a delete as growth': replacing(
      DiskSpace,
      'write',
      (sound) =>
        function (this: DiskSpace, batch, options) {
          return sound.call(this, batch, { ...options, useReserve: false });
        },
    ),
  },
  deploy: (site) => new Cluster(site),
};

class Cluster implements Deployment {
  readonly #site: Site;
  /** The operator knows which id is production's. */
  #installationId: string | undefined;
  /** The member that runs `forceNewCluster` before its next start. */
  #forced: string | undefined;
  /** The contents of the directories that were set aside. */
  readonly #setAside: Map<string, string>[] = [];

  constructor(site: Site) {
    this.#site = site;
    for (const self of NODES) {
      site.add<Member>(self, async ({ transport, fileSystem, clock, random }) => {
        const replica = {
          fileSystem,
          directory: 'raft',
          self,
          clusterId: 'shop',
          segmentBytes: 65_536,
          random,
          openStore: ({ directory }: { directory: string }) =>
            site.openEngine({ fileSystem }, directory),
        };
        if (this.#forced === self) await forceNewReplica(replica);
        if (this.#forced === self) this.#forced = undefined;
        const timing = { electionTimeoutMs: 300, heartbeatIntervalMs: 75 };
        const { node, machine } = await openReplica({
          ...replica,
          openMachine: (store) => openCoordinationMachine({ store }),
          raft: { members: NODES, bootstrap: true, transport, clock, ...timing, onProblem() {} },
        });
        node.onChange(({ installationId }) => (this.#installationId ??= installationId));
        const kv = createRaftKv({ node, machine, transport, clock, random, timeoutMs: SETTLE_MS });
        return { node, machine, kv };
      });
    }
  }

  endpoints(): Map<string, Kv> {
    return new Map([...this.#members()].map(([id, { kv }]) => [id, kv]));
  }

  problems(): KvProblem[] {
    return [...this.#members().values()].flatMap(({ node }) => node.status().problems);
  }

  /** Keeps the intact members, and removes and adds the others again on empty disks. */
  async applyRemedies(): Promise<void> {
    if (this.problems().length === 0 && this.#site.refusals.size === 0) return;
    const statuses = [...this.#members().values()].map(({ node }) => node.status());
    const intact = statuses.filter(
      ({ state, installationId, problems = [] }) =>
        state === 'open' &&
        installationId === this.#installationId &&
        !problems.some(({ kind, node }) => kind === 'stale-data' && node === undefined),
    );
    // After a divergence, the member that reports it holds the writes from before the restore.
    const diverged = intact.filter(({ problems }) =>
      problems?.some(({ kind }) => kind === 'lost-writes'),
    );
    const kept = (diverged.length > 0 ? diverged : intact).sort(
      (a, b) => b.lastIndex - a.lastIndex,
    );
    const isQuorum = 2 * kept.length > NODES.length;
    const keptIds = (isQuorum ? kept : kept.slice(0, 1)).map(({ self }) => self);
    const replaced = NODES.filter((id) => !keptIds.includes(id));
    const { world } = this.#site;
    for (const id of replaced) {
      const member = this.#members().get(id);
      if (member) this.#setAside.push(contentsOf(member));
      world.crash(id);
      world.node(id).disk.crash('lost');
    }
    // A join request still in flight would add a member back with the disk that was just erased.
    await this.#site.sleep(10);
    if (isQuorum) await this.#change(replaced.map((id) => ({ type: 'remove', id })));
    else await this.#force(keptIds[0]!);
    // The leader adds the empty members that its `members` lists.
    for (const id of replaced) world.restart(id);
    await this.#site.sleep(2 * SETTLE_MS);
  }

  /** A key is reported if a directory that was set aside has another state of it. */
  async reportedLosses(): Promise<(key: string) => boolean> {
    const leader = this.#leader();
    const current = leader ? contentsOf(leader) : new Map<string, string>();
    return (key) => this.#setAside.some((contents) => contents.get(key) !== current.get(key));
  }

  /** Adds a voter that never starts. Removing it cancels that. */
  async startChange(): Promise<() => Promise<void>> {
    while (this.#leader() === undefined) await this.#site.sleep(50);
    const adding = Promise.allSettled([
      this.#leader()!.node.changeMembers([{ type: 'voter', id: 'd' }]),
    ]);
    await this.#site.sleep(100);
    return async () => {
      await this.#change([{ type: 'remove', id: 'd' }]);
      if ((await adding)[0].status === 'fulfilled') throw new Error('d became a voter');
    };
  }

  async #force(survivor: string): Promise<void> {
    this.#forced = survivor;
    this.#installationId = undefined;
    this.#site.world.restart(survivor);
    await this.#site.sleep(SETTLE_MS);
  }

  async #change(changes: readonly MemberChange[]): Promise<void> {
    while (changes.length > 0) {
      const change = this.#leader()?.node.changeMembers(changes);
      if (change && (await Promise.allSettled([change]))[0].status === 'fulfilled') return;
      await this.#site.sleep(SETTLE_MS / 4);
    }
  }

  #leader(): Member | undefined {
    return [...this.#members().values()].find(({ node }) => node.status().role === 'leader');
  }

  #members(): Map<string, Member> {
    return this.#site.handles<Member>(NODES);
  }
}

function contentsOf({ machine }: Member): Map<string, string> {
  const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
  return new Map(Array.from(machine.entries(), ([key, { value }]) => [text(key), text(value)]));
}
