// `@ds/saga` does not import `@ds/raft`, so only a test of both shows that they agree on the mark.
import { CommandRefusal } from '@ds/raft';
import { openMemoryGroup } from '@ds/raft/memory';
import { openMemorySagas, saga } from '@ds/saga';
import { expect, it } from 'vitest';

it.each(['a', 'b', 'c'])('a saga does not retry a command that %s refuses', async (id) => {
  await using group = await openMemoryGroup({
    initial: { left: 0 },
    commands: {
      reserve(): void {
        throw new CommandRefusal('sold-out');
      },
    },
  });
  let attempts = 0;
  const run = () => {
    attempts += 1;
    return group.member(id).propose(['reserve']);
  };
  const order = saga('order', (ctx) => ctx.step('reserve', { run }));
  await using sagas = await openMemorySagas({ sagas: [order] });

  await expect((await sagas.start(order, 'order-17')).result()).rejects.toMatchObject({
    code: 'SAGA_COMPENSATED',
    cause: { code: 'RAFT_REFUSED', refusalCode: 'sold-out' },
  });
  expect(attempts).toBe(1);
});
