/** The files of a store in the directory `d`, as buffers that a test can damage. */
import type { FileSystem } from '@ds/storage';
import { readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';

export type Files = Map<string, Buffer>;

export function filesOf(fileSystem: FileSystem): Files {
  const names = fileSystem.list('d');
  return new Map(names.map((name) => [name, Buffer.from(readWholeFile(fileSystem, `d/${name}`))]));
}

export function diskWith(
  files: Files,
  fileSystem: MemoryFileSystem = new MemoryFileSystem(),
): MemoryFileSystem {
  fileSystem.mkdir('d');
  for (const [name, bytes] of files) {
    const file = fileSystem.open(`d/${name}`, { mode: 'create' });
    file.write(0, bytes);
    file.close();
  }
  return fileSystem;
}

/** A copy of `files` with a flipped bit at each offset, or at the start of each text, of one file. */
export function damaged(files: Files, places: (number | string)[], name = 'tree.data'): Files {
  const bytes = Buffer.from(files.get(name)!);
  for (const place of places) {
    const offset = typeof place === 'number' ? place : bytes.indexOf(place);
    bytes.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
  }
  return new Map(files).set(name, bytes);
}
