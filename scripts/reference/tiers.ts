/** Sorts exports into the tiers of the site's reference, by the site's own rules. */
import type { MarkdownPage } from '../../apps/site/src/navigation.ts';
import type { Export, Tier } from '../../apps/site/src/reference.ts';
import { withTiers } from '../../apps/site/src/reference-tiers.ts';
import type { Entry, Package } from './api.ts';
import { markdownOf } from './comments.ts';
import { declarationText, kindOf } from './declarations.ts';
import type { Exported } from './exports.ts';

/** The tier of each export, by its entry point's specifier and then by its name. */
export type Tiers = ReadonlyMap<string, ReadonlyMap<string, Tier>>;

const COMMENT_OR_STRING = /\/\*.*?\*\/|'[^'\n]*'/gs;
const IMPORTED = /from '([^'\n]*)'/g;

/** Takes all packages together, because an export passes its tier on to the types of others. */
export function tiersOf(packages: readonly Package[], manual: readonly MarkdownPage[]): Tiers {
  const entries = packages.flatMap(({ folder, entries }) =>
    entries.map((entry) => ({ ...entry, folder, url: entry.specifier })),
  );
  const modules = entries.map((entry) => {
    const nearest = [entry, ...entries.filter(({ folder }) => folder === entry.folder)];
    const exports = entry.exports.map((each): Export => {
      const source = each.declarations[0]!.getSourceFile().text;
      const specifiers = new Set(Array.from(source.matchAll(IMPORTED), ([, name]) => name));
      const imported = entries.filter(({ specifier }) => specifiers.has(specifier));
      return {
        name: each.name,
        kind: kindOf(each),
        file: each.file,
        markdown: markdownOf(each, () => undefined),
        types: typeUrls(each, [...nearest, ...imported]),
        // Only the site's pages show these.
        line: 0,
        signatures: [],
        members: [],
      };
    });
    return { markdown: '', exports };
  });
  return new Map(
    withTiers(entries, modules, manual).map(({ exports }, index) => [
      entries[index]!.specifier,
      new Map(exports.map(({ name, tier }) => [name, tier!])),
    ]),
  );
}

/** Without a type checker, a type's name means the export of the first of `scopes` that has it. */
function typeUrls(exported: Exported, scopes: readonly Entry[]): Record<string, string> {
  const code = declarationText(exported).replace(COMMENT_OR_STRING, '');
  const urls = [...new Set(code.match(/\b[A-Z]\w*/g))].flatMap((name) => {
    const scope = scopes.find(({ exports }) => exports.some((each) => each.name === name));
    return scope ? [[name, `/${scope.specifier}#${name}`]] : [];
  });
  return Object.fromEntries(urls);
}
