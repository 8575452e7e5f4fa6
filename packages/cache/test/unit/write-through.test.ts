import { describe, expect, it } from 'vitest';
import { Cache, writeAround, writeThrough } from '../../src/index.ts';
import { byHand, settled } from './by-hand.ts';

describe('write-through and write-around', () => {
  it('cache or invalidate a value after the database has it', async () => {
    for (const [write, kept] of [
      [writeThrough, 2],
      [writeAround, undefined],
    ] as const) {
      const cache = new Cache<string, number>({ maxEntries: 3 });
      const { work, answer } = byHand<void>();
      const writer = write(cache, work);
      cache.set('a', 1);
      const written = writer.set('a', 2);
      await settled();
      expect(cache.get('a')).toBe(1);
      const { work: load, answer: loaded } = byHand<number>();
      cache.delete('a');
      const read = cache.fetch('a', load);
      answer();
      await written;
      loaded(1);
      await read;
      expect(cache.get('a')).toBe(kept);
      const gone = writer.delete('a');
      await settled();
      answer();
      await gone;
      expect(cache.has('a')).toBe(false);
    }
  });

  it('cache a value with its tags, and reject unknown options', async () => {
    const cache = new Cache<string, number>({ maxEntries: 3 });
    const written: unknown[] = [];
    const writer = writeThrough(cache, async (key, value) => written.push([key, value]));
    const tags = ['team'];
    const set = writer.set('a', 1, { tags });
    tags.pop();
    await set;
    expect([cache.get('a'), cache.deleteTag('team'), cache.get('a')]).toEqual([1, 1, undefined]);
    await expect(writer.set('a', 2, { ttl: 5 } as object)).rejects.toThrow("no option 'ttl'");
    expect(written).toEqual([['a', 1]]);
  });

  it('serialize writes to a key, and invalidate it after a failure', async () => {
    const cache = new Cache<string, number>({ maxEntries: 3 });
    const { work, answer, fail, calls } = byHand<void>();
    const writer = writeThrough(cache, work);
    const [first, second, other] = [writer.set('a', 1), writer.set('a', 2), writer.set('b', 3)];
    await settled();
    expect(calls()).toBe(2);
    answer();
    answer();
    await Promise.all([first, other]);
    await settled();
    expect([calls(), cache.get('a'), cache.get('b')]).toEqual([3, 1, 3]);
    fail(new Error('perhaps written'));
    await expect(second).rejects.toThrow('perhaps written');
    expect(cache.has('a')).toBe(false);
    const [refused, next] = [writer.set('a', 4), writer.set('a', 5)];
    await settled();
    fail(new Error('for a moment'));
    await expect(refused).rejects.toThrow('for a moment');
    await settled();
    answer();
    await next;
    expect(cache.get('a')).toBe(5);
  });
});

it.each([writeThrough, writeAround])('%o takes no undefined for a deletion', async (writer) => {
  const written: unknown[] = [];
  const users = writer(new Cache({ maxEntries: 1 }), async (key) => written.push(key));
  await expect(users.set('ada', undefined)).rejects.toThrow('use delete()');
  expect(written).toEqual([]);
});
