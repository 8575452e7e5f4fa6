/**
 * Stores written by every released version of the format open for ever.
 *
 * The files lie in test/golden/. To write those of a folder that is not there yet:
 * `DS_WRITE_GOLDEN=1 npx vitest run packages/storage-hash/test/unit/golden.test.ts`
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { readHintFile } from '../../src/hints.ts';
import { openHashStore } from '../../src/index.ts';
import { readManifest } from '../../src/manifest.ts';
import { withDefaults } from '../../src/options.ts';
import { text, toText } from '../text.ts';

const FOLDER = new URL('../golden/v1/', import.meta.url);
const SMALL = { directory: 'd', fileBytes: 1024, maxDeadRatio: 0.9, logPreallocateBytes: 0 };

const CONTENTS = Array.from({ length: 40 }, (_, i) => [
  `key ${String(i).padStart(3, '0')}`,
  i % 7 === 0 ? '' : `value ${i} `.repeat((i % 5) + 1),
]) as [string, string][];

function goldenFiles(isTaken: (name: string) => boolean): MemoryFileSystem {
  const fileSystem = new MemoryFileSystem();
  fileSystem.mkdir('d');
  for (const name of readdirSync(FOLDER).filter(isTaken)) {
    const file = fileSystem.open(`d/${name}`, { mode: 'create' });
    file.write(0, readFileSync(new URL(name, FOLDER)));
    file.close();
  }
  return fileSystem;
}

it.each([true, false])('opens the files of version 1 (with hint files: %s)', async (hasHints) => {
  if (process.env.DS_WRITE_GOLDEN && !existsSync(FOLDER)) await writeGolden();
  const fileSystem = goldenFiles((name) => hasHints || !name.includes('hint'));
  await using store = await openHashStore({ ...SMALL, fileSystem });
  const found = [...store.range()].map(({ key, value }) => [toText(key), toText(value)]);
  expect(found).toEqual(CONTENTS);
  await store.verify();
});

it('decodes the hint files of version 1, which opening would silently do without', () => {
  const fileSystem = goldenFiles(() => true);
  const { storeId } = readManifest(fileSystem, 'd');
  const options = { ...withDefaults({ ...SMALL, fileSystem }), storeId };
  expect(readHintFile(1, options)?.file).toMatchObject({ number: 1, firstSequence: 1 });
});

/** Every kind of operation, in sealed files and in the active one. */
async function writeGolden(): Promise<void> {
  const fileSystem = new MemoryFileSystem();
  const store = await openHashStore({ ...SMALL, fileSystem });
  for (const [key, value] of CONTENTS) {
    await store.write([
      { type: 'put', key: text('deleted'), value: text(key) },
      { type: 'put', key: text(`ranged ${key}`), value: text('') },
      { type: 'put', key: text(key), value: text(value) },
      { type: 'delete', key: text('deleted') },
      { type: 'deleteRange', prefix: text('ranged') },
    ]);
  }
  await store.close();
  mkdirSync(FOLDER, { recursive: true });
  for (const name of fileSystem.list('d').filter((each) => each !== 'hash-lock')) {
    writeFileSync(new URL(name, FOLDER), readWholeFile(fileSystem, `d/${name}`));
  }
}
