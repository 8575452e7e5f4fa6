/**
 * Interrupts the creation and the recovery of a small store at each disk call. Unlike the sweep of
 * `@ds/sim/engines`, it is quick enough for `npm test` and for mutation testing.
 */
import { type FileSystem, type KeyValueStore, StorageError } from '@ds/storage';
import { describe, expect, it } from 'vitest';
import { type DiskFault, SimDisk, seededRandom } from '../../src/index.ts';

/** Opens the store in the directory `d`. */
export type Open = (fileSystem: FileSystem) => Promise<KeyValueStore>;

const KEYS = 6;
const bytesOf = (id: number) => Uint8Array.of(id);

export const newDisk = (seed = 0): SimDisk => new SimDisk({ random: seededRandom(seed, 'disk') });

export const put = (store: KeyValueStore, id: number): Promise<void> =>
  store.write([{ type: 'put', key: bytesOf(id), value: bytesOf(id) }], { durable: true });

export const idsIn = (store: KeyValueStore): number[] =>
  [...store.range()].map(({ key }) => key[0]!);

/** Two lives that end in a kill. Half of the keys are in the store's files, and half only in its log. */
export async function killedStore(open: Open): Promise<{ disk: SimDisk; ids: number[] }> {
  const disk = newDisk();
  const ids = Array.from({ length: KEYS }, (_, id) => id);
  for (const half of [ids.slice(0, KEYS / 2), ids.slice(KEYS / 2)]) {
    const store = await open(disk.fileSystem());
    for (const id of half) await put(store, id);
    disk.crash('process');
  }
  return { disk, ids };
}

export function describeRecovery(open: Open): void {
  const starts = {
    creation: async () => ({ disk: newDisk(), ids: [] }),
    recovery: () => killedStore(open),
  };

  describe.each(Object.entries(starts))('a store loses nothing if its %s meets', (_, start) => {
    it.each(['crash', 'kill', 'fail', 'full'] as const)("a '%s' at any call", async (fault) => {
      const { disk: original, ids } = await start();
      let callIndex = 0;
      for (; ; callIndex += 1) {
        const disk = newDisk(callIndex);
        disk.mount(original.copy());
        if (!(await openWithFault(open, disk, callIndex, fault))) break;

        await put(await open(listingInReverse(disk.fileSystem())), KEYS);
        disk.crash();
        await using store = await open(disk.fileSystem());
        expect(idsIn(store), `call ${callIndex}`).toEqual([...ids, KEYS]);
      }
      expect(callIndex).toBeGreaterThan(10);
    });
  });

  it.each(['kill', 'close'])(
    'a store opens where no file can be created, until a %s',
    async (end) => {
      const { disk, ids } = await killedStore(open);
      const existing = disk.fileSystem().list('d');
      const isNew = (path: string) => !existing.includes(path.slice(path.lastIndexOf('/') + 1));
      disk.onCall(({ operation, path }) => (operation === 'write' && isNew(path) ? 'full' : 'ok'));
      for (const id of [KEYS, KEYS + 1]) {
        const store = await open(disk.fileSystem());
        expect(idsIn(store)).toEqual(ids);
        await put(store, id);
        ids.push(id);
        if (end === 'close') await store.close();
        disk.crash('none');
      }

      disk.onCall(undefined);
      await using store = await open(disk.fileSystem());
      expect(idsIn(store)).toEqual(ids);
    },
  );

  it('a store survives a power loss directly after its recovery', async () => {
    const { disk, ids } = await killedStore(open);
    await open(disk.fileSystem());
    disk.crash('none');
    await using store = await open(disk.fileSystem());
    expect(idsIn(store)).toEqual(ids);
  });
}

function listingInReverse(fileSystem: FileSystem): FileSystem {
  return new Proxy(fileSystem, {
    get(target, name: keyof FileSystem) {
      if (name === 'list') return (path: string) => target.list(path).reverse();
      const member = target[name];
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}

/** Opens the store, and ends its process. Resolves with whether the opening reached that call. */
async function openWithFault(
  open: Open,
  disk: SimDisk,
  callIndex: number,
  fault: DiskFault | 'kill',
): Promise<boolean> {
  disk.onCall(({ index, path }) => {
    if (index !== callIndex) return 'ok';
    if (fault !== 'kill') return fault;
    disk.crash('process');
    throw new StorageError('STORAGE_CLOSED', 'the process was killed', { path });
  });
  await open(disk.fileSystem()).catch((error) => expect(error).toBeInstanceOf(StorageError));
  disk.onCall(undefined);
  disk.crash('process');
  return disk.calls > callIndex;
}
