/** Loads the reports and the current sources into one TypeScript program, without a build. */
import { readdirSync } from 'node:fs';
import { basename, join, relative, sep } from 'node:path';
import ts from 'typescript';
import { type Break, Comparison } from './comparison.ts';
import { IMPLEMENTED, IMPLEMENTED_SINCE } from './implemented.ts';
import { minorOf, publicPackages, ROOT } from './releases.ts';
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
const UNSTABLE: readonly string[] = ['@ds/raft-store/internal', '@ds/raft-store/internal'];

/** Users' programs, in a folder for the release that they were written against. */
const PROGRAMS = join(import.meta.dirname, 'programs');
/** A copy of a program, which exists only in the compiler, has this folder in a report. */
const COPIES = 'programs';

export interface Findings {
  /** The breaks of the current sources against each report, by release. */
  readonly breaks: Map<string, Break[]>;
  /** Compiles the programs of one release against a report, or else against the current sources. */
  errorsOf(release: string, against?: Report): string[];
}

export function releasesWithPrograms(): string[] {
  return readdirSync(PROGRAMS);
}

function programsOf(release: string, against?: Report): string[] {
  const folder = join(against ? join(against.directory, COPIES) : PROGRAMS, release);
  return readdirSync(join(PROGRAMS, release)).map((name) => join(folder, name));
}

export function compile(reports: readonly Report[]): Findings {
  const packages = publicPackages(ROOT);
  const sources = new Map(packages.flatMap(({ entries }) => [...entries]));
  const programs = releasesWithPrograms().flatMap((release) => {
    const later = reports.filter((report) => minorOf(report.release) >= minorOf(release));
    return [undefined, ...later].flatMap((against) => programsOf(release, against));
  });
  const program = ts.createProgram({
    rootNames: [...sources.values(), ...reports.flatMap(filesOf), ...programs],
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
    if (minorOf(report.release) < minorOf(IMPLEMENTED_SINCE)) return breaks;
    return [...breaks, ...pairs.flatMap((pair) => newRequiredMembers(program, pair))];
  };
  const errorsIn = (path: string): string[] => {
    const file = program.getSourceFile(path)!;
    return program.getSemanticDiagnostics(file).map(({ start = 0, messageText }) => {
      const line = file.getLineAndCharacterOfPosition(start).line + 1;
      return `${basename(path)}:${line}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`;
    });
  };
  return {
    breaks: new Map(reports.map((report) => [report.release, breaksOf(report)])),
    errorsOf: (release, against) => programsOf(release, against).flatMap(errorsIn),
  };
}

/** What an implementation of a released interface in `IMPLEMENTED` now lacks. */
function newRequiredMembers(
  program: ts.Program,
  { entry, released, current }: { entry: string; released: string; current: string | undefined },
): Break[] {
  const checker = program.getTypeChecker();
  const requiredMembers = (file: string, name: string): string[] => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
    const symbol = checker.tryGetMemberInModuleExports(name, module);
    if (symbol === undefined) throw new Error(`${file} does not export ${name}`);
    const isAlias = symbol.flags & ts.SymbolFlags.Alias;
    const type = checker.getDeclaredTypeOfSymbol(
      isAlias ? checker.getAliasedSymbol(symbol) : symbol,
    );
    return checker
      .getPropertiesOfType(type)
      .filter(({ flags }) => !(flags & ts.SymbolFlags.Optional))
      .map((member) => member.name);
  };
  if (current === undefined) return [];
  return (IMPLEMENTED[entry] ?? []).flatMap((name) => {
    const before = requiredMembers(released, name);
    return requiredMembers(current, name)
      .filter((member) => !before.includes(member))
      .map((member) => ({ at: `${entry} ${name}.${member}`, why: 'implementations lack it' }));
  });
}

function filesOf({ directory, entries }: Report): string[] {
  return Object.values(entries).map((file) => join(directory, file));
}

/** In a report, `@ds/*` means the same release, and a peer library means the installed version. */
function createHost(reports: readonly Report[]): ts.CompilerHost {
  const host = ts.createCompilerHost(COMPILER_OPTIONS);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  const { readFile } = host;
  host.readFile = (path) => {
    const folders = reports.map(({ directory }) => join(directory, COPIES));
    const copies = folders.find((folder) => !relative(folder, path).startsWith('..'));
    return readFile(copies === undefined ? path : join(PROGRAMS, relative(copies, path)));
  };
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
