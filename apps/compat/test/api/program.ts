/** Loads the reports and the current sources into one TypeScript program, without a build. */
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

/** Entry points that only `@ds/cluster` uses, and that say they may change in any release. */
const UNSTABLE: readonly string[] = ['@ds/raft-store/host', '@ds/raft-store/legacy'];

/** The breaks of the current sources against each report, by release. */
export function findBreaks(reports: readonly Report[]): Map<string, Break[]> {
  const packages = publicPackages(ROOT);
  const sources = new Map(packages.flatMap(({ entries }) => [...entries]));
  const program = ts.createProgram({
    rootNames: [...sources.values(), ...reports.flatMap(filesOf)],
    options: COMPILER_OPTIONS,
    host: createHost(reports),
  });
  const breaksOf = (report: Report): Break[] => {
    const stable = Object.entries(report.entries).filter(([entry]) => !UNSTABLE.includes(entry));
    const pairs = stable.map(([entry, file]) => ({
      entry,
      released: join(report.directory, file),
      current: sources.get(entry),
    }));
    const breaks = new Comparison(program).run(pairs);
    for (const [name, commands] of Object.entries(report.commands)) {
      const kept = packages.find((candidate) => candidate.name === name)?.commands ?? [];
      for (const command of commands) {
        if (!kept.includes(command)) breaks.push({ at: `${name} bin ${command}`, why: 'removed' });
      }
    }
    return breaks;
  };
  return new Map(reports.map((report) => [report.release, breaksOf(report)]));
}

function filesOf({ directory, entries }: Report): string[] {
  return Object.values(entries).map((file) => join(directory, file));
}

/** In a report, `@ds/*` means the same release, and a peer library means the installed version. */
function createHost(reports: readonly Report[]): ts.CompilerHost {
  const host = ts.createCompilerHost(COMPILER_OPTIONS);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  const cache = ts.createModuleResolutionCache(ROOT, (name) => name, COMPILER_OPTIONS);
  const resolve = (name: string, from: string): ts.ResolvedModuleWithFailedLookupLocations =>
    ts.resolveModuleName(name, from, COMPILER_OPTIONS, host, cache);
  host.resolveModuleNameLiterals = (literals, from) =>
    literals.map(({ text }) => {
      const report = reports.find(({ directory }) => !relative(directory, from).startsWith('..'));
      if (report === undefined || text.startsWith('node:')) return resolve(text, from);
      const entry = report.entries[text];
      const [folder] = relative(report.directory, from).split(sep);
      const found =
        entry !== undefined
          ? resolve(join(report.directory, entry.replace(/\.d\.ts$/, '.js')), from)
          : resolve(text, text.startsWith('.') ? from : join(ROOT, 'packages', folder!, 'x.ts'));
      // An unresolved import would become `any`, which is compatible with everything.
      if (!found.resolvedModule) throw new Error(`${from} imports '${text}': install it`);
      return found;
    });
  return host;
}
