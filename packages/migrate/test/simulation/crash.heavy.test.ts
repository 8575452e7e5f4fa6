import { type DiskFault, type Loss, SimDisk, seededRandom } from '@ds/sim';
import type { FileSystem } from '@ds/storage';
import { expect, test } from 'vitest';
import type { Converter } from '../../src/converter.ts';
import { engineConverter } from '../../src/engines/converter.ts';
import { migrateWith } from '../../src/migrate.ts';
import { copyGolden, expectedContents, filesOf, readContents } from '../engine-stores.ts';

const STORES = ['btree-killed', 'lsm'];

/** Joins all stores into one unit, as the members of a cluster are. */
const together: Converter = {
  async detect(scan) {
    const units = await engineConverter.detect(scan);
    if (units.length === 0) return [];
    // Seeing only some of the members would mean that the commit was not atomic.
    expect(units).toHaveLength(STORES.length);
    return [
      {
        kind: 'group',
        claims: units.flatMap(({ claims }) => claims),
        async convert(conversion) {
          for (const unit of units) await unit.convert(conversion);
        },
        async verify(conversion) {
          for (const unit of units) await unit.verify(conversion);
        },
      },
    ];
  },
};

async function newDisk(seed: number): Promise<SimDisk> {
  const disk = new SimDisk({ random: seededRandom(seed) });
  for (const name of STORES) await copyGolden(name, disk.fileSystem(), `/data/${name}`);
  return disk;
}

async function succeeds(fileSystem: FileSystem, directory = '/data'): Promise<boolean> {
  try {
    const { units } = await migrateWith([together], { directory, fileSystem });
    return units.every(({ status }) => status === 'converted');
  } catch (error) {
    expect(error).toMatchObject({ cause: { code: expect.stringMatching(/^STORAGE_/) } });
    return false;
  }
}

/** The calls of a whole migration, without those that leave the disk as it is. */
async function writingCalls(): Promise<number[]> {
  const disk = await newDisk(0);
  const start = disk.calls;
  const calls: number[] = [];
  disk.onCall(({ index, operation }) => {
    if (!['read', 'size', 'list'].includes(operation)) calls.push(index - start);
    return 'ok';
  });
  expect(await succeeds(disk.fileSystem())).toBe(true);
  return calls;
}

/** Between two runs, a program gets either all of a store's entries or the advice to migrate. */
async function checkOpensOrRefuses(fileSystem: FileSystem): Promise<void> {
  for (const name of STORES) {
    await readContents(name, fileSystem, `/data/${name}`).then(
      (contents) => expect(contents).toEqual(expectedContents(name)),
      (error: Error) => expect(error.message).toMatch(/[" ]ds-migrate /),
    );
  }
}

test.each<[string, DiskFault, Loss]>([
  ['power loss', 'crash', 'random'],
  ['an I/O error', 'fail', 'process'],
  ['a full disk', 'full', 'process'],
])('%s during a migration loses nothing, and the next run completes', async (_, fault, loss) => {
  const calls = await writingCalls();
  expect(calls.length).toBeGreaterThan(100);
  // Errors take the same paths at neighbouring calls, so a sample of them is enough.
  for (const call of calls.filter((_, index) => fault === 'crash' || index % 3 === 0)) {
    const disk = await newDisk(call);
    const failing = disk.calls + call;
    // A full disk stays full, so the cleanup fails too, as it does after `kill -9`.
    disk.onCall(({ index }) =>
      index === failing || (fault === 'full' && index > failing) ? fault : 'ok',
    );
    await succeeds(disk.fileSystem());
    disk.onCall(undefined);
    disk.crash(loss);
    await checkOpensOrRefuses(disk.fileSystem());

    // The recovery is interrupted too.
    disk.failAt(disk.calls + Math.floor(seededRandom(call, 'again')() * 150), 'crash');
    await succeeds(disk.fileSystem());
    disk.clearFaults();
    disk.crash();

    expect(await succeeds(disk.fileSystem()), `fault at call ${call}`).toBe(true);
    disk.crash('none');
    const fileSystem = disk.fileSystem();
    for (const name of STORES) {
      expect(
        await readContents(name, fileSystem, `/data/${name}`),
        `fault at call ${call}`,
      ).toEqual(expectedContents(name));
    }
    const leftovers = Object.keys(filesOf(fileSystem, '/data')).filter((path) =>
      /migrate|\.log$/.test(path),
    );
    expect(leftovers, `fault at call ${call}`).toEqual([]);
  }
});

test('a run on one member completes a committed migration of all members', async () => {
  const disk = await newDisk(1);
  disk.onCall(({ operation, path }) =>
    operation === 'remove' && path.endsWith('.log') ? 'crash' : 'ok',
  );
  expect(await succeeds(disk.fileSystem())).toBe(false);
  disk.onCall(undefined);
  expect(await succeeds(disk.fileSystem(), '/data/lsm')).toBe(true);
  for (const name of STORES) {
    expect(await readContents(name, disk.fileSystem(), `/data/${name}`)).toEqual(
      expectedContents(name),
    );
  }
});
