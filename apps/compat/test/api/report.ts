/**
 * The API report of a release: the rolled-up declarations of every entry point without comments,
 * and an index of entry points and commands.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import {
  type FileTree,
  packedReleases,
  packPath,
  readPack,
  writePack,
  writeTree,
} from '../packs/pack.ts';
import { publicPackages, ROOT } from './releases.ts';

const GOLDEN = join(ROOT, 'apps/compat/test/api/golden');

export interface Report {
  readonly release: string;
  readonly directory: string;
  /** The declaration file of each entry point, relative to `directory`. */
  readonly entries: Readonly<Record<string, string>>;
  readonly commands: Readonly<Record<string, readonly string[]>>;
}

export function reportedReleases(): string[] {
  return packedReleases(GOLDEN);
}

/** Extracts every report into a folder of `parent`, where the compiler can read it. */
export function extractReports(parent: string): Report[] {
  return reportedReleases().map((release) => {
    const directory = join(parent, release);
    writeTree(directory, readPack(packPath(GOLDEN, release)));
    const index = JSON.parse(readFileSync(join(directory, 'index.json'), 'utf8'));
    return { release, directory, ...index };
  });
}

export async function recordReport(release: string, checkout: string): Promise<void> {
  const pack = packPath(GOLDEN, release);
  if (existsSync(pack)) {
    throw new Error(`${pack} exists and reports are never replaced: choose another name`);
  }
  const [{ rolldown }, { dts }] = await Promise.all([
    import('rolldown'),
    import('rolldown-plugin-dts'),
  ]);
  const files: FileTree = new Map();
  const entries: Record<string, string> = {};
  const commands: Record<string, readonly string[]> = {};
  const printer = ts.createPrinter({ removeComments: true, newLine: ts.NewLineKind.LineFeed });
  for (const { name, ...found } of publicPackages(checkout)) {
    const folder = name.replace('@ds/', '');
    const input: Record<string, string> = {};
    for (const [specifier, source] of found.entries) {
      const entry = specifier.slice(name.length + 1) || 'index';
      input[entry] = source;
      entries[specifier] = `${folder}/${entry}.d.ts`;
    }
    if (found.commands.length > 0) commands[name] = found.commands;
    const plugins = dts({ oxc: true, emitDtsOnly: true, tsconfig: false });
    const bundle = await rolldown({ input, cwd: found.directory, external: /^[^./]/, plugins });
    const { output } = await bundle.generate({ format: 'es' });
    await bundle.close();
    for (const chunk of output) {
      if (chunk.type !== 'chunk') continue;
      const source = ts.createSourceFile(chunk.fileName, chunk.code, ts.ScriptTarget.Latest);
      files.set(`${folder}/${chunk.fileName}`, Buffer.from(printer.printFile(source)));
    }
  }
  files.set('index.json', Buffer.from(`${JSON.stringify({ entries, commands }, null, 2)}\n`));
  writePack(pack, files);
}
