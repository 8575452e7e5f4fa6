/** Checks a public package's manifest and README. */
import { codeBlocks, installedNames, registryNames, runnableExamples } from '../checks/example.mjs';
import { importsOf } from './imports.ts';
import { packageOf } from './layers.ts';
import type { Fault } from './sources.ts';

export interface PackagePage {
  readonly folder: string;
  readonly manifest: {
    readonly name: string;
    readonly description?: string;
    readonly keywords?: readonly string[];
    readonly license?: string;
    readonly files?: readonly string[];
    readonly ds?: { readonly browserSafe?: boolean; readonly reason?: string };
    readonly scripts?: Readonly<Record<string, string>>;
    readonly exports?: Readonly<Record<string, unknown>>;
    readonly typesVersions?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  };
  readonly readme: string;
  /** Whether the package has a docs/ folder. */
  readonly hasDocs: boolean;
  /** The source of src/errors.ts, where there is one. */
  readonly errors?: string | undefined;
  /** The text of docs/errors.md, if it exists. */
  readonly errorsPage?: string | undefined;
}

export function pageFaults(page: PackagePage): Fault[] {
  const { folder, readme, errors = '', errorsPage = '' } = page;
  return [
    ...manifestFaults(page).map((wrong) => `${folder}/package.json: ${wrong}`),
    ...[
      ...openingFaults(readme),
      ...errorFaults(readme + errorsPage, errors),
      ...installFaults(readme),
      ...registryFaults(readme),
    ].map((wrong) => `${folder}/README.md: ${wrong}`),
  ];
}

function manifestFaults({ manifest, hasDocs }: PackagePage): string[] {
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
  if (hasDocs && !manifest.files?.includes('docs')) {
    faults.push('no "docs" in "files": the links of the installed README would be broken');
  }
  if (!description) faults.push('no description');
  if (!manifest.keywords?.length) faults.push('no keywords, by which a registry finds it');
  if (license !== 'MIT') faults.push('no license');
  if (ds?.browserSafe === undefined) faults.push('no "ds": { "browserSafe": true or false }');
  if (ds?.browserSafe === false && !ds.reason) faults.push('"browserSafe": false without a reason');
  return faults;
}

function openingFaults(readme: string): string[] {
  const faults: string[] = [];
  if (!/^# @ds\/[\w-]+\n+[^\n#`]/.test(readme)) faults.push('no sentence under the title');
  if (runnableExamples(readme).length === 0) faults.push('no runnable example in a `ts` block');
  if (!readme.includes('](docs/api.md)')) faults.push('no link to its API reference, docs/api.md');
  return faults;
}

/** Users look errors up by code, so each code needs a heading or a table row. */
function errorFaults(pages: string, errors: string): string[] {
  const codes = [...errors.matchAll(/'([A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+)'/g)].map(([, code]) => code);
  return [...new Set(codes)]
    .filter((code) => !new RegExp(`^(#+ .*|\\| *\`?)${code}\\b`, 'm').test(pages))
    .map((code) => `no entry for ${code}, here or in docs/errors.md`);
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
