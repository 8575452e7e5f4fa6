import { expect, it, vi } from 'vitest';
import { immediateWrite } from '../../src/postgres/caller-transaction.ts';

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
