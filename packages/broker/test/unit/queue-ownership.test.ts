import { expect, it } from 'vitest';
import { Ownership } from '../../src/queue/ownership.ts';
import { setUp } from './queue-fixture.ts';

it('an owner that crashed with a high commit latency is replaced within a lease', async () => {
  const { journal, start, clock } = await setUp({ leaseMs: 1_000 });
  const owner = { instance: 'crashed', slots: 1, commitMs: 10_000, commits: 1 };
  const counters = { sequence: 1, token: 0, admitted: 0, completed: 0, live: 1, owner };
  const put = [{ sequence: 1, job: { id: 'a', json: '1' }, state: { attempts: 0 } }];
  const data = { format: 1, counters, remove: [], update: [], put, replayFrom: 1 };
  await journal.append([{ stream: 'ds-queue/q', records: [{ type: 'changes', data }] }]);
  const { queue } = await start();
  queue.work(() => {});
  await clock.run(1_000);
  expect(await queue.counts()).toMatchObject({ waiting: 0, completed: 1 });
});

it('an owner that withdrew for a moment does not count as stalled, until it stalls', async () => {
  const { clock } = await setUp();
  const ownership = new Ownership('idle', clock, () => 0, 30_000);
  const defersAt = async (commits: number): Promise<boolean> => {
    await clock.run(500);
    ownership.observe({ instance: 'busy', slots: 2, commitMs: 1, commits }, 2);
    return ownership.isDeferring;
  };
  expect([await defersAt(1_400), await defersAt(90), await defersAt(90)]).toEqual([
    true,
    true,
    false,
  ]);
});
