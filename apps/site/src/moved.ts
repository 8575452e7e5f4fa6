/** Keeps old links working: redirects them from the headings and pages in moved.txt. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { escapeHtml, hrefTo } from './html.ts';
import { pageUrl } from './links.ts';

export interface Move {
  /** A Markdown file, from the repository's root. Without a `#heading`, the whole page is gone. */
  readonly from: string;
  readonly to: string;
}

/**
 * A removed page sends each heading that has no line of its own to its successor, with the same
 * fragment. `replace` keeps the old address out of the history, so that Back works.
 */
const FOLLOW = `<script type="module">
function follow() {
  const section = document.querySelector('a.moved:target');
  const page = document.querySelector('a.successor');
  if (section) location.replace(section.href);
  else if (page) location.replace(page.hash ? page.href : page.href + location.hash);
}
addEventListener('hashchange', follow);
addEventListener('load', follow);
</script>`;

export function readMoves(root: string): Move[] {
  const lines = readFileSync(join(root, 'apps/site/moved.txt'), 'utf8').split('\n');
  return lines
    .filter((line) => line.trim() !== '' && !line.startsWith('#'))
    .map((line) => {
      const [, from, to] = line.trim().match(/^(\S+) -> (\S+)$/) ?? [];
      if (!from || !to) throw new Error(`moved.txt: a line must be "OLD -> NEW", got "${line}"`);
      return { from, to };
    });
}

/**
 * Adds a hidden link with the old heading's id to each page of the built site. The link check
 * therefore covers the redirects too.
 * @param moves with the site's URL as each `to`
 */
export function writeRedirects(site: string, moves: readonly Move[]): void {
  for (const file of new Set(moves.map(({ from }) => from.split('#')[0]!))) {
    const url = pageUrl(file);
    const links = moves.flatMap(({ from, to }) => {
      const [path, heading] = from.split('#');
      if (path !== file) return [];
      const href = escapeHtml(hrefTo(url, to));
      if (heading === undefined)
        return `<a class="successor" href="${href}">This page has moved.</a>`;
      return `<a class="moved" id="${escapeHtml(heading)}" href="${href}" hidden></a>`;
    });

    const page = join(site, url);
    const html = existsSync(page)
      ? readFileSync(page, 'utf8')
      : '<!doctype html>\n<html lang="en">\n<title>Moved</title>\n<body>\n</body>\n</html>\n';
    mkdirSync(dirname(page), { recursive: true });
    writeFileSync(
      page,
      html.replace('</body>', () => `${links.join('\n')}\n${FOLLOW}\n</body>`),
    );
  }
}

/**
 * Lists the old links that no longer arrive, and the moves that do not work.
 * @param before the text of each earlier page, by its file
 * @param read gives the current text of a file, if it exists
 */
export function lostLinks(
  before: ReadonlyMap<string, string>,
  read: (file: string) => string | undefined,
  moves: readonly Move[],
): string[] {
  const exists = (link: string): boolean => {
    const [file = '', heading] = link.split('#');
    const text = read(file);
    if (text === undefined) return false;
    // A link into a source file names an export, which the site's build checks.
    return heading === undefined || !file.endsWith('.md') || headingsOf(text).includes(heading);
  };
  const targets = new Map(moves.map(({ from, to }) => [from, to]));
  const arrives = (link: string): boolean => {
    if (exists(link) || targets.has(link)) return true;
    const [file = '', heading] = link.split('#');
    const successor = targets.get(file);
    return (
      successor !== undefined && (successor.includes('#') || exists(`${successor}#${heading}`))
    );
  };

  const oldLinks = [...before].flatMap(([file, text]) => {
    // The first heading is the page's title.
    const [, ...headings] = headingsOf(text);
    return [file, ...headings.map((heading) => `${file}#${heading}`)];
  });
  return [
    ...oldLinks.filter((link) => !arrives(link)),
    ...moves
      .filter(({ to }) => !exists(to))
      .map(({ from, to }) => `${from} -> ${to} (no such target)`),
    ...moves.filter(({ from }) => exists(from)).map(({ from }) => `${from} (has not moved)`),
  ];
}

/** The ids of a page's headings. A repeated heading is numbered, as on a git host. */
export function headingsOf(markdown: string): string[] {
  const prose = markdown.replace(/^```.*?^```/gms, '');
  const repeats = new Map<string, number>();
  return Array.from(prose.matchAll(/^#+ (.*)/gm), ([, heading = '']) => {
    const id = heading
      .replace(/\]\([^)]*\)|[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-')
      .toLowerCase();
    const count = repeats.get(id) ?? 0;
    repeats.set(id, count + 1);
    return count === 0 ? id : `${id}-${count}`;
  });
}
