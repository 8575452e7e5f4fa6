import { stallFreeClock } from '@ds/internal/stall-free-clock';
import { openSagas, saga } from '@ds/saga';
import { expect, it } from 'vitest';
import { openMemoryCluster } from '../../src/memory.ts';

it('members of a cluster share sagas, and take over those of a member that stops', async () => {
  await using cluster = await openMemoryCluster({ clock: stallFreeClock });
  const orderOn = (member: string) =>
    saga('order')
      .signal('paid')
      .step('ship', { run: () => member, compensate: null });
  const open = (member: string) =>
    openSagas({ journal: cluster.members[member]!.journal, sagas: [orderOn(member)] });
  await using first = await open('a');
  await using second = await open('b');
  await using client = await openSagas({ journal: cluster.connect().journal, sagas: [] });
  await Promise.all(['o1', 'o2'].map((id) => first.start(orderOn('a'), id)));
  await client.signal('o1', 'paid', 1);
  expect(await second.result('o1')).toEqual({ paid: 1, ship: 'a' });
  await first.close();
  await client.signal('o2', 'paid', 2);
  expect(await client.result('o2')).toEqual({ paid: 2, ship: 'b' });
  await using late = await open('c');
  expect(await late.list({ state: 'ended' })).toMatchObject([{ id: 'o1' }, { id: 'o2' }]);
}, 120_000);

it('a concurrency limit holds through a change of leader', async () => {
  await using cluster = await openMemoryCluster({ clock: stallFreeClock });
  const begun: string[] = [];
  const running = new Set<string>();
  let mostRunning = 0;
  const job = saga('job', { concurrency: { limit: 1 } }, (ctx) =>
    ctx.step('work', {
      async run() {
        if (!begun.includes(ctx.sagaId)) begun.push(ctx.sagaId);
        mostRunning = Math.max(mostRunning, running.add(ctx.sagaId).size);
        await new Promise<void>((resolve) => stallFreeClock.setTimer(20, resolve));
        running.delete(ctx.sagaId);
      },
    }),
  );

  await cluster.members.a!.journal.head('any');
  const leader = cluster.members.a!.status().leader!;
  const [one, other] = ['a', 'b', 'c'].filter((id) => id !== leader) as [string, string];
  await using first = await openSagas({ journal: cluster.members[one]!.journal, sagas: [job] });
  await using second = await openSagas({ journal: cluster.members[other]!.journal, sagas: [job] });
  const ids = Array.from({ length: 20 }, (_, n) => `j${n}`);
  for (const [n, id] of ids.entries()) {
    if (n === 12) for (const member of [one, other]) cluster.network.cut(leader, member);
    await (n % 2 === 0 ? first : second).start(job, id);
  }

  for (const id of ids) await first.result(id);
  expect(cluster.members[one]!.status().leader).not.toBe(leader);
  expect({ begun, mostRunning }).toEqual({ begun: ids, mostRunning: 1 });
}, 120_000);
