/** The broker's behavioural suite on the replicated journal, which its own package cannot import. */
import { type MemoryCluster, openMemoryCluster } from '@ds/cluster/memory';
import { beforeAll, describe } from 'vitest';
// @boundaries-ignore the suite is shared with the package that it tests
import { describeBroker } from '../../../packages/broker/test/behaviour.ts';

describe('the broker on the journal of a three-member cluster', () => {
  let cluster: MemoryCluster;
  let turn = 0;
  beforeAll(async () => {
    cluster = await openMemoryCluster();
    await cluster.members.a!.put('started', true);
    return () => cluster.close();
  });
  describeBroker(() => Object.values(cluster.members)[turn++ % 3]!.journal);
});
