/** Transactions are isolated until commit and then visible atomically. */
import { ManualClock } from '@ds/clock/memory';
import { SimDisk, seededRandom } from '@ds/sim';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { type BtreeStore, openBtreeStore } from '../../src/index.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';

function open(fileSystem = new MemoryFileSystem()): Promise<BtreeStore> {
  return openBtreeStore({ ...TINY, fileSystem, directory: 'd' });
}

function keysOf(store: Pick<BtreeStore, 'range'>): string {
  return Array.from(store.range(), ({ key }) => toText(key)).join(' ');
}

const put = (key: string) => ({ type: 'put' as const, key: text(key), value: text(`of ${key}`) });

describe('a transaction', () => {
  it('reads its own writes, which are invisible to others until commit', async () => {
    await using store = await open();
    await store.write([put('a'), put('b'), put('c')]);
    const transaction = await store.begin();
    transaction.put(text('d'), text('4'));
    transaction.delete(text('a'));
    expect(keysOf(transaction)).toBe('b c d');
    expect([transaction.has(text('a')), transaction.has(text('d'))]).toEqual([false, true]);
    expect(transaction.countRange()).toBe(3);
    expect(toText(transaction.at(2)!.key)).toBe('d');
    expect(transaction.rank(text('d'))).toBe(2);
    expect(keysOf(store)).toBe('a b c');
    const before = store.snapshot();
    await transaction.commit({ durable: true });
    expect(keysOf(store)).toBe('b c d');
    expect(keysOf(before)).toBe('a b c');
    expect([before.countRange(), store.countRange()]).toEqual([3, 3]);
    before.release();
  });

  it('commits if its callback returns and rolls back if it throws', async () => {
    await using store = await open();
    const result = await store.transact((transaction) => {
      transaction.put(text('a'), text('1'));
      return transaction.countRange();
    });
    expect([result, keysOf(store)]).toEqual([1, 'a']);
    const failing = store.transact((transaction) => {
      transaction.deleteRange({ all: true });
      throw new Error('no');
    });
    await expect(failing).rejects.toThrow('no');
    expect(keysOf(store)).toBe('a');
    await store.write([put('b')]);
  });

  it('that is abandoned blocks other writers only until the idle timeout', async () => {
    const clock = new ManualClock();
    await using store = await open(Object.assign(new MemoryFileSystem(), { clock }));
    const forgotten = await store.begin();
    const code = store.write([put('a')]).then(
      () => 'written',
      (error) => error.code,
    );
    clock.advance(20_000);
    forgotten.has(text('b'));
    clock.advance(20_000);
    expect(clock.pendingTimers).toBe(1);
    clock.advance(30_000);
    expect(await code).toBe('STORAGE_BUSY');
    forgotten.rollback();
    await store.write([put('c')]);
    expect([keysOf(store), clock.pendingTimers]).toEqual(['c', 0]);
  });

  it('that is aborted while queued, after close, does not dequeue another writer', async () => {
    const fileSystem = new MemoryFileSystem();
    const store = await open(fileSystem);
    const abort = new AbortController();
    await store.begin();
    const waiting = store.begin({ signal: abort.signal }).catch(({ code }) => code);
    const write = store.write([put('a')], { durable: true });
    const closed = store.close();
    abort.abort();
    await Promise.all([write, closed]);
    expect(await waiting).toBe('STORAGE_CLOSED');
    await using again = await open(fileSystem);
    expect(keysOf(again)).toBe('a');
  });

  it('that gets the lock during close loses no write queued behind it', async () => {
    const fileSystem = new MemoryFileSystem();
    const store = await open(fileSystem);
    const first = await store.begin();
    const second = store.begin().catch(() => {});
    const write = store.write([put('a')]);
    await first.commit();
    await Promise.all([store.close(), write, second]);
    await using again = await open(fileSystem);
    expect(keysOf(again)).toBe('a');
  });

  it('has no effect after rollback or disposal', async () => {
    await using store = await open();
    await store.write([put('a')]);
    {
      using transaction = await store.begin();
      transaction.deleteRange({ all: true });
      transaction.put(text('x'), text('y'));
      expect(keysOf(transaction)).toBe('x');
    }
    expect(keysOf(store)).toBe('a');
    const second = await store.begin();
    second.rollback();
    second.rollback();
    expect(() => second.get(text('a'))).toThrow(/rolled back/);
    await expect(second.commit()).rejects.toMatchObject({ code: 'STORAGE_CLOSED' });
  });

  it('never accepts a discarded savepoint again, or one of another transaction', async () => {
    await using store = await open();
    const foreign = await store.transact((other) => {
      other.delete(text('x'));
      return other.savepoint();
    });
    using transaction = await store.begin();
    const outer = transaction.savepoint();
    transaction.put(text('a'), text('1'));
    const inner = transaction.savepoint();
    transaction.rollbackTo(outer);
    transaction.put(text('a'), text('1'));
    transaction.put(text('b'), text('2'));

    expect(() => transaction.rollbackTo(inner)).toThrow(RangeError);
    expect(() => transaction.rollbackTo(foreign)).toThrow(RangeError);
    expect(keysOf(transaction)).toBe('a b');
    transaction.rollbackTo(outer);
    expect(keysOf(transaction)).toBe('');
  });

  it('rolls back to a savepoint, which invalidates later savepoints', async () => {
    await using store = await open();
    const transaction = await store.begin();
    transaction.put(text('a'), text('1'));
    const first = transaction.savepoint();
    transaction.put(text('b'), text('2'));
    const second = transaction.savepoint();
    transaction.deleteRange({ gte: text('a'), lt: text('b') });
    expect(keysOf(transaction)).toBe('b');
    transaction.rollbackTo(second);
    expect(keysOf(transaction)).toBe('a b');
    transaction.rollbackTo(first);
    expect([keysOf(transaction), transaction.countRange()]).toEqual(['a', 1]);
    expect(() => transaction.rollbackTo(second)).toThrow(RangeError);
    transaction.put(text('c'), text('3'));
    await transaction.commit();
    expect(keysOf(store)).toBe('a c');
  });

  it('queues other writers in FIFO order', async () => {
    await using store = await open();
    const first = await store.begin();
    const order: string[] = [];
    const write = store.write([put('w')]).then(() => order.push('write'));
    const second = store.begin().then(async (transaction) => {
      order.push('second');
      expect(keysOf(transaction)).toBe('f w');
      await transaction.commit();
    });
    expect(keysOf(store)).toBe('');
    first.put(text('f'), text('1'));
    order.push('first');
    await first.commit();
    await Promise.all([write, second]);
    expect(order[0]).toBe('first');
    expect(order.length).toBe(3);
    expect(keysOf(store)).toBe('f w');
  });

  it('that is aborted while queued never begins', async () => {
    await using store = await open();
    const first = await store.begin();
    const abort = new AbortController();
    const second = store.begin({ signal: abort.signal });
    const reason = new Error('enough');
    abort.abort(reason);
    await expect(second).rejects.toBe(reason);
    first.rollback();
    await store.write([put('a')]);
    expect(keysOf(store)).toBe('a');
  });

  it('is rolled back on close, and queued batches are still written', async () => {
    const fileSystem = new MemoryFileSystem();
    const store = await open(fileSystem);
    const transaction = await store.begin();
    transaction.put(text('lost'), text('1'));
    const written = store.write([put('kept')]);
    const refused = store.begin();
    const closed = store.close();
    await expect(refused).rejects.toMatchObject({ code: 'STORAGE_CLOSED' });
    await Promise.all([written, closed]);
    expect(() => transaction.put(text('x'), text('y'))).toThrow(/closed/);
    await using again = await open(fileSystem);
    expect(keysOf(again)).toBe('kept');
  });

  it('keeps an open range stable under its own writes', async () => {
    await using store = await open();
    await store.write([put('a'), put('c'), put('e')]);
    using transaction = await store.begin();
    transaction.put(text('d'), text('4'));
    const seen: string[] = [];
    for (const { key } of transaction.range()) {
      seen.push(toText(key));
      transaction.put(text(`${toText(key)}+`), text('later'));
      transaction.delete(text('e'));
    }
    expect(seen.join(' ')).toBe('a c d e');
    expect(keysOf(transaction)).toBe('a a+ c c+ d d+ e+');
  });

  it('is atomic across a power loss', async () => {
    const counts = new Set<number>();
    for (let seed = 1; seed <= 40; seed += 1) {
      const disk = new SimDisk({ random: seededRandom(seed) });
      const store = await openBtreeStore({
        ...TINY,
        fileSystem: disk.fileSystem(),
        directory: 'd',
      });
      await store.sync();
      const transaction = await store.begin();
      for (let i = 0; i < 50; i += 1) transaction.put(text(`key ${i}`), text('x'.repeat(30)));
      void transaction.commit({ durable: seed % 2 === 0 }).catch(() => {});
      for (let turn = 0; turn < seed % 12; turn += 1) await undefined;
      disk.crash();
      await store.close().catch(() => {});
      await using again = await openBtreeStore({
        ...TINY,
        fileSystem: disk.fileSystem(),
        directory: 'd',
      });
      counts.add(again.countRange());
    }
    expect([...counts].sort((a, b) => a - b)).toEqual([0, 50]);
  });
});
