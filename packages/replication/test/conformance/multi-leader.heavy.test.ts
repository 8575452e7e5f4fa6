/** The `Kv` conformance suite for each conflict policy, each in another layout. */
import { kvConformance } from '@ds/kv/conformance';
import { describe, it } from 'vitest';
import { allToAll, ring, star } from '../../src/index.ts';
import { UNION } from '../simulation/cluster.ts';
import { Leaders } from '../unit/leaders.ts';

const NODES = ['b', 'a', 'c', 'd'];
const CASES = [
  ['siblings', ring],
  ['merge', star],
  ['last-wins', allToAll],
] as const;

for (const [conflicts, layout] of CASES) {
  kvConformance({ describe, it }, `multi-leader, ${conflicts}, ${layout.name}`, {
    guarantees: {
      reads: ['session', 'stale'],
      acks: ['one'],
      atomic: 'key',
      conflicts,
      conditions: false,
      watch: true,
      maxKeyBytes: 1024,
      maxBatchBytes: 131_072,
      maxBatchWrites: 1,
    },
    merge: { a: 'x', b: 'y', merged: 'x,y' },
    async open() {
      const leaders = new Leaders({ conflicts: conflicts === 'merge' ? UNION : conflicts });
      const start = (id: string) => leaders.start(id, layout(NODES, id).join(''));
      return {
        kv: await start('a'),
        others: [await start('b'), await start('c'), await start('d')],
        settle: () => leaders.settle(),
        async partition() {
          for (const id of 'bcd') leaders.network.cut('a', id);
          return async () => {
            for (const id of 'bcd') leaders.network.heal('a', id);
          };
        },
        reopen: () => start('a'),
        close: () => leaders.close(),
      };
    },
  });
}
