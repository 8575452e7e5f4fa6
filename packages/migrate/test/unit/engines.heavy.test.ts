import { readdirSync } from 'node:fs';
import { seededRandom } from '@ds/sim';
import type { FileSystem } from '@ds/storage';
import { readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { openBtreeForest, openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { describe, expect, test } from 'vitest';
import type { Converter } from '../../src/converter.ts';
import { engineConverter } from '../../src/engines/converter.ts';
import { openStore } from '../../src/engines/current-store.ts';
import { type MigrateOptions, migrate } from '../../src/index.ts';
import { migrateWith } from '../../src/migrate.ts';
import {
  CUSTOM_CODEC,
  copyGolden,
  expectedContents,
  filesOf,
  GOLDEN,
  putFile,
  readContents,
} from '../engine-stores.ts';

const directory = '/data/store';
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

async function diskWith(name: string): Promise<FileSystem> {
  const fileSystem = new MemoryFileSystem();
  await copyGolden(name, fileSystem, directory);
  return fileSystem;
}

/** Each unit's error code, or else its status. */
async function outcomes(
  fileSystem: FileSystem,
  options: Partial<MigrateOptions> = {},
): Promise<string[]> {
  const { units } = await migrate({ directory: '/data', fileSystem, ...options });
  return units.map(({ status, error }) => error?.code ?? status);
}

describe.each(readdirSync(GOLDEN))('%s', (name) => {
  const codecs = [CUSTOM_CODEC];

  test('is rejected by the current engine with a message that names ds-migrate', async () => {
    const fileSystem = await diskWith(name);
    const before = filesOf(fileSystem, '/data');
    await expect(readContents(name, fileSystem, directory)).rejects.toThrow(/ds-migrate/);
    const options = { fileSystem, directory, readOnly: true } as const;
    const opened = name.startsWith('lsm') ? openLsmStore(options) : openBtreeStore(options);
    await expect(opened).rejects.toThrow(/ds-migrate/);
    expect(filesOf(fileSystem, '/data')).toEqual(before);
  });

  test('keeps every entry, and a second migration changes nothing', async () => {
    const fileSystem = await diskWith(name);
    expect(await outcomes(fileSystem, { codecs })).toEqual(['converted']);
    expect(await readContents(name, fileSystem, directory)).toEqual(expectedContents(name));
    const converted = filesOf(fileSystem, '/data');
    expect(
      Object.keys(converted).filter((path) => /\.(log|table)$|CURRENT|MANIFEST|migrate/.test(path)),
    ).toEqual([]);
    expect(await outcomes(fileSystem)).toEqual([]);
    expect(filesOf(fileSystem, '/data')).toEqual(converted);
  });
});

test.each(['lsm', 'lsm-deflated', 'btree', 'forest'])(
  'a flipped bit in %s is either reported with nothing changed, or harmless',
  async (name) => {
    const random = seededRandom(1, name);
    let reported = 0;
    for (let trial = 0; trial < 40; trial += 1) {
      const fileSystem = await diskWith(name);
      const files = fileSystem.list(directory);
      const path = `${directory}/${files[trial % files.length]}`;
      const content = readWholeFile(fileSystem, path);
      content[Math.floor(random() * content.length)]! ^= 1 << (trial % 8);
      await putFile(fileSystem, path, content);
      const before = filesOf(fileSystem, '/data');
      const result = await outcomes(fileSystem);
      if (result[0] === 'converted') {
        expect(await readContents(name, fileSystem, directory)).toEqual(expectedContents(name));
      } else {
        expect(result).toEqual(['MIGRATE_CORRUPT']);
        expect(filesOf(fileSystem, '/data')).toEqual(before);
        reported += 1;
      }
    }
    expect(reported).toBeGreaterThan(15);
  },
);

test.each(['lsm', 'btree'])('any missing file of %s is reported', async (name) => {
  for (const file of readdirSync(`${GOLDEN}/${name}/data`)) {
    const fileSystem = await diskWith(name);
    fileSystem.remove(`${directory}/${file}`);
    const { units } = await migrate({ directory, fileSystem });
    expect(units[0]?.error?.message).toContain(`${file} is corrupt: the file is missing`);
  }
});

test('an unknown codec fails its own store and no other', async () => {
  const fileSystem = await diskWith('lsm-custom-codec');
  await copyGolden('btree', fileSystem, '/data/tree');
  expect(await outcomes(fileSystem)).toEqual(['MIGRATE_UNSUPPORTED', 'converted']);
});

test('a compressed store stays compressed', async () => {
  const size = async (name: string): Promise<number> => {
    const fileSystem = await diskWith(name);
    await outcomes(fileSystem);
    const store = await openLsmStore({ fileSystem, directory, readOnly: true });
    try {
      return [...store.range()].length;
    } finally {
      await store.close();
    }
  };
  await expect(size('lsm')).resolves.toBeGreaterThan(0);
  await expect(size('lsm-deflated')).rejects.toThrow(/codec 1/);
});

test('an empty B+tree also opens as a forest', async () => {
  const fileSystem = await diskWith('btree-empty');
  await outcomes(fileSystem);
  expect(await readContents('forest', fileSystem, directory)).toEqual({});
});

test('btreeKind overrides the inferred kind', async () => {
  const fileSystem = await diskWith('forest');
  await outcomes(fileSystem, { btreeKind: 'plain' });
  await expect(openBtreeForest({ fileSystem, directory })).rejects.toThrow(/single store/);
});

test('foreign files stay, also under the names that an engine uses', async () => {
  const fileSystem = await diskWith('lsm');
  const foreign = [
    `${directory}/notes.txt`,
    `${directory}/20240101.log`,
    '/data/leveldb/CURRENT',
    '/data/other/tree.data',
  ];
  for (const path of foreign) await putFile(fileSystem, path, bytes('MANIFEST-000004\n'));
  expect(await outcomes(fileSystem)).toEqual(['converted']);
  for (const path of foreign)
    expect(readWholeFile(fileSystem, path)).toEqual(bytes('MANIFEST-000004\n'));
  expect(await readContents('lsm', fileSystem, directory)).toEqual(expectedContents('lsm'));
});

describe('the original is unchanged after', () => {
  const cases: Record<string, (fileSystem: FileSystem) => Promise<void>> = {
    async 'a dry run'(fileSystem) {
      expect(await outcomes(fileSystem, { dryRun: true })).toEqual(['pending']);
    },
    async 'an attempt while the store is open'(fileSystem) {
      const lock = fileSystem.lock(`${directory}/LOCK`);
      expect(await outcomes(fileSystem)).toEqual(['MIGRATE_IN_USE']);
      lock.release();
    },
    async 'an attempt to overwrite a foreign file'(fileSystem) {
      await putFile(fileSystem, `${directory}/lsm-current`, bytes('mine'));
      expect(await outcomes(fileSystem)).toEqual(['MIGRATE_UNSUPPORTED']);
      fileSystem.remove(`${directory}/lsm-current`);
    },
    async 'an abort'(fileSystem) {
      const controller = new AbortController();
      const onProgress: MigrateOptions['onProgress'] = ({ phase }) => {
        if (phase === 'verifying') controller.abort(new Error('stop'));
      };
      await expect(outcomes(fileSystem, { signal: controller.signal, onProgress })).rejects.toThrow(
        'stop',
      );
    },
    async 'a conversion that loses an entry'(fileSystem) {
      const lossy: Converter = {
        detect: async (scan) =>
          (await engineConverter.detect(scan)).map((unit) => ({
            ...unit,
            async convert(conversion) {
              await unit.convert(conversion);
              const store = await openStore(conversion, conversion.staging(directory), {
                engine: 'lsm',
              });
              await store.write([{ type: 'delete', key: [...store.range()].at(-1)!.key }]);
              await store.close();
            },
          })),
      };
      const { units } = await migrateWith([lossy], { directory, fileSystem });
      expect(units[0]?.error?.code).toBe('MIGRATE_MISMATCH');
    },
  };
  test.each(Object.keys(cases))('%s', async (title) => {
    const fileSystem = await diskWith('lsm');
    const before = filesOf(fileSystem, '/data');
    await cases[title]!(fileSystem);
    expect(filesOf(fileSystem, '/data')).toEqual(before);
  });
});

test('invalid options and a missing directory are rejected', async () => {
  const fileSystem = new MemoryFileSystem();
  await expect(outcomes(fileSystem)).rejects.toMatchObject({ code: 'MIGRATE_NOT_A_DIRECTORY' });
  await expect(outcomes(fileSystem, { dryrun: true } as object)).rejects.toThrow(/dryrun/);
});
