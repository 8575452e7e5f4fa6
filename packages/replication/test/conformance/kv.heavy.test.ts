/** The `Kv` conformance suite in each conflict mode, in virtual time. */
import { kvConformance } from '@ds/kv/conformance';
import { World } from '@ds/sim';
import { describe, it } from 'vitest';
import { SimulatedCluster, UNION } from '../simulation/cluster.ts';

const NODES = ['a', 'b', 'c'];

for (const conflicts of ['siblings', 'merge', 'last-wins'] as const) {
  kvConformance({ describe, it }, `leaderless, ${conflicts}`, {
    guarantees: {
      reads: ['quorum', 'stale'],
      acks: ['quorum', 'all', 'one'],
      atomic: 'key',
      conflicts,
      conditions: false,
      watch: false,
      maxKeyBytes: 1024,
      maxBatchBytes: 122_880,
      maxBatchWrites: 1,
    },
    merge: { a: 'x', b: 'y', merged: 'x,y' },
    async open() {
      // The suite's own code continues within the nodes' events, where it may use the host.
      const world = new World({ seed: 1, allowNondeterminism: true });
      const cluster = new SimulatedCluster(world, {
        nodes: NODES,
        options: () => ({ conflicts: conflicts === 'merge' ? UNION : conflicts }),
      });
      await cluster.ready();
      let isOpen = true;
      const running = world.reaches(() => !isOpen, { withinMs: 86_400_000 });
      const until = async (holds: () => boolean): Promise<void> => {
        while (!holds()) await new Promise<void>((resolve) => world.after(10, resolve));
      };
      return {
        kv: cluster.node('a'),
        others: [cluster.node('b'), cluster.node('c')],
        async settle() {
          for (const id of [...NODES, ...NODES]) await cluster.node(id).repair();
        },
        async partition() {
          world.partition([['a'], ['b', 'c']]);
          return async () => {
            world.heal();
            await until(() => world.node('a').transport?.status().peers.length === 2);
          };
        },
        async reopen() {
          await cluster.node('a').close();
          world.restart('a');
          await until(() => cluster.isReady('a'));
          return cluster.node('a');
        },
        async close() {
          isOpen = false;
          world.after(0, () => {});
          await running;
          await world.close();
        },
      };
    },
  });
}
