/** The `Kv` conformance suite in each replication mode, in virtual time. */
import { kvConformance } from '@ds/kv/conformance';
import { describe, it } from 'vitest';
import { LeaderCluster } from '../unit/single-leader-cluster.ts';

const SUBJECTS = [
  ['semi-synchronous', 'a'],
  ['semi-synchronous', 'b'],
  ['synchronous', 'a'],
  ['asynchronous', 'a'],
] as const;

for (const [mode, leader] of SUBJECTS) {
  const isAsynchronous = mode === 'asynchronous';
  kvConformance({ describe, it }, `${mode}, on ${leader === 'a' ? 'the leader' : 'a follower'}`, {
    guarantees: {
      reads: isAsynchronous ? ['session', 'stale'] : ['linearizable', 'session', 'stale'],
      acks: isAsynchronous ? ['one'] : ['quorum', 'all'],
      atomic: 'store',
      conflicts: 'none',
      conditions: true,
      watch: true,
      maxKeyBytes: 1024,
      maxBatchBytes: 524_288,
      maxBatchWrites: 1000,
    },
    async open() {
      const cluster = new LeaderCluster('abc', { mode, leader });
      await cluster.start('abcr');
      await cluster.settle();
      return {
        kv: cluster.node('a'),
        others: [...'bcr'].map((id) => cluster.node(id)),
        settle: () => cluster.settle(),
        async partition() {
          for (const id of 'bcr') cluster.network.cut('a', id);
          return async () => {
            for (const id of 'bcr') cluster.network.heal('a', id);
            await cluster.settle();
          };
        },
        async reopen() {
          await cluster.stop('a');
          await cluster.start('a');
          await cluster.settle();
          return cluster.node('a');
        },
        close: () => cluster.close(),
      };
    },
  });
}
