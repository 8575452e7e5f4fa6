/** Writers that do not wait for each other must not take the space that deletions need. */
import { type FileSystem, type KeyValueStore, StorageError } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';

type Open = (place: { fileSystem: FileSystem; directory: string }) => Promise<KeyValueStore>;

const VALUE = new Uint8Array(10_000);
/** Long, so that deletions soon outgrow the space that the log keeps for them. */
const key = (i: number): Uint8Array => new TextEncoder().encode(String(i * 7_919).padEnd(500));

const outcomeOf = (write: Promise<void>): Promise<unknown> =>
  write.then(
    () => 'ok',
    (error) => (error instanceof StorageError ? error.code : error),
  );
const put = (store: KeyValueStore, i: number): Promise<unknown> =>
  outcomeOf(store.write([{ type: 'put', key: key(i), value: VALUE }]));
const remove = (store: KeyValueStore, i: number): Promise<unknown> =>
  outcomeOf(store.write([{ type: 'delete', key: key(i) }]));

export function describeConcurrentFill(open: Open): void {
  /** Fills what is free of a large volume with one burst of puts, and returns the accepted ones. */
  async function filled(freeBytes: number): Promise<{ store: KeyValueStore; kept: number[] }> {
    const memory = new MemoryFileSystem({ maxBytes: freeBytes });
    const fileSystem = Object.assign(memory, { volumeBytes: () => 1e12 });
    const store = await open({ fileSystem, directory: 'store' });
    const all = Array.from({ length: freeBytes / VALUE.length }, (_, i) => i);
    const outcomes = await Promise.all(all.map((i) => put(store, i)));
    expect(new Set(outcomes)).toEqual(new Set(['ok', 'STORAGE_FULL']));
    return { store, kept: all.filter((i) => outcomes[i] === 'ok') };
  }

  describe.each([12e6, 30e6])('after concurrent puts have filled %d bytes', (freeBytes) => {
    it('every key can be deleted, and puts resume', async () => {
      const { store, kept } = await filled(freeBytes);
      for (const i of kept) expect(await remove(store, i), `deletion ${i}`).toBe('ok');
      expect(await put(store, 0)).toBe('ok');
      await store.close();
    });

    it('deletions that wait behind further puts are accepted', async () => {
      const { store, kept } = await filled(freeBytes);
      for (const i of kept.splice(0, kept.length / 4)) await remove(store, i);
      const puts = Array.from({ length: freeBytes / VALUE.length }, (_, i) => put(store, -1 - i));
      const deletions = await Promise.all(kept.map((i) => remove(store, i)));
      expect(new Set(deletions)).toEqual(new Set(['ok']));
      expect(await Promise.all(puts)).toContain('STORAGE_FULL');
      await store.close();
    });
  });
}
