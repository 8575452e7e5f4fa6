/**
 * Keeps the manual's links to the API readable without the site. An entry point's source only lists
 * re-exports, so a link to it leads to the package's index, and a link to one export, such as
 * `../src/index.ts#Kv.put`, leads to the file that declares it. That also repairs a link after its
 * declaration has moved.
 */
import { posix } from 'node:path';
import { anchorOf, linkTo, type Package } from './api.ts';
import { indexFile } from './index-page.ts';

const CODE_OR_LINK = /^```.*?^```|`[^`\n]*`|\]\((?!https?:)([^)#]+\.ts)(?:#([\w$]+)([^)]*))?\)/gms;

/** @throws if a link names something that its package does not export */
export function withApiLinks(page: string, text: string, packages: readonly Package[]): string {
  return text.replace(CODE_OR_LINK, (all, path?: string, name?: string, member?: string) => {
    if (path === undefined || /^L\d+$/.test(name ?? '')) return all;
    const file = posix.join(posix.dirname(page), path);
    const owner = packages.find(({ folder }) => file.startsWith(`${folder}/`));
    const entry = owner?.entries.find((each) => each.file === file);
    if (name === undefined) {
      if (!owner || !entry) return all;
      const anchor = entry === owner.entries[0] ? '' : `#${anchorOf(entry.specifier)}`;
      return `](${linkTo(page, indexFile(owner))}${anchor})`;
    }
    const named = (entries: Package['entries'] = []) =>
      entries.flatMap(({ exports }) => exports.filter((each) => each.name === name));
    if (named(packages.flatMap(({ entries }) => entries)).some((each) => each.file === file)) {
      return all;
    }
    const [target] = [...named(entry && [entry]), ...named(owner?.entries)];
    if (!target) throw new Error(`${page} links to ${path}#${name}, which is no public export`);
    return `](${linkTo(page, target.file)}#${name}${member})`;
  });
}
