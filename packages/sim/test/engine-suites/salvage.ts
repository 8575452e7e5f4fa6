/** What the salvage of every engine reports about its log, and leaves behind when it fails. */
import { SimDisk, seededRandom } from '@ds/sim';
import { type File, type FileSystem, type KeyValueStore, StorageError } from '@ds/storage';
import { readWholeFile, type SalvageReport } from '@ds/storage/internal';
import { expect, it } from 'vitest';

interface Place {
  readonly fileSystem: FileSystem;
  readonly directory: string;
}

const KEYS = 20;

export function testSalvage(
  open: (place: Place) => Promise<KeyValueStore>,
  salvage: (options: Place & { readonly target: string }) => Promise<SalvageReport>,
): void {
  /** The disk of a killed process, none of whose writes were synced. */
  async function killed(): Promise<SimDisk> {
    const disk = new SimDisk({ random: seededRandom(1) });
    const store = await open({ fileSystem: disk.fileSystem(), directory: 'd' });
    for (let key = 0; key < KEYS; key += 1) {
      const value = new TextEncoder().encode(`value ${key}.`);
      await store.write([{ type: 'put', key: Uint8Array.of(key), value }]);
    }
    disk.crash('process');
    return disk;
  }
  const salvageOn = (disk: SimDisk): Promise<SalvageReport> =>
    salvage({ fileSystem: disk.fileSystem(), directory: 'd', target: 't' });

  async function reportAfter(key: number, damage: (log: File, valueOffset: number) => void) {
    const disk = await killed();
    const fileSystem = disk.fileSystem();
    const path = `d/${fileSystem.list('d').find((name) => name.includes('log'))}`;
    const log = fileSystem.open(path, { mode: 'write' });
    damage(log, Buffer.from(readWholeFile(fileSystem, path)).indexOf(`value ${key}.`));
    log.close();
    return salvageOn(disk);
  }

  it('the intact log of a killed process causes neither a loss nor a warning', async () => {
    expect(await salvageOn(await killed())).toEqual({ entries: KEYS, lost: [] });
  });

  it('a kill at any call of an open, a write or a close causes no loss', async () => {
    let warnings = 0;
    for (let call = 0, left = -1; left < 0; call += 1) {
      const disk = await killed();
      left = call;
      disk.onCall(({ path }) => {
        if (left-- !== 0) return 'ok';
        disk.crash('process');
        throw new StorageError('STORAGE_CLOSED', 'the process was killed', { path });
      });
      const run = async (): Promise<void> => {
        await using store = await open({ fileSystem: disk.fileSystem(), directory: 'd' });
        await store.write([{ type: 'put', key: Uint8Array.of(0), value: Uint8Array.of(1) }]);
      };
      await run().catch(() => expect(left).toBeLessThan(0));
      disk.onCall(undefined);

      const report = await salvageOn(disk);
      expect(report, `call ${call}`).toMatchObject({ entries: KEYS, lost: [] });
      if (report.warnings?.some((each) => each.includes('no valid header'))) warnings += 1;
    }
    expect(warnings).toBeGreaterThan(0);
  });

  it.each([1, 200])(
    'a gap of %i bytes among unsynced records is a loss of all keys',
    async (bytes) => {
      const report = await reportAfter(5, (log, at) => log.write(at, new Uint8Array(bytes)));
      expect(report).toMatchObject({ entries: 5, lost: [{ gte: undefined, lte: undefined }] });
    },
  );

  it.each<[string, (log: File, at: number) => void]>([
    ['payload', (log, at) => log.truncate(at)],
    ['header', (log, at) => log.truncate(at - 20)],
    ['preallocated space', (log, at) => log.write(at, new Uint8Array(20))],
  ])("a log that ends in a record's %s causes only a warning", async (_, damage) => {
    const warnings = [expect.stringContaining('ends inside the record')];
    expect(await reportAfter(KEYS - 1, damage)).toEqual({ entries: KEYS - 1, lost: [], warnings });
  });

  it.each(['full', 'crash'] as const)(
    'after a %s, the target opens whole or not at all',
    async (fault) => {
      let refusals = 0;
      for (let call = 0, left = -1; left < 0; call += 1) {
        const disk = await killed();
        left = call;
        disk.onCall(({ path }) =>
          /t\/(?!.*lock|salvage)/.test(path) && left-- === 0 ? fault : 'ok',
        );
        const failure = await salvageOn(disk).catch(({ code }) => code);
        disk.onCall(undefined);
        const countKeys = async (): Promise<number> => {
          await using store = await open({ fileSystem: disk.fileSystem(), directory: 't' });
          return [...store.range({})].length;
        };

        const outcome = await countKeys().catch(({ message }) => message);
        if (outcome === KEYS) continue;
        expect(outcome).toContain('a salvage into it did not finish');
        refusals += 1;
        if (failure !== 'STORAGE_FULL') continue;
        await salvageOn(disk);
        expect(await countKeys()).toBe(KEYS);
      }
      expect(refusals).toBeGreaterThan(2);
    },
  );
}
