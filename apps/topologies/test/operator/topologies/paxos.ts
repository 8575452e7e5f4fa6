/** `openPaxosKv` on three members. Its membership is fixed, so there is no change to cancel. */
import { type KvProblem, textKv } from '@ds/kv';
import { forceNewInstallation, openPaxosKv, type PaxosKv } from '@ds/paxos';
import type { KeyValueStore } from '@ds/storage';
// @boundaries-ignore a planted bug replaces a private method
import { Disk } from '../../../../../packages/paxos/src/member/disk.ts';
// @boundaries-ignore a planted bug replaces a private method
import { Identity } from '../../../../../packages/paxos/src/member/identity.ts';
// @boundaries-ignore a planted bug replaces a private method
import { replacing } from '../../../../../packages/replication/test/mutants.ts';
import type { Site } from '../site.ts';
import type { Deployment, Topology } from '../topology.ts';

const NODES = ['a', 'b', 'c'];
/** Members announce their progress twice a second, and probe a full disk once. */
const SETTLE_MS = 1100;
const TIMING = { heartbeatIntervalMs: 200, electionTimeoutMs: 400, timeoutMs: SETTLE_MS };

interface Member {
  readonly kv: PaxosKv;
  readonly store: KeyValueStore;
}

export const topology: Topology = {
  nodes: NODES,
  kinds: ['foreign-disk', 'wiped-disk', 'old-restore', 'live-restore', 'clock-step', 'full-disk'],
  toleratedDisks: 1,
  toleratedFullDisks: 1,
  settleMs: SETTLE_MS,
  plants: {
    'stops a member without saying why': replacing(Identity, 'problems', () => () => []),
    'treats a delete as growth': replacing(
      Disk,
      'sync',
      (sound) =>
        function (this: Disk, useReserve) {
          return sound.call(this, useReserve && !this.space.isFull);
        },
    ),
  },
  deploy: (site) => new Group(site),
};

class Group implements Deployment {
  readonly #site: Site;
  /** The operator knows which id is production's. */
  #installationId: string | undefined;
  /** The contents of the directories that were set aside. */
  readonly #setAside: Map<string, string>[] = [];

  constructor(site: Site) {
    this.#site = site;
    for (const self of NODES) {
      site.add<Member>(self, async ({ transport, fileSystem, clock, random }) => {
        const store = await site.openEngine({ fileSystem });
        const kv = await openPaxosKv({
          transport,
          store,
          members: NODES,
          bootstrap: true,
          clock,
          random,
          ...TIMING,
        });
        return { kv, store };
      });
    }
  }

  endpoints(): Map<string, PaxosKv> {
    const members = [...this.#members()];
    this.#installationId ??= members[0]?.[1].kv.status().installationId;
    return new Map(members.map(([id, { kv }]) => [id, kv]));
  }

  problems(): KvProblem[] {
    return [...this.#members().values()].flatMap(({ kv }) => kv.status().problems);
  }

  /** Empties the disks of the members that do not vote. Without a majority, forces the survivor. */
  async applyRemedies(): Promise<void> {
    if (this.problems().length === 0) return;
    const { world } = this.#site;
    const statuses = [...this.#members().values()].map(({ kv }) => kv.status());
    // An outnumbered member with the right id has the right disk, and the others do not.
    const intact = statuses.filter(
      ({ installationId, problems }) =>
        installationId === this.#installationId &&
        !problems.some(({ kind, node }) => !node && ['stale-data', 'lost-writes'].includes(kind)),
    );
    const replaced = NODES.filter((id) => !intact.some(({ self }) => self === id));
    for (const id of replaced) await this.#putAside(id);
    if (2 * intact.length > NODES.length) {
      for (const id of replaced) world.node(id).disk.crash('lost');
      for (const id of replaced) world.restart(id);
    } else {
      const survivor = intact[0]!.self;
      this.#installationId = await this.#force(survivor);
      const copy = world.node(survivor).disk.copy();
      for (const id of NODES) world.node(id).disk.mount(copy);
      for (const id of NODES) world.restart(id);
    }
    await this.#site.sleep(SETTLE_MS);
  }

  /** A key is reported if a directory that was set aside has another state of it. */
  async reportedLosses(): Promise<(key: string) => boolean> {
    const setAside = this.#setAside.splice(0);
    if (setAside.length === 0) return () => false;
    const current = await contentsOf(this.#members().get('c')!.kv);
    return (key) => setAside.some((contents) => contents.get(key) !== current.get(key));
  }

  /** Reads the directory as an operator does: by forcing it, and opening it as a group of one. */
  async #putAside(id: string): Promise<void> {
    if (this.#members().get(id)!.kv.status().installationId === undefined) return;
    await this.#force(id);
    const node = this.#site.world.node(id);
    const { factory } = node;
    const contents = await new Promise<Map<string, string>>((resolve) => {
      this.#site.world.restart(id, async ({ transport, fileSystem, clock, random }) => {
        const store = await this.#site.openEngine({ fileSystem });
        const options = { transport, store, members: [id], name: 'salvage', clock, random };
        resolve(await contentsOf(await openPaxosKv(options)));
        return {};
      });
    });
    node.factory = factory;
    this.#setAside.push(contents);
    await this.#site.sleep(1);
  }

  async #force(id: string): Promise<string> {
    const { kv, store } = this.#members().get(id)!;
    await kv.close();
    const random = this.#site.world.fork(`force ${id} ${this.#site.world.now}`);
    const installationId = await forceNewInstallation({ store, random });
    await this.#site.sleep(1);
    return installationId;
  }

  #members(): Map<string, Member> {
    return this.#site.handles<Member>(NODES);
  }
}

async function contentsOf(kv: PaxosKv): Promise<Map<string, string>> {
  const { entries } = await textKv(kv).range();
  return new Map(entries.map(({ key, value }) => [key, value]));
}
