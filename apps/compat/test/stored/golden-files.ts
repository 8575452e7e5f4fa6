/**
 * The golden files in the pack of a release, `golden/<release>.br`:
 *
 * ```
 * SHA256SUMS              every file below, as `sha256sum` lists it
 * <format>/records.json   what the release reads from the data
 * <format>/data/          what the release wrote; large binary files as .gz
 * ```
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { it, onTestFinished } from 'vitest';
// @boundaries-ignore the lanes are decided once, at the root
import { IS_CORE_LANE } from '../../../../scripts/testing/extended.ts';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import type { Format } from '../formats/format.ts';
import {
  type FileTree,
  packedReleases,
  packPath,
  readPack,
  readTree,
  writeTree,
} from '../packs/pack.ts';

export const GOLDEN: string = join(import.meta.dirname, '../golden');
export const MANIFEST = 'SHA256SUMS';
/** Logs and lock files are preallocated, and mostly zeros. */
const COMPRESS_ABOVE_BYTES = 8_192;

/** The golden files of each release. */
export const GOLDENS: ReadonlyMap<string, FileTree> = new Map(
  packedReleases(GOLDEN).map((release) => [release, readPack(packPath(GOLDEN, release))]),
);

export function formatsIn(files: FileTree): string[] {
  const paths = [...files.keys()].filter((path) => path !== MANIFEST);
  return [...new Set(paths.map((path) => path.split('/')[0]!))];
}

export function sha256(content: Uint8Array | string): string {
  return createHash('sha256').update(content).digest('hex');
}

/** The manifest lines for these files, as they are now. */
export function checksums(files: FileTree): string[] {
  return [...files]
    .filter(([path]) => path !== MANIFEST)
    .map(([path, content]) => `${sha256(content)}  ${path}`);
}

/** An empty directory for the current test. Its siblings are removed with it. */
export function temporaryDirectory(): string {
  const parent = fs.mkdtempSync(join(tmpdir(), 'ds-golden-'));
  onTestFinished(() => fs.rmSync(parent, { recursive: true, force: true }));
  fs.mkdirSync(join(parent, 'data'));
  return join(parent, 'data');
}

/** Writes a format with the imported code, and returns its golden files. */
export async function createGolden<Context>(
  format: Format<Context>,
  context: Context,
): Promise<FileTree> {
  const directory = temporaryDirectory();
  const records = await format.write(directory, context);
  const files: FileTree = new Map();
  for (const [path, content] of readTree(directory)) {
    const target = `${format.name}/data/${path}`;
    const isLarge = content.length > COMPRESS_ABOVE_BYTES && !/\.(json|sql)$/.test(path);
    if (isLarge) files.set(`${target}.gz`, gzipSync(content, { level: 9 }));
    else files.set(target, content);
  }
  files.set(`${format.name}/records.json`, Buffer.from(`${JSON.stringify(records, null, 1)}\n`));
  return files;
}

/** The files of one format as its release wrote them, uncompressed one at a time. */
function* dataOf(files: FileTree, format: string): Generator<[string, Buffer]> {
  const prefix = `${format}/data/`;
  for (const [path, content] of files) {
    if (!path.startsWith(prefix)) continue;
    const name = path.slice(prefix.length);
    yield name.endsWith('.gz') ? [name.slice(0, -3), gunzipSync(content)] : [name, content];
  }
}

export async function checkGolden<Context>(
  format: Format<Context>,
  files: FileTree,
  context: Context,
): Promise<void> {
  const directory = temporaryDirectory();
  writeTree(directory, dataOf(files, format.name));
  const records = JSON.parse(files.get(`${format.name}/records.json`)!.toString());
  await format.check(directory, records, context);
}

/** Declares one test for each release that has written each of the formats. */
export function testGoldens<Context>(
  formats: readonly Format<Context>[],
  context: () => Context,
): void {
  for (const [release, files] of GOLDENS) {
    const isOlder = release.localeCompare(PREVIOUS_RELEASE, 'en', { numeric: true }) < 0;
    if (IS_CORE_LANE && isOlder) continue;
    const written = formatsIn(files);
    for (const format of formats) {
      if (!written.includes(format.name)) continue;
      it(`${format.name} of ${release} opens whole, accepts a write and reopens`, () =>
        checkGolden(format, files, context()));
    }
  }
}
