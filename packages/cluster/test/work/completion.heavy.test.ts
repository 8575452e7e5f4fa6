import type { JobContext } from '@ds/broker';
import { expect, it } from 'vitest';
import { openQueue } from '../../src/services.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

it('the duplicate of one job does not complete another job of its transaction', async () => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const member = await cluster.member('a');
  // Its index covers every key, and so also the hidden keys of completions.
  const definition = {
    topology: 'raft',
    indexes: { byName: { fields: ['name'], unique: true } },
  } as const;
  const shop = await cluster.run(member.store('shop', definition, { encoding: 'json' }));
  const queue = await cluster.run(openQueue<string>(member, 'mails'));
  let completeFirst: JobContext['complete'] | undefined;
  let hasSecondEnded = false;
  const until = async (holds: () => boolean): Promise<void> => {
    while (!holds()) await new Promise<void>((resolve) => cluster.world.after(10, resolve));
  };
  const failed: unknown[] = [];
  const worker = queue.work(
    async ({ data, attempt }, { complete }) => {
      if (data === 'second' && attempt === 1) {
        await until(() => completeFirst !== undefined);
        return shop.transaction(async (transaction) => {
          await Promise.allSettled([completeFirst!({ transaction })]);
          await complete({ transaction });
        });
      }
      await shop.transaction(async (tx) => {
        await complete({ transaction: tx });
        await tx.put(data, { name: data });
      });
      hasSecondEnded = data === 'second';
      if (hasSecondEnded) return;
      completeFirst = complete;
      await until(() => hasSecondEnded);
      // This one is a duplicate of its own, which is no failure.
      await shop.transaction((transaction) => complete({ transaction }));
    },
    { concurrency: 2, onError: (_, id) => void failed.push(id) },
  );
  const ids = await cluster.run(queue.addMany([{ data: 'first' }, { data: 'second' }]));
  await cluster.world.runFor(10_000);
  const { entries } = await cluster.run(shop.query('byName'));
  expect(entries.map(({ key }) => key)).toEqual(['first', 'second']);
  expect(failed).toEqual([ids[1]]);
  await cluster.run(worker.close());
});
