import { expect, it, vi } from 'vitest';
import {
  appendWithoutOutbox,
  immediateWrite,
  inCallerTransaction,
} from '../../src/postgres/caller-transaction.ts';
import { History } from '../../src/postgres/rollback-detection.ts';

// Kysely 0.29.5 still provides the connection of an ended transaction. The pinned version does not.
it('sends nothing on the released connection of a Kysely transaction', async () => {
  const connection = { executeQuery: vi.fn(async () => ({ rows: [{ xid: '7' }] })) };
  const executeQuery = () => Promise.reject(new Error('already rolled back'));
  const executor: object = {
    executeQuery,
    provideConnection: (use: (connection: object) => unknown) => use(connection),
    withConnectionProvider: () => executor,
  };
  const write = immediateWrite({ isTransaction: true, executeQuery, getExecutor: () => executor });
  await expect(write(() => 'INSERT', [])).rejects.toThrow('already rolled back');
  expect(connection.executeQuery).not.toHaveBeenCalled();
});

it.each([
  ['a missing outbox', true, 'ds-journal migrate'],
  ['writes that no outbox can hold', false, 'pass a pg client'],
])('tells a Prisma transaction the remedy for %s', async (_, fitsOutbox, remedy) => {
  const prisma = { $queryRawUnsafe: async () => [{ xid: '7' }] };
  const append = inCallerTransaction(prisma, (transaction) =>
    appendWithoutOutbox(transaction, '"journal"', new History(() => {}), [], fitsOutbox),
  );
  await expect(append).rejects.toThrow(remedy);
});
