/** The `Kv` conformance suite on a chain of three, in virtual time. */
import { kvConformance } from '@ds/kv/conformance';
import { World } from '@ds/sim';
import { describe, it } from 'vitest';
import { SimulatedChain } from '../chain/cluster.ts';

kvConformance({ describe, it }, 'chain', {
  guarantees: {
    reads: ['linearizable', 'session', 'stale'],
    acks: ['all'],
    atomic: 'store',
    conflicts: 'none',
    conditions: true,
    watch: true,
    maxKeyBytes: 1024,
    maxBatchBytes: 524_288,
    maxBatchWrites: 1000,
  },
  async open() {
    // The suite's own code continues within the nodes' events, where it may use the host.
    const world = new World({ seed: 1, allowNondeterminism: true });
    const cluster = new SimulatedChain(world, ['a', 'b', 'c']);
    await cluster.settled();
    let isOpen = true;
    const running = world.reaches(() => !isOpen, { withinMs: 86_400_000 });
    const settle = async (): Promise<void> => {
      while (!cluster.isSettled()) await new Promise<void>((resolve) => world.after(10, resolve));
    };
    return {
      kv: cluster.node('b'),
      others: [cluster.node('a'), cluster.node('c')],
      settle,
      async partition() {
        world.partition([['b'], ['a', 'c', 'authority']]);
        return async () => {
          world.heal();
          await settle();
        };
      },
      async reopen() {
        await cluster.node('b').close();
        world.restart('b');
        await settle();
        return cluster.node('b');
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
