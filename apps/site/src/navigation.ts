/** Sorts the pages into the site's sections and their sidebars. A new page needs no entry here. */
import { posix } from 'node:path';
import { pageUrl } from './links.ts';
import type { EntryPoint } from './repository.ts';

export interface MarkdownPage {
  readonly file: string;
  readonly title: string;
  readonly text: string;
}

export interface Item {
  readonly title: string;
  readonly url: string;
}

export interface Group {
  readonly title: string;
  readonly items: readonly Item[];
}

export interface Section {
  readonly title: string;
  readonly url: string;
  readonly groups: readonly Group[];
}

export const REFERENCE_URL = 'api/index.html';

const HOME = 'docs/README.md';
const DECISIONS = 'docs/decisions';
const INTERNAL_PAGE =
  /(\bformat|\binternals|\btesting|\bprotocol|\bevidence|\braft-stores)\.md$|\/test\//;
const CONTRIBUTING = [
  'docs/contributors.md',
  'CONTRIBUTING.md',
  'ARCHITECTURE.md',
  'docs/testing.md',
  'docs/mutation-testing.md',
  'docs/promoted-bytes.md',
  'docs/adding-a-package.md',
  'docs/formats.md',
  'docs/evidence.md',
  'docs/publishing.md',
  'apps/site/README.md',
  'apps/compat/README.md',
];

/** Whether a page is for contributors, and not for users. */
export function isInternalPage(file: string): boolean {
  return (
    INTERNAL_PAGE.test(file) || CONTRIBUTING.includes(file) || file.startsWith(`${DECISIONS}/`)
  );
}

export function sectionsOf(
  pages: readonly MarkdownPage[],
  entries: readonly EntryPoint[],
): Section[] {
  // Each page goes into the first group that takes it.
  const left = new Map(pages.map((page) => [page.file, page]));
  const take = (title: string, files: readonly string[]): Group => ({
    title,
    items: files.flatMap((file) => {
      const page = left.get(file);
      left.delete(file);
      return page ? { title: file === HOME ? 'Home' : page.title, url: pageUrl(file) } : [];
    }),
  });
  const under = (folder: string): string[] => inReadingOrder(folder, pages);
  const matching = (pattern: RegExp): string[] => [...left.keys()].filter((f) => pattern.test(f));
  const nameOf = (folder: string): string => folder.replace(/^packages/, '@ds');
  const foldersIn = (kind: string): string[] => [
    ...new Set(matching(new RegExp(`^${kind}/[^/]+/`)).map((file) => file.split('/', 2).join('/'))),
  ];

  const contributors = [
    take('Contributing', CONTRIBUTING),
    take('Decisions', under(DECISIONS)),
    ...[...foldersIn('packages'), ...foldersIn('apps')].map((folder) =>
      take(
        nameOf(folder),
        under(folder).filter((file) => INTERNAL_PAGE.test(file)),
      ),
    ),
  ];
  const packages = [
    take('All packages', ['README.md', 'packages/README.md', 'apps/README.md']),
    ...inListedOrder(foldersIn('packages'), pages).map((folder) => {
      const { title, items } = take(nameOf(folder), under(folder));
      const main = entries.find((entry) => entry.folder === folder);
      const reference = main ? [{ title: 'API reference', url: main.url }] : [];
      return { title, items: items.toSpliced(1, 0, ...reference) };
    }),
    ...foldersIn('apps').map((folder) => take(`Demo: ${posix.basename(folder)}`, under(folder))),
  ];
  const upgrading = take('Upgrading', [
    'UPGRADING.md',
    'docs/compatibility.md',
    ...under('docs/upgrading').toReversed(),
  ]);
  const clusterTutorial = take('Cluster tutorial', under('docs/tutorial'));
  const learn = [
    take('Start', [HOME, 'docs/getting-started.md', 'docs/install.md', 'docs/glossary.md']),
    take('Tutorial', ['docs/compose.md']),
    take('Concepts', under('docs/concepts')),
    take('Choosing', matching(/^docs\/choosing-/)),
    take('Recipes', under('docs/recipes')),
    take('Guides', [...left.keys()]),
    clusterTutorial,
    upgrading,
  ];
  const { nine, others } = packageOrder(pages, entries);
  const reference = [
    { title: 'Reference', items: [{ title: 'All entry points', url: REFERENCE_URL }] },
    ...[...nine, ...others].map((folder) => ({
      title: nameOf(folder),
      items: entries
        .filter((entry) => entry.folder === folder)
        .map(({ specifier, url }) => ({ title: specifier, url })),
    })),
  ];

  const section = (title: string, all: Group[]): Section[] => {
    const groups = all.filter(({ items }) => items.length > 0);
    return groups[0] ? [{ title, url: groups[0].items[0]!.url, groups }] : [];
  };
  return [
    ...section('Learn', learn),
    ...section('Packages', packages),
    ...section('Reference', reference),
    ...section('Contributors', contributors),
  ];
}

/** The folders of the public packages. */
export interface PackageOrder {
  readonly nine: readonly string[];
  readonly others: readonly string[];
}

/** The nine are the packages in the first section of packages/README.md. */
export function packageOrder(
  pages: readonly MarkdownPage[],
  entries: readonly EntryPoint[],
): PackageOrder {
  const [, firstSection = ''] = packageList(pages).split(/^## /m);
  const folders = [...new Set(entries.map(({ folder }) => folder))];
  const nine = folders.filter((folder) => firstSection.includes(linkInList(folder)));
  return {
    nine: inListedOrder(nine, pages),
    others: folders.filter((folder) => !nine.includes(folder)),
  };
}

/** The packages' folders as packages/README.md lists them, which puts the nine first. */
function inListedOrder(folders: readonly string[], pages: readonly MarkdownPage[]): string[] {
  const rank = (folder: string): number => packageList(pages).indexOf(linkInList(folder));
  return folders.toSorted((a, b) => rank(a) - rank(b));
}

function packageList(pages: readonly MarkdownPage[]): string {
  return pages.find(({ file }) => file === 'packages/README.md')?.text ?? '';
}

function linkInList(folder: string): string {
  return `](${posix.basename(folder)})`;
}

/** A folder's README, then the pages in the order in which it lists them, then the rest. */
function inReadingOrder(folder: string, pages: readonly MarkdownPage[]): string[] {
  const readme = `${folder}/README.md`;
  const text = pages.find(({ file }) => file === readme)?.text ?? '';
  const rank = (file: string): number => {
    if (file === readme) return -1;
    // The table of pages ends a package's README, but begins that of the tutorial.
    const link = `](${posix.relative(folder, file)})`;
    const position = folder.startsWith('docs/') ? text.indexOf(link) : text.lastIndexOf(link);
    return position < 0 ? text.length : position;
  };
  return pages
    .map(({ file }) => file)
    .filter((file) => file.startsWith(`${folder}/`))
    .sort((a, b) => rank(a) - rank(b) || a.localeCompare(b, 'en', { numeric: true }));
}
