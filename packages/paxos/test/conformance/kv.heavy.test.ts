/** The `Kv` conformance suite on three members in virtual time, on the leader and on a follower. */
import { kvConformance } from '@ds/kv/conformance';
import { describe, it } from 'vitest';
import { openPaxosKv, type PaxosKv } from '../../src/index.ts';
import { Group } from '../simulation/group.ts';

for (const [role, self, ...others] of [
  ['leader', 'c', 'a', 'b'],
  ['follower', 'a', 'b', 'c'],
] as const) {
  kvConformance({ describe, it }, `Multi-Paxos, on the ${role}`, {
    guarantees: {
      reads: ['linearizable', 'session', 'stale'],
      acks: ['quorum'],
      atomic: 'store',
      conflicts: 'none',
      conditions: true,
      watch: true,
      maxKeyBytes: 1024,
      maxBatchBytes: 998_520,
      maxBatchWrites: 1000,
    },
    async open() {
      // The suite's own code continues within the nodes' events, where it may use the host.
      const group = new Group<PaxosKv>(
        { seed: 1, size: 3, allowNondeterminism: true },
        openPaxosKv,
      );
      const { world } = group;
      let isOpen = true;
      const running = world.reaches(() => !isOpen, { withinMs: 86_400_000 });
      const isSettled = (): boolean => {
        const leader = group.member('c')?.status();
        const follows = (id: string): boolean => {
          const status = group.member(id)?.status();
          return status?.leader === 'c' && status.appliedSlot === leader?.appliedSlot;
        };
        return leader?.role === 'leader' && group.members.every(follows);
      };
      const settle = async (): Promise<void> => {
        do await group.sleep(20);
        while (!isSettled());
      };
      await settle();
      return {
        kv: group.member(self)!,
        others: others.map((id) => group.member(id)!),
        settle,
        async partition() {
          world.partition([[self], others]);
          return async () => {
            world.heal();
            await settle();
          };
        },
        async reopen() {
          await group.member(self)!.close();
          world.restart(self);
          await settle();
          return group.member(self)!;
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
