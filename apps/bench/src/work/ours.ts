/** A client of a cluster. A measurement with jobs lasts until the queue has the last of them. */
import { setTimeout } from 'node:timers/promises';
import { openQueue } from '@ds/cluster/services';
import { ownVersion } from '../contender.ts';
import { withMembers } from './members.ts';
import { ORDER, report, setting } from './workload.ts';

const count = setting('members');
await withMembers(count, async (cluster) => {
  const shop = await cluster.store('shop', { topology: 'raft' }, { encoding: 'json' });
  let mails = await openQueue(cluster, 'mails');
  let jobs = 0;
  await report(
    { name: '@ds/cluster', version: ownVersion('@ds/cluster'), configuration: `members: ${count}` },
    async (id, hasJob) => {
      await shop.transaction(async (tx) => {
        await tx.put(`order/${id}`, ORDER);
        if (hasJob) await mails.add({ id }, { transaction: tx });
      });
      jobs += Number(hasJob);
    },
    {
      async awaitJobs() {
        // Each add is one record of the queue's inbox.
        const inbox = mails.writes([{ data: null }])[0]!.stream;
        while ((await cluster.journal.head(inbox)) < jobs) await setTimeout(1);
      },
      async reset() {
        await mails.close();
        mails = await openQueue(cluster, 'mails');
      },
    },
  );
});
