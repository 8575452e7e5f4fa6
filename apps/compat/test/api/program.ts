/** Loads a release's report and the current sources into one TypeScript program, without a build. */
import { join, relative, sep } from 'node:path';
import ts from 'typescript';
import { type Break, Comparison } from './comparison.ts';
import { publicPackages, ROOT } from './releases.ts';
import type { Report } from './report.ts';

const COMPILER_OPTIONS: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  lib: ['lib.es2024.d.ts', 'lib.esnext.disposable.d.ts', 'lib.dom.d.ts'],
  module: ts.ModuleKind.Preserve,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  customConditions: ['@ds/source'],
  allowImportingTsExtensions: true,
  strict: true,
  noEmit: true,
  types: ['node'],
  typeRoots: [join(ROOT, 'node_modules/@types')],
};

/** Compares the current sources with the exports and commands that the release's manual shows. */
export function breaksSince(report: Report): Break[] {
  const packages = publicPackages(ROOT);
  const sources = new Map(packages.flatMap(({ entries }) => [...entries]));
  const pairs = Object.entries(report.entries).map(([entry, file]) => ({
    entry,
    released: join(report.directory, file),
    current: sources.get(entry),
  }));
  const program = ts.createProgram({
    rootNames: [...sources.values(), ...pairs.map(({ released }) => released)],
    options: COMPILER_OPTIONS,
    host: createHost(report),
  });
  const isShown = (entry: string, name: string): boolean =>
    !entry.includes('/internal') && report.shown[entry.split('/', 2).join('/')]!.includes(name);
  const breaks = new Comparison(program).run(pairs, isShown);
  for (const [name, commands] of Object.entries(report.commands)) {
    const kept = packages.find((candidate) => candidate.name === name)?.commands ?? [];
    for (const command of commands) {
      if (!kept.includes(command)) breaks.push({ at: `${name} bin ${command}`, why: 'removed' });
    }
  }
  return breaks;
}

/** In a report, `@ds/*` means the same release, and a peer library means the installed version. */
function createHost({ directory, entries }: Report): ts.CompilerHost {
  const host = ts.createCompilerHost(COMPILER_OPTIONS);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  const cache = ts.createModuleResolutionCache(ROOT, (name) => name, COMPILER_OPTIONS);
  const resolve = (name: string, from: string): ts.ResolvedModuleWithFailedLookupLocations =>
    ts.resolveModuleName(name, from, COMPILER_OPTIONS, host, cache);
  host.resolveModuleNameLiterals = (literals, from) =>
    literals.map(({ text }) => {
      const [folder] = relative(directory, from).split(sep);
      if (folder === '..' || text.startsWith('node:')) return resolve(text, from);
      const entry = entries[text];
      const found =
        entry !== undefined
          ? resolve(join(directory, entry.replace(/\.d\.ts$/, '.js')), from)
          : resolve(text, text.startsWith('.') ? from : join(ROOT, 'packages', folder!, 'x.ts'));
      // An unresolved import would become `any`, which is compatible with everything.
      if (!found.resolvedModule) throw new Error(`${from} imports '${text}': install it`);
      return found;
    });
  return host;
}
