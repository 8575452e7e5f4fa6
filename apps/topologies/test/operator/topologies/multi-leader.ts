/** Three leaders with an installation id. Each acknowledges alone, and heals from its neighbors. */
import { DiskSpace, KvError } from '@ds/kv';
import { allToAll, type MultiLeader, openMultiLeader, ring } from '@ds/replication';
import { drawOne } from '@ds/sim';
// @boundaries-ignore a planted bug replaces a private method
import { HybridTime } from '../../../../../packages/replication/src/conflicts/hybrid-time.ts';
// @boundaries-ignore a planted bug replaces a private method
import { Replica } from '../../../../../packages/replication/src/multi-leader/replica.ts';
// @boundaries-ignore a planted bug replaces a private method
import { replacing } from '../../../../../packages/replication/test/mutants.ts';
import type { Topology } from '../topology.ts';

const NODES = ['a', 'b', 'c'];

export const topology: Topology = {
  nodes: NODES,
  toleratedDisks: 0,
  toleratedFullDisks: 0,
  settleMs: 400,
  plants: {
    'stores no installation id': replacing(
      Replica,
      'commit',
      (sound) =>
        function (this: Replica, updates, commit) {
          const metadata = { ...commit.metadata, installationId: undefined };
          return sound.call(this, updates, { ...commit, metadata });
        },
    ),
    'reuses its writer id after a restore': replacing(
      Replica,
      'nextOrigin',
      (sound) =>
        function (this: Replica, transaction) {
          this.writer = this.metadata.replica;
          return sound.call(this, transaction);
        },
    ),
    'stops writing beside a wrong clock': replacing(
      HybridTime,
      'issue',
      (sound) =>
        function (this: HybridTime, above) {
          if (this.problems().length > 0) throw new KvError('KV_REJECTED', 'a clock is wrong');
          return sound.call(this, above);
        },
    ),
    'fails permanently on a full disk': replacing(
      Replica,
      'store',
      (sound) =>
        function (this: Replica, ...args) {
          return sound.apply(this, args).catch((error) => Promise.reject(this.fail(error)));
        },
    ),
    'treats a delete as growth': replacing(
      DiskSpace,
      'write',
      (sound) =>
        function (this: DiskSpace, batch, options) {
          return sound.call(this, batch, { ...options, useReserve: false });
        },
    ),
  },
  deploy(site) {
    const { world } = site;
    const layout = drawOne(site.random, [allToAll, ring]);
    const conflicts = drawOne(site.random, ['siblings', 'last-wins'] as const);
    const maxLogBytes = drawOne(site.random, [300, 2 ** 20]);
    for (const id of NODES) {
      site.add(id, async ({ transport, fileSystem, clock, random }) =>
        openMultiLeader({
          cluster: 'shop',
          installationId: site.name,
          neighbors: layout(NODES, id),
          conflicts,
          maxLogBytes,
          timeoutMs: 800,
          transport,
          clock,
          random,
          store: await site.openEngine({ fileSystem }),
        }),
      );
    }
    const nodes = () => site.handles<MultiLeader>(NODES);
    return {
      endpoints: nodes,
      problems: () => [...nodes().values()].flatMap((kv) => kv.status().problems),
      // A leader that refuses its engine asks for an empty one.
      async applyRemedies() {
        for (const id of [...site.refusals.keys()]) {
          world.crash(id);
          world.node(id).disk.crash('lost');
          world.restart(id);
        }
      },
      reportedLosses: async () => () => false,
      async startChange() {
        world.partition([['a', 'b'], ['c']]);
        const leaving = nodes().get('c')!.leave();
        if (
          await leaving.then(
            () => true,
            () => false,
          )
        )
          throw new Error('c left while it was offline');
        return async () => {
          world.restart('c');
          world.heal();
        };
      },
    };
  },
};
