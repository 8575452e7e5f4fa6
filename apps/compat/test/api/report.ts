/**
 * The API report of a release: the rolled-up declarations of every entry point without comments,
 * and an index of entry points, commands, and the names that the manual shows.
 */
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { type FileTree, packPath, readPack, writePack, writeTree } from '../packs/pack.ts';
import { publicPackages } from './releases.ts';
import { shownNames } from './shown-names.ts';

const GOLDEN = join(import.meta.dirname, 'golden');

export interface Report {
  readonly directory: string;
  /** The declaration file of each entry point, relative to `directory`. */
  readonly entries: Readonly<Record<string, string>>;
  /** By package, like `shown`. */
  readonly commands: Readonly<Record<string, readonly string[]>>;
  readonly shown: Readonly<Record<string, readonly string[]>>;
}

/** Extracts a report into `directory`, where the compiler can read it. */
export function extractReport(release: string, directory: string): Report {
  writeTree(directory, readPack(packPath(GOLDEN, release)));
  return { directory, ...JSON.parse(readFileSync(join(directory, 'index.json'), 'utf8')) };
}

export async function recordReport(release: string, checkout: string): Promise<void> {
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
      const entry = specifier.slice(name.length + 1).replace('/', '-') || 'index';
      input[entry] = source;
      entries[specifier] = `${folder}/${entry}.d.ts`;
    }
    if (found.commands.length > 0) commands[name] = found.commands;
    const plugins = dts({ generator: 'oxc', dtsOnly: true, tsconfig: false });
    const bundle = await rolldown({ input, cwd: found.directory, external: /^[^./]/, plugins });
    const { output } = await bundle.generate({ format: 'es' });
    await bundle.close();
    for (const chunk of output) {
      if (chunk.type !== 'chunk') continue;
      const source = ts.createSourceFile(chunk.fileName, chunk.code, ts.ScriptTarget.Latest);
      files.set(`${folder}/${chunk.fileName}`, Buffer.from(printer.printFile(source)));
    }
  }
  const index = { entries, commands, shown: shownNames(checkout) };
  files.set('index.json', Buffer.from(`${JSON.stringify(index, null, 2)}\n`));
  mkdirSync(GOLDEN, { recursive: true });
  writePack(packPath(GOLDEN, release), files);
}
