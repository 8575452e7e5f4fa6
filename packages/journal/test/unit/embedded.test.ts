import { ManualClock } from '@ds/clock/memory';
import { eachRecord, type JournalRecord, openJournal, type ReadOptions } from '@ds/journal';
import { type Batch, StorageError } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';

const text = (value: string): Uint8Array => new TextEncoder().encode(value);

it('user keys and journal keys are isolated', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const own = [Uint8Array.of(0), Uint8Array.of(0, 0x6b), text('a'), text('z')];
  await journal.append([{ stream: 'a/1', records: [{ type: 'made' }] }], {
    with: (data) => {
      for (const key of own) data.put(key, key);
    },
  });
  const seen: Uint8Array[][] = [];
  await journal.append([{ stream: 'a/1', records: [{ type: 'read' }] }], {
    with: (data) => {
      seen.push(Array.from(data.range(), ({ key }) => key));
      seen.push(Array.from(data.range({ reverse: true, limit: 3 }), ({ key }) => key));
      expect(() => data.put(Uint8Array.of(0, 0x6a, 1), own[0]!)).toThrow(RangeError);
      data.delete(own[1]!);
      seen.push(Array.from(data.range({ gte: own[1]! }), ({ key }) => key));
    },
  });
  expect(seen).toEqual([own, own.slice(1).reverse(), own.slice(2)]);
  expect(store.get(own[1]!)).toBeUndefined();
  expect(await journal.head('a/1')).toBe(2);
});

it('many large streams can be read from any point, in both directions', async () => {
  const journal = await openJournal({ store: new MemoryStore() });
  const appends = Array.from({ length: 400 }, (_, i) =>
    journal.append([{ stream: `s/${i % 7}`, records: [{ type: 'n', data: i }] }]),
  );
  await Promise.all(appends);
  const all = Array.from({ length: 400 }, (_, i) => i);
  for (const after of [0, 1, 15, 16, 17, 40, 57, 58]) {
    const ofOne = all.filter((i) => i % 7 === 3);
    const read = async (options: ReadOptions): Promise<unknown[]> => {
      const found: unknown[] = [];
      for await (const { data } of eachRecord(journal.read(options))) found.push(data);
      return found;
    };
    expect(await read({ stream: 's/3', after: Math.min(after, 57) })).toEqual(
      ofOne.slice(Math.min(after, 57)),
    );
    expect(await read({ stream: 's/3', before: after + 1, reverse: true })).toEqual(
      ofOne.slice(0, after).reverse(),
    );
    expect(await read({ category: 's', after, limit: 20 })).toEqual(all.slice(after, after + 20));
    expect(await read({ category: 's', before: after + 1, reverse: true })).toEqual(
      all.slice(0, after).reverse(),
    );
  }
});

it('a record is read back unchanged, even after others in its batch are removed', async () => {
  const store = new MemoryStore({ maxValueBytes: 600 });
  const journal = await openJournal({ store });
  const words = ['a', 'ä', '日本', '🙂', '"\\\u0001', 'x'.repeat(90)];
  const written = Array.from({ length: 300 }, (_, i) => {
    const word = words[i % 5 === 0 ? i % 6 : 0]!;
    const data = i % 7 === 0 ? Uint8Array.of(i) : { [word]: word };
    const [id, metadata] = [i % 3 === 0 ? `${word}${i}` : undefined, i % 4 ? undefined : { word }];
    return { stream: `s/${word.slice(0, 20)}`, type: i % 9 ? 't' : word, data, id, metadata };
  });
  await Promise.all(
    written.map(({ stream, id, ...each }) =>
      journal.append([{ stream, records: [{ ...each, ...(id && { id }) }] }]),
    ),
  );
  const read = async (): Promise<unknown[]> => {
    const found: unknown[] = [];
    for await (const { stream, type, data, id, metadata } of eachRecord(journal.read())) {
      found.push({ stream, type, data, id, metadata });
    }
    return found;
  };
  expect(await read()).toEqual(written);
  await journal.deleteStream('s/a');
  expect((await read()).slice(0, -1)).toEqual(written.filter(({ stream }) => stream !== 's/a'));
  const [left] = written.filter(({ stream }) => stream === 's/日本').slice(-1);
  await journal.retain('s/日本', { maxBytes: 0 });
  expect((await read()).filter((each) => (each as typeof left)!.stream === 's/日本')).toEqual([
    left,
  ]);
  await journal.close();
});

it('a store has one journal open at a time', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  await expect(openJournal({ store })).rejects.toThrow(
    /pass that one as the journal option to every user/,
  );
  await journal.close();
  await (await openJournal({ store })).close();
});

