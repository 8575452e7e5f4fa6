import { expect, it } from 'vitest';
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
