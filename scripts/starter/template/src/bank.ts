/** The application. It uses only the cluster, so the same code runs in the simulator. */
import type { ClusterHandle } from '@ds/cluster';

export const OPENING_BALANCE = 100;

export interface Transfer {
  /** Chosen by the caller. A transfer that is repeated with the same id is applied once. */
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

export type Outcome = 'paid' | 'insufficient funds';

/** The balance of an account, or the outcome of a transfer. */
type Stored = number | Outcome;

const asBalance = (stored: Stored | undefined): number =>
  typeof stored === 'number' ? stored : OPENING_BALANCE;

export interface Bank {
  balance(account: string): Promise<number>;
  transfer(transfer: Transfer): Promise<Outcome>;
}

export async function openBank(cluster: ClusterHandle): Promise<Bank> {
  const store = await cluster.store<Stored>('bank', { topology: 'raft' }, { encoding: 'json' });
  return {
    async balance(account) {
      const entry = await store.get(`account/${account}`);
      return asBalance(entry?.value);
    },

    transfer: ({ id, from, to, amount }) =>
      store.transaction(async (tx): Promise<Outcome> => {
        const earlier = await tx.get(`transfer/${id}`);
        if (typeof earlier === 'string') return earlier;
        const balanceOf = async (account: string): Promise<number> =>
          asBalance(await tx.get(`account/${account}`));
        const available = await balanceOf(from);
        const outcome = available >= amount ? 'paid' : 'insufficient funds';
        if (outcome === 'paid') {
          await tx.put(`account/${from}`, available - amount);
          await tx.put(`account/${to}`, (await balanceOf(to)) + amount);
        }
        await tx.put(`transfer/${id}`, outcome);
        return outcome;
      }),
  };
}
