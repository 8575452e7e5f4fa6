import { recordOperations } from '@ds/internal/channels';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openTransactions } from '../../src/index.ts';

it('a transaction is one operation, in whose scope each of its attempts runs', async () => {
  const runs = recordOperations('ds:txn:run');
  const transactions = await openTransactions({ store: new MemoryStore(), encoding: 'json' });
  const scopes: unknown[][] = [[], []];
  const increment = (seen: unknown[]) =>
    transactions.run(async (tx) => {
      seen.push(runs.current());
      const count = Number((await tx.get('count')) ?? 0);
      // Lets the other transaction read the same value.
      if (seen.length === 1) await new Promise(setImmediate);
      await tx.put('count', count + 1);
    });
  await Promise.all(scopes.map(increment));
  expect(runs.all).toHaveLength(2);
  expect(scopes.flat().length).toBeGreaterThan(2);
  for (const [i, seen] of scopes.entries()) {
    for (const scope of seen) expect(scope).toBe(runs.all[i]);
    expect(runs.all[i]).toEqual({
      facts: { isolation: 'serializable' },
      outcome: { failed: false, facts: { attempts: seen.length } },
    });
  }

  const error = new Error('out of stock');
  const failing = transactions.serial(() => {
    throw error;
  });
  await expect(failing).rejects.toBe(error);
  expect(runs.all[2]).toEqual({
    facts: { isolation: 'serial' },
    outcome: { failed: true, error, facts: { attempts: 1 } },
  });
  await transactions.close();
});
