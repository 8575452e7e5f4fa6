import { recordOperations } from '@ds/internal/channels';
import { expect, it } from 'vitest';
import { cluster, intercept, keyOf } from './move-cluster.ts';

it('the move of each piece is an operation', async () => {
  const { kv } = await cluster(15, { pieceBytes: 160 });
  const moves = recordOperations('ds:shard:move');
  await kv.move({ lt: keyOf(15) }, 'b');
  expect(moves.all).toMatchObject(
    [10, 5].map((records) => ({
      facts: { name: 'test', from: 'a', to: 'b' },
      outcome: { failed: false, facts: { records, bytes: 16 * records } },
    })),
  );
});

it('a write that fails within a move fails its operation', async () => {
  const { open } = await cluster(1);
  const moves = recordOperations('ds:shard:move');
  const error = new Error('rejected by the store');
  const kv = await open((store) =>
    intercept(store, (write) => (moves.current() ? Promise.reject(error) : write())),
  );
  await expect(kv.move({ lt: 'm' }, 'b')).rejects.toBe(error);
  expect(moves.all).toMatchObject([{ outcome: { failed: true, error } }]);
});
