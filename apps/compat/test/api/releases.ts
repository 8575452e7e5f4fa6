/** Locates the workspace, its public packages and the release that is being recorded. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT: string = resolve(fileURLToPath(import.meta.url), '../../../../..');

const page = readFileSync(join(ROOT, 'docs/compatibility.md'), 'utf8');
const releases = [...page.matchAll(/^\| (\d+\.\d+\.\d+) \| ([0-9a-f]{7,40}) \|$/gm)];

/** The last release in docs/compatibility.md, which the current sources must talk to. */
export const PREVIOUS_RELEASE: string = releases.at(-1)![1]!;

/** The commit of a released version, from the table in docs/compatibility.md. */
export function commitOf(version: string): string {
  const commit = releases.find((row) => row[1] === version)?.[2];
  if (commit === undefined) throw new Error(`docs/compatibility.md lists no release ${version}`);
  return commit;
}

/** The version under which `DS_RECORD` asks to record a release. */
export const RECORDED_RELEASE: string | undefined = process.env.DS_RECORD || undefined;
/** The checkout to record: `DS_CHECKOUT`, or this one. */
export const RECORDED_CHECKOUT: string = resolve(process.env.DS_CHECKOUT || ROOT);

export interface PublicPackage {
  readonly name: string;
  readonly directory: string;
  /** The source file of each entry point, by import specifier. */
  readonly entries: ReadonlyMap<string, string>;
  readonly commands: readonly string[];
}

interface Manifest {
  readonly name: string;
  readonly private?: boolean;
  readonly exports?: Record<string, string | { readonly '@ds/source'?: string }>;
  readonly bin?: Record<string, string>;
}

/** The published packages of a checkout, and kv-store, whose clients are public too. */
export function publicPackages(checkout: string): PublicPackage[] {
  const packages = readdirSync(join(checkout, 'packages')).map((name) => join('packages', name));
  return [...packages, 'apps/kv-store'].flatMap((path) => {
    const directory = join(checkout, path);
    const file = join(directory, 'package.json');
    if (!existsSync(file)) return [];
    const manifest = JSON.parse(readFileSync(file, 'utf8')) as Manifest;
    if (manifest.private && path !== 'apps/kv-store') return [];
    const entries = new Map<string, string>();
    for (const [key, target] of Object.entries(manifest.exports ?? {})) {
      const source = typeof target === 'string' ? undefined : target['@ds/source'];
      if (source !== undefined) entries.set(manifest.name + key.slice(1), join(directory, source));
    }
    return [{ name: manifest.name, directory, entries, commands: Object.keys(manifest.bin ?? {}) }];
  });
}
