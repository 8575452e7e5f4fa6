/**
 * The bookkeeping of the browser's file system, with the simulated disk in place of the browser's.
 * It is tested here because `@ds/storage` is below the simulator.
 */
import { SimDisk, seededRandom } from '@ds/sim';
import { type Engine, SEEDS_PER_WORKLOAD, sweep } from '@ds/sim/engines';
import type { File, FileSystem } from '@ds/storage';
import { fileSystemConformance } from '@ds/storage/conformance';
import { readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
// @boundaries-ignore the device interface is private to that package
import type { Device } from '../../../storage/src/opfs/device.ts';
// @boundaries-ignore as above
import { PoolFileSystem } from '../../../storage/src/opfs/pool-file-system.ts';
// @boundaries-ignore both engines are swept on the one stand-in for the browser
import { openBtreeStore } from '../../../storage-btree/src/index.ts';
// @boundaries-ignore as above
import { TINY as TINY_BTREE } from '../../../storage-btree/test/tiny.ts';
import { openLsm, openLsmStore } from '../../src/index.ts';
import { seedsFrom } from '../seeds.ts';
import { TINY } from '../tiny.ts';

interface Place {
  readonly fileSystem: FileSystem;
  readonly directory: string;
}

/** Changes a device, to plant a bug. */
type Plant = (device: Device) => Device;

async function openPool(
  disk: FileSystem,
  name: string,
  spareFiles: number,
  plant?: Plant,
): Promise<PoolFileSystem> {
  disk.mkdir(name);
  const device: Device = {
    name,
    list: async () => disk.list(name),
    async open(file) {
      const opened = disk.open(`${name}/${file}`, { mode: 'write' }) as File & { flush?(): void };
      // The browser offers no sync of a directory, and is trusted to keep the files it creates.
      await disk.syncDirectory(name).catch((error: unknown) => {
        opened.close();
        throw error;
      });
      // The sweep reads corrupted copies from a MemoryFileSystem, which has nothing to flush.
      return Object.assign(opened, { datasyncBlocking: () => opened.flush?.() });
    },
    remove: async (file) => disk.remove(`${name}/${file}`),
  };
  const random = seededRandom(1, 'locks');
  return PoolFileSystem.open({ device: plant?.(device) ?? device, spareFiles, random });
}

function contents(fileSystem: FileSystem): string {
  const textOf = (name: string): string => {
    // A crash may tear its bytes, which are synced only just before it is renamed.
    if (name === 'draft') return name;
    const file = fileSystem.open(name, { mode: 'read' });
    const bytes = new Uint8Array(file.size());
    file.read(0, bytes);
    file.close();
    return `${name}=${new TextDecoder().decode(bytes)}`;
  };
  return fileSystem.list('/').map(textOf).join();
}

fileSystemConformance({
  describe,
  it,
  expect,
  async create() {
    const disk = new SimDisk({ random: seededRandom(1) });
    const fileSystem = await openPool(disk.fileSystem(), '/pool', 12);
    fileSystem.mkdir('/root');
    await fileSystem.syncDirectory('/');
    return { disk, fileSystem, root: '/root', close() {} };
  },
  crash({ disk }) {
    disk.crash();
    return openPool(disk.fileSystem(), '/pool', 12);
  },
  failNextDatasync: ({ disk }) => disk.failNext('datasync', 'fail'),
});

/** Creates, replaces and removes files in a tiny pool. `allowed` has the states that may survive. */
async function churn(fileSystem: FileSystem, allowed: string[]): Promise<void> {
  const step = async (change: () => void): Promise<void> => {
    change();
    allowed.push(contents(fileSystem));
    await fileSystem.syncDirectory('/');
    allowed.splice(0, allowed.length - 1);
  };
  for (let round = 0; round < 2; round += 1) {
    await step(() => fileSystem.open('draft', { mode: 'create' }).close());
    const file = fileSystem.open('draft', { mode: 'write' });
    file.write(0, new TextEncoder().encode(`round ${round}`));
    await file.datasync();
    file.close();
    await step(() => fileSystem.rename('draft', 'state'));
    // One of these reuses the slot of an earlier state, and must never show that state's bytes.
    for (const name of [`a${round}`, `b${round}`, `c${round}`]) {
      await step(() => fileSystem.open(name, { mode: 'create' }).close());
    }
    await step(() => fileSystem.link('state', 'copy'));
    await step(() => fileSystem.remove('copy'));
  }
}

const ignoreFault = (error: unknown): void => {
  if (!/^STORAGE_(CLOSED|IO)$/.test((error as { code?: string }).code ?? '')) throw error;
};

/**
 * Stops the workload at each disk call: by a power loss, or by a kill whose recovery then suffers a
 * power loss. Returns the number of calls.
 */
async function crashEverywhere(seed: number, plant?: Plant): Promise<number> {
  for (let call = 0; ; call += 1) {
    for (const recoveryCall of [undefined, call % 12]) {
      const disk = new SimDisk({ random: seededRandom(seed, `${call}`) });
      const open = () => openPool(disk.fileSystem(), '/pool', 2, plant);
      const allowed = [''];
      if (recoveryCall === undefined) disk.failAt(call, 'crash');
      // A dead process makes no further calls, and leaves the page cache as it is.
      else disk.onCall(() => (disk.calls > call ? 'fail' : 'ok'));
      await open()
        .then((fileSystem) => churn(fileSystem, allowed))
        .catch(ignoreFault);
      if (disk.calls <= call) return call;
      disk.onCall(undefined);
      if (recoveryCall !== undefined) {
        disk.crash('process');
        disk.failAt(disk.calls + recoveryCall, 'crash');
        await open().catch(ignoreFault);
      }
      disk.clearFaults();
      disk.crash();
      expect(allowed, `seed ${seed}, call ${call}`).toContain(contents(await open()));
    }
  }
}

describe('the table of names and the pool', () => {
  it.each(seedsFrom(1, 10))('survive a crash at every disk call (seed %i)', async (seed) => {
    expect(await crashEverywhere(seed)).toBeGreaterThan(150);
  });

  const without =
    (skips: (name: string, size: number) => boolean): Plant =>
    (device) => ({
      ...device,
      async open(name) {
        const file = await device.open(name);
        const { datasyncBlocking } = file;
        const skipping = () => (skips(name, file.size()) ? undefined : datasyncBlocking());
        return Object.assign(file, { datasyncBlocking: skipping });
      },
    });
  it.each([
    ['the table is not synced', without((name) => name.startsWith('names'))],
    ['an emptied slot is not synced', without((_, size) => size === 0)],
  ])('are caught if %s', async (_, plant) => {
    await expect(crashEverywhere(1, plant)).rejects.toThrow(/seed 1, call|corrupt/);
  });

  it('keep unsynced files, renames and removals when the process is killed', async () => {
    const disk = new SimDisk({ random: seededRandom(1) });
    const reopen = (): Promise<PoolFileSystem> => {
      disk.crash('process');
      return openPool(disk.fileSystem(), '/pool', 2);
    };
    let fileSystem = await reopen();
    fileSystem.open('log', { mode: 'create' }).write(0, new TextEncoder().encode('record'));
    fileSystem = await reopen();
    expect(contents(fileSystem)).toBe('log=record');

    fileSystem.rename('log', 'old');
    await Promise.resolve();
    fileSystem = await reopen();
    expect(contents(fileSystem)).toBe('old=record');

    fileSystem.remove('old');
    await Promise.resolve();
    expect(contents(await reopen())).toBe('');
  });

  it.each(seedsFrom(1, 10))('never reuse a slot whose sync failed (seed %i)', async (seed) => {
    const disk = new SimDisk({ random: seededRandom(seed) });
    const fileSystem = await openPool(disk.fileSystem(), '/pool', 1);
    const file = fileSystem.open('old', { mode: 'create' });
    file.write(0, new TextEncoder().encode('stale'));
    await file.datasync();
    fileSystem.remove('old');
    await fileSystem.syncDirectory('/');
    file.close();
    let failures = 0;
    disk.onCall(({ operation, path }) =>
      operation === 'datasync' && path === '/pool/slot-0' && failures++ === 0 ? 'fail' : 'ok',
    );
    // The pool recycles the removed file's slot for one of these.
    for (const name of ['a', 'b', 'c']) {
      fileSystem.open(name, { mode: 'create' }).close();
      // Each sync waits for one attempt to refill the pool.
      for (const _ of [1, 2]) await fileSystem.syncDirectory('/');
    }
    expect(failures).toBe(2);
    disk.crash();
    expect(contents(await openPool(disk.fileSystem(), '/pool', 1))).toBe('a=,b=,c=');
  });

  it('survive the corruption of one copy of the table, and report that of both', async () => {
    const disk = new SimDisk({ random: seededRandom(1) }).fileSystem();
    const damage = (name: string): void =>
      disk.open(`/pool/${name}`, { mode: 'write' }).write(30, Uint8Array.of(0));
    const fileSystem = await openPool(disk, '/pool', 2);
    const allowed: string[] = [];
    await churn(fileSystem, allowed);
    await fileSystem.close();
    for (const name of ['names-0', 'names-1']) {
      damage(name);
      expect([contents(await openPool(disk, '/pool', 2))]).toEqual(allowed);
    }
    for (const name of ['names-0', 'names-1']) damage(name);
    await expect(openPool(disk, '/pool', 2)).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
  });
});

describe.each([
  ['LSM tree', (place: Place) => openLsmStore({ ...TINY, ...place })],
  ['B+tree', (place: Place) => openBtreeStore({ ...TINY_BTREE, ...place })],
])('the %s on that file system keeps its guarantees', (_, openStore) => {
  const engine: Engine = {
    async open({ fileSystem: disk, directory }) {
      const fileSystem = await openPool(disk, directory, 6);
      try {
        const store = await openStore({ fileSystem, directory: 'store' });
        const close = store.close.bind(store);
        return Object.assign(store, { close: () => close().finally(() => fileSystem.close()) });
      } catch (error) {
        await fileSystem.close().catch(ignoreFault);
        throw error;
      }
    },
  };
  it.each(seedsFrom(1, 3))('under every disk and machine fault (seed %i)', async (seed) => {
    const { points } = await sweep(engine, seed * (SEEDS_PER_WORKLOAD + 1));
    expect(points).toBeGreaterThan(100);
  });
});

it('a burst of new MessagePack structures does not use up the spare files', async () => {
  await using fileSystem = await openPool(new MemoryFileSystem(), 'pool', 12);
  const db = await openLsm('d', { fileSystem, encoding: 'msgpack', memtableBytes: 32_768 });
  const burst = (name: string) =>
    Array.from({ length: 40 }, (_, i) => db.put(i, { [`${name}${i}`]: i }));
  const copyIn = (directory: string) =>
    new TextDecoder().decode(readWholeFile(fileSystem, `${directory}/lsm-structures`));
  await Promise.all([...burst('a'), db.store.checkpoint('copy')]);
  expect(copyIn('copy')).toContain('a39');
  await Promise.all([...burst('b'), db.close()]);
  expect(copyIn('d')).toContain('b39');
});
