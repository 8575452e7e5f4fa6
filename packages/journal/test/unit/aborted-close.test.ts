import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { openJournal } from '../../src/index.ts';

const writes = [{ stream: 'orders', records: [{ type: 'placed' }] }];

it('an aborted close counts the appends that are queued or being written, and no read', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  expect(await journal.checkpoint('finished')).toBe(0);

  const write = store.write.bind(store);
  let resume = (): void => {};
  const stalled = vi.spyOn(store, 'write').mockImplementationOnce(async (...all) => {
    await new Promise<void>((resolve) => (resume = resolve));
    return write(...all);
  });
  const inFlight = journal.append(writes);
  await new Promise(setImmediate);
  expect(stalled).toHaveBeenCalledOnce();
  const queued = [journal.append(writes), journal.append(writes), journal.checkpoint('pending')];

  await expect(journal.close({ signal: AbortSignal.abort() })).rejects.toMatchObject({
    code: 'JOURNAL_CLOSED',
    unconfirmed: 3,
  });
  resume();
  await Promise.all([inFlight, ...queued]);
});

it('an aborted close succeeds if all appends are durable', async () => {
  const journal = await openJournal({ store: new MemoryStore() });
  await journal.append(writes);
  await expect(journal.close({ signal: AbortSignal.abort() })).resolves.toBeUndefined();
});
