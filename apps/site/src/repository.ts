/** What the site takes from the repository. Files are named by their paths from its root. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

/** A module that users can import. */
export interface EntryPoint {
  /** Such as `@ds/kv/postgres`. */
  readonly specifier: string;
  /** The package's folder, such as `packages/kv`. */
  readonly folder: string;
  /** The package's description. */
  readonly description: string;
  readonly file: string;
  /** The URL of its reference page. */
  readonly url: string;
}

interface Manifest {
  readonly name: string;
  readonly description: string;
  readonly private?: boolean;
  readonly exports: Record<string, string | { readonly '@ds/source'?: string }>;
}

/** The generated index of a package's exports. The site has its own reference in its place. */
const API_INDEX = /^packages\/[^/]+\/docs\/api\.md$/;
const GENERATED = new Set(['node_modules', 'dist', 'coverage']);

/** The files and folders directly in `folder`, without hidden and generated ones. */
export function entriesOf(root: string, folder: string): { path: string; isFolder: boolean }[] {
  return readdirSync(join(root, folder), { withFileTypes: true })
    .filter(({ name }) => !name.startsWith('.') && !GENERATED.has(name))
    .map((entry) => ({ path: posix.join(folder, entry.name), isFolder: entry.isDirectory() }))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}

export function filesUnder(root: string, folder: string): string[] {
  return entriesOf(root, folder).flatMap(({ path, isFolder }) =>
    isFolder ? filesUnder(root, path) : [path],
  );
}

/** The hand-written pages. Other folders of a clone may hold its user's data. */
export function markdownFiles(root: string): string[] {
  return [
    ...entriesOf(root, '.').map(({ path }) => path),
    ...['docs', 'packages', 'apps'].flatMap((folder) => filesUnder(root, folder)),
  ].filter(isPage);
}

export function isPage(file: string): boolean {
  return file.endsWith('.md') && !API_INDEX.test(file);
}

/** The entry points of the public packages, each package's main one first, without `/internal`. */
export function entryPoints(root: string): EntryPoint[] {
  return entriesOf(root, 'packages').flatMap(({ path: folder }) => {
    const manifestFile = join(root, folder, 'package.json');
    if (!existsSync(manifestFile)) return [];
    const manifest: Manifest = JSON.parse(readFileSync(manifestFile, 'utf8'));
    if (manifest.private) return [];
    return Object.entries(manifest.exports).flatMap(([subpath, target]) => {
      const source = typeof target === 'string' ? undefined : target['@ds/source'];
      if (source === undefined || subpath.startsWith('./internal')) return [];
      const page = subpath === '.' ? 'index' : subpath;
      return {
        specifier: posix.join(manifest.name, subpath),
        folder,
        description: manifest.description,
        file: posix.join(folder, source),
        url: posix.join('api', posix.basename(folder), `${page}.html`),
      };
    });
  });
}
