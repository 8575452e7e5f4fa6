/**
 * Maps the links of the repository's Markdown to the site.
 *
 * A page is written once, with links that work in a clone. On the site, a link to a package's
 * `docs/api.md` or to the declaration of an export leads to the reference, one to `apps/lab` to the
 * lab, and one to any other file or folder to a page that shows it.
 */
import { existsSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { EntryPoint } from './repository.ts';

export const LAB_URL = 'lab/index.html';

const IMAGE = /\.(png|jpe?g|gif|svg|webp)$/;

/** The URL of a Markdown file. */
export function pageUrl(file: string): string {
  if (file === 'docs/README.md') return 'index.html';
  if (file === 'README.md') return 'overview.html';
  return file.replace(/README\.md$/, 'index.md').replace(/\.md$/, '.html');
}

/** The URL of the page that shows a source file, or lists a folder without a README. */
export function sourceUrl(path: string): string {
  return `source/${path}.html`;
}

export function isExternal(href: string): boolean {
  return /^([a-z][a-z\d+.-]*:|\/\/)/i.test(href);
}

/** Resolves links, and remembers which files the site must therefore include. */
export class Links {
  readonly sources: Set<string> = new Set();
  readonly folders: Set<string> = new Set();
  readonly images: Set<string> = new Set();
  readonly #root: string;
  /** The reference of each entry point, by its source and by its section of `docs/api.md`. */
  readonly #references = new Map<string, string>();
  /** The reference that has each export, by `file#name` of its declaration. */
  readonly #declared = new Map<string, string>();
  /** The pages of the exports that are not on their entry point's page, by `url#name`. */
  readonly #moved = new Map<string, string>();

  constructor(root: string, entries: readonly Omit<EntryPoint, 'description'>[]) {
    this.#root = root;
    for (const { specifier, folder, file, url } of entries) {
      const index = `${folder}/docs/api.md`;
      if (!this.#references.has(index)) this.#references.set(index, url);
      this.#references.set(`${index}#${specifier.replace(/[@/]/g, '')}`, url).set(file, url);
    }
  }

  /**
   * The site's URL for a relative `href` in `file`. An `href` that starts with `/` is such a URL
   * already. A missing target keeps its path, so that the link check reports it.
   */
  resolve(file: string, href: string): string {
    const [, path = '', fragment = ''] = href.match(/^([^#]*)(.*)$/s) ?? [];
    if (path.startsWith('/'))
      return this.locate(path.replace(/\/$/, '/index.html').slice(1) + fragment);
    const target = path === '' ? file : posix.join(posix.dirname(file), decodeURIComponent(path));
    const section = this.#references.get(target + fragment);
    if (section !== undefined) return section;
    const reference = this.#declared.get(target + fragment.split('.')[0]);
    return this.locate((reference ?? this.#urlOf(target.replace(/\/$/, ''))) + fragment);
  }

  /** Sends the links to an export's declaration in `file` to the first reference that is given for it. */
  declare(file: string, name: string, url: string): void {
    if (!this.#declared.has(`${file}#${name}`)) this.#declared.set(`${file}#${name}`, url);
  }

  /** Sends the links to an export of the entry point at `url`, and to its members, to `page`. */
  move(url: string, name: string, page: string): void {
    this.#moved.set(`${url}#${name}`, page);
  }

  /** Follows a {@link move}. Any other URL is returned as it is. */
  locate(url: string): string {
    const [path, fragment = ''] = url.split('#');
    const page = this.#moved.get(`${path}#${fragment.split('.')[0]}`);
    return page === undefined ? url : `${page}#${fragment}`;
  }

  /** The URL of a line of a source file, also if that file is an entry point. */
  lineOf(file: string, line: number): string {
    this.sources.add(file);
    return `${sourceUrl(file)}#L${line}`;
  }

  #urlOf(path: string): string {
    if (path === 'apps/lab') return LAB_URL;
    const reference = this.#references.get(path);
    if (reference !== undefined) return reference;
    const isOutside = path === '..' || path.startsWith('../');
    if (isOutside || !existsSync(join(this.#root, path))) return `missing/${posix.basename(path)}`;
    if (path.endsWith('.md')) return pageUrl(path);
    if (IMAGE.test(path)) {
      this.images.add(path);
      return path;
    }
    if (!statSync(join(this.#root, path)).isDirectory()) {
      this.sources.add(path);
      return sourceUrl(path);
    }
    const readme = posix.join(path, 'README.md');
    if (existsSync(join(this.#root, readme))) return pageUrl(readme);
    this.folders.add(path);
    return sourceUrl(path);
  }
}
