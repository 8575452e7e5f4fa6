/** What a user sees of a package before its code: its manifest and its README. */
import { codeBlocks, installedNames, registryNames } from '../checks/example.mjs';
import { importsOf } from './imports.ts';
import { packageOf } from './layers.ts';
import type { Fault } from './sources.ts';

export interface PackagePage {
  readonly folder: string;
  readonly manifest: {
    readonly name: string;
    readonly description?: string;
    readonly license?: string;
    readonly ds?: { readonly browserSafe?: boolean; readonly reason?: string };
    readonly scripts?: Readonly<Record<string, string>>;
    readonly exports?: Readonly<Record<string, unknown>>;
    readonly typesVersions?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  };
  readonly readme: string;
  /** The source of src/errors.ts, where there is one. */
  readonly errors?: string | undefined;
}

const MAX_EXAMPLE_LINES = 10;
const SECTIONS = [/install/i, /guarantee/i, /error/i, /how it works/i, /reference/i];

export function pageFaults({ folder, manifest, readme, errors = '' }: PackagePage): Fault[] {
  return [
    ...manifestFaults(manifest).map((wrong) => `${folder}/package.json: ${wrong}`),
    ...[
      ...sectionFaults(readme),
      ...exampleFaults(readme),
      ...errorFaults(readme, errors),
      ...linkFaults(readme),
      ...installFaults(readme),
      ...registryFaults(readme),
    ].map((wrong) => `${folder}/README.md: ${wrong}`),
  ];
}

function manifestFaults(manifest: PackagePage['manifest']): string[] {
  const { description, license, ds, scripts, exports = {}, typesVersions } = manifest;
  const faults: string[] = [];
  if (scripts?.prepack === undefined || scripts.prepack !== scripts.build) {
    faults.push('no "prepack" that builds: packed before a build, the package would have no code');
  }
  for (const [entry, target] of Object.entries(exports)) {
    const name = entry.slice('./'.length);
    if (name === '' || typeof target === 'string' || typesVersions?.['*']?.[name]) continue;
    faults.push(`no "typesVersions" for ${name}, by which the resolution node10 finds its types`);
  }
  if (!description) faults.push('no description');
  if (license !== 'MIT') faults.push('no license');
  if (ds?.browserSafe === undefined) faults.push('no "ds": { "browserSafe": true or false }');
  if (ds?.browserSafe === false && !ds.reason) faults.push('"browserSafe": false without a reason');
  return faults;
}

/** One sentence under the title, then the sections in the order in which a reader needs them. */
function sectionFaults(readme: string): string[] {
  const faults: string[] = [];
  if (!/^# @ds\/[\w-]+\n+[^\n#`].*[.:!]\n/.test(readme)) faults.push('no sentence under the title');
  const headings = headingsOf(readme).filter(({ level }) => level === 2);
  let after = -1;
  for (const section of SECTIONS) {
    const index = headings.findIndex(({ text }, place) => place > after && section.test(text));
    if (index < 0) faults.push(`no section ${section.source}, or not in its place`);
    else after = index;
  }
  return faults;
}

function exampleFaults(readme: string): string[] {
  const first = codeBlocks(readme).find(({ info }) => info === 'ts');
  if (!first) return ['no example in a `ts` block'];
  const lines = first.code.split('\n').filter((line: string) => line.trim() !== '').length;
  return lines > MAX_EXAMPLE_LINES
    ? [`the first example has ${lines} lines, more than ${MAX_EXAMPLE_LINES}`]
    : [];
}

/** Users look an error up by its code, so every code is a heading. */
function errorFaults(readme: string, errors: string): string[] {
  const codes = new Set(
    [...errors.matchAll(/'([A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+)'/g)].map(([, c]) => c),
  );
  const headings = headingsOf(readme).map(({ text }) => text);
  return [...codes]
    .filter((code) => !headings.some((text) => text.includes(`${code}`)))
    .map((code) => `no heading for the error ${code}`);
}

/** The registry shows this page without the repository, so relative links would be broken. */
function linkFaults(readme: string): string[] {
  return [...withoutCode(readme).matchAll(/\]\((?!#|https?:)([^)\s]+)\)/g)].map(
    ([, target]) => `a link to ${target}, which the package's page on a registry does not have`,
  );
}

/**
 * With strict package managers, a program can import only packages that it has installed itself.
 */
function installFaults(readme: string): string[] {
  const installed = new Set(installedNames(readme));
  const imported = codeBlocks(readme)
    .filter(({ info }) => info.startsWith('ts'))
    .flatMap(({ code }) => importsOf({ file: 'example.ts', text: code }))
    .map(({ specifier }) => specifier)
    .filter((specifier) => !/^(node:|\.)/.test(specifier))
    .map(packageOf);
  return [...new Set(imported)]
    .filter((name) => !installed.has(name))
    .map((name) => `an example imports ${name}, which the install line leaves out`);
}

/** The packages are not published, so `npm install @ds/raft` would fail with a 404. */
function registryFaults(readme: string): string[] {
  const faults = registryNames(readme)
    .filter((name: string) => name.startsWith('@ds/'))
    .map((name: string) => `installs ${name} from the registry: use \`npm run pack -- NAME\``);
  if (!/not on a public registry yet/.test(readme)) {
    faults.push('does not say that the packages are "not on a public registry yet"');
  }
  return faults;
}

function withoutCode(readme: string): string {
  return readme.replace(/^```.*?^```/gms, '').replace(/`[^`\n]*`/g, '');
}

function headingsOf(readme: string): { level: number; text: string }[] {
  const prose = readme.replace(/^```.*?^```/gms, '');
  return [...prose.matchAll(/^(#+) (.+)$/gm)].map(([, marks = '', text = '']) => ({
    level: marks.length,
    text,
  }));
}
