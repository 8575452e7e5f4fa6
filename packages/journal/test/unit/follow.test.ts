import { follow, type Journal, type JournalRecord, openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';

async function filled(count: number): Promise<{ journal: Journal; store: MemoryStore }> {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const records = Array.from({ length: count }, (_, data) => ({ type: 'noted', data }));
  await journal.append([{ stream: 'a/1', records }]);
  return { journal, store };
}

it('a consumer resumes at the record that it failed to process', async () => {
  const { journal } = await filled(5);
  const done: unknown[] = [];
  let isDown = true;
  const controller = new AbortController();
  const handle = async ({ data }: JournalRecord): Promise<void> => {
    if (data === 3 && isDown) throw new Error('the mail server is down');
    done.push(data);
    if (data === 4) controller.abort(new Error('enough'));
  };
  const { signal } = controller;
  const first = follow(journal, { name: 'mailer', handle, signal });
  await expect(first).rejects.toThrow('down');
  expect(await journal.checkpoint('mailer')).toBe(3);
  isDown = false;
  await expect(follow(journal, { name: 'mailer', handle, signal })).rejects.toThrow('enough');
  expect(done).toEqual([0, 1, 2, 3, 4]);
  expect(await journal.checkpoint('mailer')).toBe(5);
});

it('a crash redelivers a few records, not an entire page', async () => {
  const { journal } = await filled(100);
  let most = 0;
  const controller = new AbortController();
  const handle = async ({ position }: JournalRecord): Promise<void> => {
    most = Math.max(most, position - 1 - (await journal.checkpoint('mailer')));
    if (position === 100) controller.abort(new Error('enough'));
  };
  const { signal } = controller;
  await expect(follow(journal, { name: 'mailer', handle, signal })).rejects.toThrow('enough');
  expect(most).toBeLessThan(5);
  expect(await journal.checkpoint('mailer')).toBe(100);
});

it('of two consumers with one name, one stops before the end of the page', async () => {
  const { journal } = await filled(100);
  const sent: unknown[] = [];
  const controller = new AbortController();
  const run = (): Promise<never> =>
    follow(journal, {
      name: 'mailer',
      signal: controller.signal,
      handle: async ({ data }) => {
        sent.push(data);
        await journal.head('a/1');
        await new Promise((resolve) => setImmediate(resolve));
      },
    });
  const both = [run(), run()];
  await expect(Promise.race(both)).rejects.toMatchObject({ code: 'JOURNAL_CONFLICT' });
  controller.abort(new Error('enough'));
  await Promise.allSettled(both);
  expect(sent.length).toBeLessThan(20);
});

it('the writes of update take effect exactly once', async () => {
  const { journal, store } = await filled(50);
  const key = Uint8Array.of(1);
  const run = (signal: AbortSignal): Promise<never> =>
    follow(journal, {
      name: 'count',
      signal,
      update: (own, records) => {
        own.put(key, Uint8Array.of((own.get(key)?.[0] ?? 0) + records.length));
      },
    });
  const controller = new AbortController();
  // Two consumers share a name, so one of them conflicts.
  const both = [run(controller.signal), run(controller.signal)];
  await expect(Promise.race(both)).rejects.toMatchObject({ code: 'JOURNAL_CONFLICT' });
  controller.abort(new Error('enough'));
  await Promise.allSettled(both);
  expect(store.get(key)).toEqual(Uint8Array.of(50));
  expect(await journal.checkpoint('count')).toBe(50);
});

it('a full store rejects an append, and accepts the next after space is freed', async () => {
  const store = new MemoryStore({ maxBytes: 3_000 });
  const journal = await openJournal({ store });
  const write = (bytes: number, id: string) => [
    { stream: 'a', records: [{ type: 'noted', id, data: new Uint8Array(bytes) }] },
  ];
  await journal.append(write(1, 'first'));
  const large = journal.append(write(5_000, 'large'));
  await expect(large).rejects.toMatchObject({ code: 'JOURNAL_FAILED' });
  expect(await journal.append(write(1, 'second'))).toMatchObject({ versions: [2], position: 2 });
  expect(await journal.head('a')).toBe(2);
});

it('an oversized record fails only its own append', async () => {
  const journal = await openJournal({ store: new MemoryStore({ maxValueBytes: 1_000 }) });
  const write = (bytes: number) => [
    { stream: `a/${bytes}`, records: [{ type: 'noted', data: 'x'.repeat(bytes) }] },
  ];
  const [long, short] = await Promise.allSettled([
    journal.append(write(2_000)),
    journal.append(write(1)),
  ]);
  expect(String((long as PromiseRejectedResult).reason)).toMatch(
    /RangeError.*allows 1000 per value/,
  );
  expect(short.status).toBe('fulfilled');
  expect(await journal.append(write(2))).toMatchObject({ added: 1 });
});
