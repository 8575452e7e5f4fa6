/** The golden stores of format 1, and ways to load and read them. */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { FileSystem, Reader } from '@ds/storage';
import { readWholeFile } from '@ds/storage/internal';
import { openBtreeForest, openBtreeStore } from '@ds/storage-btree';
import { type BlockCodec, openLsmStore } from '@ds/storage-lsm';
import { deflateCodec } from '@ds/storage-lsm/node';
import { portHost } from '../src/host.ts';

export const GOLDEN: string = fileURLToPath(new URL('golden/engines', import.meta.url));
export const CUSTOM_CODEC: BlockCodec = { ...deflateCodec(), id: 200 };

/** Entries by tree name; a plain store has the one tree `''`. */
export type Contents = Record<string, string[][]>;

export function expectedContents(name: string): Contents {
  return JSON.parse(readFileSync(`${GOLDEN}/${name}/expected.json`, 'utf8'));
}

/** Writes a file durably. */
export async function putFile(
  fileSystem: FileSystem,
  path: string,
  bytes: Uint8Array,
): Promise<void> {
  const directory = path.slice(0, path.lastIndexOf('/'));
  fileSystem.mkdir(directory);
  const file = fileSystem.open(path, { mode: 'write' });
  file.truncate(0);
  file.write(0, bytes);
  await file.datasync();
  file.close();
  await fileSystem.syncDirectory(directory);
}

export async function copyGolden(name: string, fileSystem: FileSystem, to: string): Promise<void> {
  for (const file of readdirSync(`${GOLDEN}/${name}/data`)) {
    await putFile(fileSystem, `${to}/${file}`, readFileSync(`${GOLDEN}/${name}/data/${file}`));
  }
}

/** Reads the golden store `name` in `directory` with the current engine. */
export async function readContents(
  name: string,
  fileSystem: FileSystem,
  directory: string,
): Promise<Contents> {
  const decoder = new TextDecoder();
  const entries = (reader: Reader): string[][] =>
    Array.from(reader.range(), ({ key, value }) => [decoder.decode(key), decoder.decode(value)]);
  const options = { fileSystem, directory, logPreallocateBytes: 0 };
  if (name === 'forest') {
    const forest = await openBtreeForest(options);
    const contents: Contents = {};
    for (const tree of forest.names()) contents[tree] = entries(await forest.tree(tree));
    await forest.close();
    return contents;
  }
  const store = name.startsWith('lsm')
    ? await openLsmStore({ ...options, codecs: [deflateCodec(), CUSTOM_CODEC] })
    : await openBtreeStore(options);
  const contents = { '': entries(store) };
  await store.close();
  return contents;
}

/** Every file below `directory` with its bytes, in base64. */
export function filesOf(fileSystem: FileSystem, directory: string): Record<string, string> {
  const { files, directories } = portHost(fileSystem).list(directory);
  const read = (path: string): Record<string, string> => ({
    [path]: Buffer.from(readWholeFile(fileSystem, path)).toString('base64'),
  });
  return Object.assign(
    {},
    ...files.map((name) => read(`${directory}/${name}`)),
    ...directories.map((name) => filesOf(fileSystem, `${directory}/${name}`)),
  );
}
