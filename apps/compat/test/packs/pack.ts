/**
 * A pack holds the fixtures of one release in one file, `<release>.br`. It is Brotli over one line
 * of JSON with the `[path, length]` of each file, and then the unchanged bytes of those files.
 */
import * as fs from 'node:fs';
import { basename, dirname, join, sep } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';

/** The content of each file, by its relative path with forward slashes. */
export type FileTree = Map<string, Buffer>;

const EXTENSION = '.br';
const COMPRESSION = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };

export function packPath(directory: string, release: string): string {
  return join(directory, release + EXTENSION);
}

/** The releases of a directory that holds only packs. */
export function packedReleases(directory: string): string[] {
  return fs.readdirSync(directory).map((name) => basename(name, EXTENSION));
}

export function readPack(file: string): FileTree {
  const bytes = brotliDecompressSync(fs.readFileSync(file));
  let offset = bytes.indexOf('\n') + 1;
  const index: [path: string, length: number][] = JSON.parse(bytes.toString('utf8', 0, offset));
  const files: FileTree = new Map();
  for (const [path, length] of index) {
    files.set(path, bytes.subarray(offset, offset + length));
    offset += length;
  }
  return files;
}

export function writePack(file: string, files: FileTree): void {
  const index = JSON.stringify(Array.from(files, ([path, content]) => [path, content.length]));
  const bytes = Buffer.concat([Buffer.from(`${index}\n`), ...files.values()]);
  fs.writeFileSync(file, brotliCompressSync(bytes, { params: COMPRESSION }));
}

export function readTree(directory: string): FileTree {
  const paths = fs
    .readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((path) => fs.statSync(join(directory, path)).isFile())
    .map((path) => path.replaceAll(sep, '/'))
    .sort();
  return new Map(paths.map((path) => [path, fs.readFileSync(join(directory, path))]));
}

/** Never replaces a file. */
export function writeTree(directory: string, files: Iterable<[string, Buffer]>): void {
  for (const [path, content] of files) {
    fs.mkdirSync(dirname(join(directory, path)), { recursive: true });
    fs.writeFileSync(join(directory, path), content, { flag: 'wx' });
  }
}