it('a read by time starts at the first record at or after that time', async () => {
  const clock = new ManualClock({ wallMs: 1_000 });
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const records = [{ type: 'n' }, { type: 'n' }];
  for (let i = 0; i < 40; i += 1) {
    await journal.append([{ stream: `s/${i % 3}`, records }]);
    if (i % 4 === 3) clock.advance(10);
  }
  await journal.retain('s/1', { maxRecords: 5 });
  for (const options of [{}, { category: 's' }, { stream: 's/1' }, { stream: 's/2' }]) {
    const all: JournalRecord[] = [];
    for await (const record of eachRecord(journal.read(options))) all.push(record);
    for (const sinceMs of [0, 1_000, 1_001, 1_030, 1_035, 1_090, 1_091]) {
      const found: JournalRecord[] = [];
      for await (const record of eachRecord(journal.read({ ...options, sinceMs }))) {
        found.push(record);
      }
      expect(found).toEqual(all.filter(({ recordedAt }) => recordedAt >= sinceMs));
    }
  }
});

it('tombstones expire, but not before consumers have read them', async () => {
  const clock = new ManualClock({ wallMs: 1_000 });
  const store = new MemoryStore();
  const journal = await openJournal({ store, clock });
  const comeAndGo = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i += 1) {
      const stream = i % 5 === 0 ? `${i}` : `s/${i}`;
      await journal.append([{ stream, records: [{ type: 'n' }] }]);
      await journal.deleteStream(stream);
    }
  };
  const count = async (after?: number): Promise<number> => {
    let records = 0;
    for await (const page of journal.read({ after })) records += page.length;
    return records;
  };
  await comeAndGo(100);
  expect(await count()).toBe(100);
  clock.advance(31 * 24 * 3_600_000);
  await journal.moveCheckpoint('slow', { from: 0, to: 100 });
  await comeAndGo(1);
  // Up to position 100 there were 50.
  expect(await count()).toBe(51);
  await expect(count(1)).rejects.toMatchObject({ code: 'JOURNAL_REMOVED' });
  await journal.moveCheckpoint('slow', { from: 100, to: 202 });
  await comeAndGo(1);
  expect(await count()).toBe(2);
  clock.advance(31 * 24 * 3_600_000);
  await journal.moveCheckpoint('slow', { from: 202, to: 0 });
  await comeAndGo(200);
  expect(await count()).toBe(200);
  const keys = [...store.range()].length;
  clock.advance(31 * 24 * 3_600_000);
  await comeAndGo(1);
  expect([...store.range()].length).toBeLessThan(keys / 4);
});

it('an append that exceeds the free space fails alone', async () => {
  const store = new MemoryStore();
  const small = new Proxy(store, {
    get(target, name) {
      const value = Reflect.get(target, name) as unknown;
      if (name !== 'write') return typeof value === 'function' ? value.bind(target) : value;
      return async (batch: Batch) => {
        const isTooMuch = batch.some((each) => each.type === 'put' && each.value.length > 5_000);
        if (isTooMuch) throw new StorageError('STORAGE_FULL', 'no room');
        await store.write(batch);
      };
    },
  });
  const journal = await openJournal({ store: small });
  const lengths = [10, 20, 6_000, 30, 7_000, 40];
  const ends = await Promise.allSettled(
    lengths.map((length) => {
      const records = [{ type: 'n', data: 'x'.repeat(length) }];
      return journal.append([{ stream: 'a', records }]);
    }),
  );
  expect(ends.map(({ status }) => status === 'fulfilled')).toEqual(lengths.map((n) => n < 5_000));
  const found: unknown[] = [];
  for await (const { data } of eachRecord(journal.read({ stream: 'a' }))) {
    found.push((data as string).length);
  }
  expect(found).toEqual([10, 20, 30, 40]);
  await journal.close();
});

it('a store with a small key limit is rejected on open', async () => {
  const opening = openJournal({ store: new MemoryStore({ maxKeyBytes: 100 }) });
  await expect(opening).rejects.toThrow('raise its maxKeyBytes');
});

it('a page has at most about a megabyte, regardless of record size', async () => {
  const journal = await openJournal({ store: new MemoryStore() });
  const records = Array.from({ length: 20 }, () => ({ type: 'n', data: new Uint8Array(200_000) }));
  await journal.append([{ stream: 'a/1', records }]);
  for (const options of [{}, { category: 'a' }, { stream: 'a/1', reverse: true }]) {
    const lengths: number[] = [];
    for await (const page of journal.read(options)) lengths.push(page.length);
    expect(lengths).toEqual([6, 6, 6, 2]);
  }
  await journal.close();
});

it('a waiting reader is notified of a store failure', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const append = () => journal.append([{ stream: 's', records: [{ type: 'n' }] }]);
  await append();
  const follow = async (): Promise<number> => {
    let count = 0;
    for await (const _ of eachRecord(journal.read({ follow: true }))) count += 1;
    return count;
  };
  const failed = { code: 'JOURNAL_FAILED' };
  const waiting = expect(follow()).rejects.toMatchObject(failed);
  store.write = async () => {
    throw new StorageError('STORAGE_FAILED', 'the disk is gone');
  };
  await expect(append()).rejects.toMatchObject(failed);
  await waiting;
  // A later reader gets the existing records and then the failure.
  await expect(follow()).rejects.toMatchObject(failed);
  await journal.close();
});
