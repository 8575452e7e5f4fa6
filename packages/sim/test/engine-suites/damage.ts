/** Typed records for the tests that damage each part of a store in turn. */
import type { Encoding, FileSystem, TypedOperation, TypedReader } from '@ds/storage';
import { isDamage, readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect } from 'vitest';

export const ENCODINGS: readonly Encoding[] = ['json', 'msgpack', 'text', 'bytes'];

export const idsFrom = (first: number, length: number): number[] =>
  Array.from({ length }, (_, i) => first + i);

/** Every encoding stores it verbatim, so it shows where a record lies. */
export const markOf = (id: number): string => `record-${id}-`.padEnd(100, '.');

export function putOf(
  encoding: Encoding,
  key: number,
  field = 'note',
): TypedOperation & { value: unknown } {
  const text = markOf(key);
  const object = { [field]: text };
  const values = { json: object, msgpack: object, text, bytes: new TextEncoder().encode(text) };
  return { type: 'put', key, value: values[encoding] };
}

/** The ids whose reads report damage. All others must have their values. */
export function unreadable(db: TypedReader, ids: readonly number[]): number[] {
  return ids.filter((id) => {
    try {
      expect(db.get(id)).toEqual(putOf(db.encoding, id).value);
      return false;
    } catch (error) {
      if (isDamage(error)) return true;
      throw error;
    }
  });
}

/** Copies a directory to `d` of a new file system, with one bit flipped at `at` of the file `damaged`. */
export function damagedCopy(
  source: FileSystem,
  damaged: string,
  at: number,
  directory = 'd',
): MemoryFileSystem {
  const copy = new MemoryFileSystem();
  copy.mkdir('d');
  for (const name of source.list(directory)) {
    const bytes = readWholeFile(source, `${directory}/${name}`);
    if (name === damaged) bytes[at < 0 ? bytes.length + at : at]! ^= 1;
    const file = copy.open(`d/${name}`, { mode: 'create' });
    file.write(0, bytes);
    file.close();
  }
  return copy;
}
