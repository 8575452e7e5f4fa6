/** On a full disk, deletions free space and no call hangs. */
import { StorageError } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { type LsmStore, openLsmStore } from '../../src/index.ts';
import { text } from '../text.ts';
import { TINY } from '../tiny.ts';

const key = (i: number): Uint8Array => text(`key ${String(i).padStart(5, '0')}`);
const put = (i: number) =>
  [{ type: 'put', key: key(i), value: new Uint8Array(400).fill(i) }] as const;

/**
 * Returns a call's outcome, or reports that it hangs, which is detectable because this disk has no
 * latency.
 */
async function endOf(call: Promise<unknown>): Promise<unknown> {
  const outcome = call.then(
    () => 'ok',
    (error) => (error instanceof StorageError ? error.code : error),
  );
  const never = (async () => {
    for (let turn = 0; turn < 20_000; turn += 1) await new Promise((next) => setImmediate(next));
    return 'never settles';
  })();
  return await Promise.race([outcome, never]);
}

async function filled(): Promise<{ store: LsmStore; count: number }> {
  const fileSystem = new MemoryFileSystem({ maxBytes: 300_000 });
  const store = await openLsmStore({ ...TINY, directory: 'd', fileSystem });
  for (let count = 0; ; count += 1) {
    const end = await endOf(store.write(put(count)));
    if (end === 'ok') continue;
    expect(end).toBe('STORAGE_FULL');
    return { store, count };
  }
}

it('a compaction on a full disk settles, and so does closing', async () => {
  const { store } = await filled();
  expect(await endOf(store.compactRange())).not.toBe('never settles');
  expect(await endOf(store.close())).toBe('ok');
});

it('everything can be deleted key by key, and then written again', async () => {
  const { store, count } = await filled();
  for (let i = 0; i < count; i += 1) {
    expect(await endOf(store.write([{ type: 'delete', key: key(i) }])), `key ${i}`).toBe('ok');
  }
  expect([...store.range()]).toEqual([]);
  for (let i = 0; i < count / 2; i += 1)
    expect(await endOf(store.write(put(i))), `put ${i}`).toBe('ok');
  expect([...store.range()].length).toBe(Math.ceil(count / 2));
  expect(await endOf(store.close())).toBe('ok');
});

it('deleting a range frees its space', async () => {
  const { store, count } = await filled();
  const most = { type: 'deleteRange', lt: key(Math.floor(count * 0.9)) } as const;
  expect(await endOf(store.write([most]))).toBe('ok');
  for (let i = 0; i < count / 2; i += 1) expect(await endOf(store.write(put(i)))).toBe('ok');
  expect(await endOf(store.close())).toBe('ok');
});
