/** The application. It uses only the cluster, so the same code runs in the simulator. */
import { type ClusterHandle, collection, openCollections } from '@ds/cluster';
import { openQueue } from '@ds/cluster/services';

export const OPENING_BALANCE = 100;

export interface Transfer {
  /** Chosen by the caller. A transfer that is repeated with the same id is applied once. */
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

export type Bank = Awaited<ReturnType<typeof openBank>>;

export async function openBank(cluster: ClusterHandle) {
  // One shard, the default, is the fastest on three nodes. Add shards only together with nodes.
  const bank = await openCollections(cluster, 'bank', {
    accounts: collection<number>(),
    outcomes: collection<'paid' | 'insufficient funds'>(),
  });
  // If a node dies during a job, another one gets the job when its lease ends. A short lease
  // also ends on an overloaded machine, and each time uses up an attempt.
  const retries = { leaseMs: 5_000, maxAttempts: 20 };
  const receipts = await openQueue<Transfer>(cluster, 'receipts', retries);
  const balance = async (account: string, { accounts }: Pick<typeof bank, 'accounts'> = bank) =>
    (await accounts.get(account)) ?? OPENING_BALANCE;

  const transfer = ({ id, from, to, amount }: Transfer) =>
    bank.transaction(async (tx) => {
      const earlier = await tx.outcomes.get(id);
      if (earlier !== undefined) return earlier;
      const available = await balance(from, tx);
      const outcome = available >= amount ? 'paid' : 'insufficient funds';
      if (outcome === 'paid') {
        await tx.accounts.put(from, available - amount);
        await tx.accounts.put(to, (await balance(to, tx)) + amount);
        // The job exists if and only if the transaction commits.
        await receipts.add({ id, from, to, amount }, { transaction: tx });
      }
      await tx.outcomes.put(id, outcome);
      return outcome;
    });

  return { balance, transfer, receipts };
}
