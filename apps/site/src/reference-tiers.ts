/**
 * Sorts the reference by what the manual uses, so that no list of names has to be kept by hand.
 *
 * - Everyday: an example in a guide uses the export.
 * - Extension: other text of the manual names it, its doc comment has an example, or it is part of a
 *   conformance suite.
 * - Plumbing: everything else.
 *
 * An export then passes its tier on to the types in its signatures, because its users need those too.
 * An export tagged `@advanced` is at most an extension, whatever uses or names it.
 */
import { isInternalPage, type MarkdownPage } from './navigation.ts';
import {
  type Declaration,
  type Export,
  isMethod,
  type Module,
  TIERS,
  type Tier,
} from './reference.ts';
import type { EntryPoint } from './repository.ts';

/** These name exports in order to say that they have changed. */
const HISTORY = /(CHANGELOG|UPGRADING)\.md$|^docs\/upgrading\//;
/** Shorter lists of members keep their author's order. */
const MAX_UNSORTED_MEMBERS = 10;

type Entry = Pick<EntryPoint, 'specifier' | 'folder' | 'url'>;
type Counts = Map<string, number>;

/** Returns the modules with a tier on each export. Exports and methods that examples use more come first. */
export function withTiers(
  entries: readonly Entry[],
  modules: readonly Module[],
  manual: readonly MarkdownPage[],
): Module[] {
  const pages = manual.filter(({ file }) => !HISTORY.test(file));
  const guides = pages.filter(({ file }) => !isInternalPage(file));
  const imports = count(importsIn(examplesOf(guides)));
  const calls = count(matches(examplesOf(guides), /\.(\w+)[(<]/g));

  // A plain word such as `text` counts only in the pages of its own package.
  const compounds = new Set(pages.flatMap(({ text }) => namesIn(text)).filter(isCompound));

  const uses = new Map<Export, number>();
  // By declaration, so that an export has one tier in all entry points that have it.
  const tiers = new Map<string, Tier>();
  const byUrl = new Map<string, Export>();
  const seeds: [Export, Tier][] = [];
  for (const [index, { specifier, folder, url }] of entries.entries()) {
    const isOwn = ({ file }: MarkdownPage): boolean => file.startsWith(`${folder}/`);
    // A fragment calls a function without importing it.
    const called = count(matches(examplesOf(guides.filter(isOwn)), /(?<![.\w])(\w+)[(<]/g));
    const named = new Set(pages.filter(isOwn).flatMap(({ text }) => namesIn(text)));
    for (const each of modules[index]!.exports) {
      byUrl.set(`/${url}#${each.name}`, each);
      const used = (imports.get(`${specifier} ${each.name}`) ?? 0) + (called.get(each.name) ?? 0);
      uses.set(each, used);
      const isNamed = named.has(each.name) || compounds.has(each.name);
      if (specifier.endsWith('conformance')) seeds.push([each, 'extension']);
      else if (used > 0 || (isNamed && isErrorClass(each))) seeds.push([each, 'everyday']);
      else if (isNamed || each.markdown.includes('**Example')) seeds.push([each, 'extension']);
    }
  }

  const assign = (each: Export, tier: Tier): void => {
    if (tiers.has(idOf(each))) return;
    if (tier === 'everyday' && isAdvanced(each)) {
      seeds.push([each, 'extension']);
      return;
    }
    tiers.set(idOf(each), tier);
    for (const url of typeUrlsIn(each)) {
      const type = byUrl.get(url);
      if (type) assign(type, tier);
    }
  };
  for (const tier of TIERS) for (const [each, own] of seeds) if (own === tier) assign(each, tier);

  return modules.map((module) => ({
    ...module,
    exports: module.exports
      .toSorted((a, b) => uses.get(b)! - uses.get(a)!)
      .map((each) => ({
        ...each,
        tier: tiers.get(idOf(each)) ?? 'plumbing',
        members: byUse(each.members, calls),
      })),
  }));
}

/** The constructor and the properties keep their order. Then come the methods, and last `close`. */
function byUse(members: readonly Declaration[], calls: Counts): readonly Declaration[] {
  if (members.length <= MAX_UNSORTED_MEMBERS) return members;
  const groupOf = (each: Declaration): number =>
    each.name === 'close' ? 2 : Number(isMethod(each));
  const callsOf = (each: Declaration): number => (isMethod(each) && calls.get(each.name)) || 0;
  return members.toSorted((a, b) => groupOf(a) - groupOf(b) || callsOf(b) - callsOf(a));
}

/** Every caller may have to catch it, whether or not an example does. */
function isErrorClass({ kind, name }: Export): boolean {
  return kind === 'Classes' && name.endsWith('Error');
}

function isAdvanced({ markdown }: Export): boolean {
  return markdown.includes('**Advanced use');
}

function isCompound(name: string): boolean {
  return /[a-z][A-Z]/.test(name);
}

function idOf({ file, line, name }: Declaration): string {
  return `${file}:${line} ${name}`;
}

function typeUrlsIn({ types, members }: Declaration): string[] {
  return [...Object.values(types), ...members.flatMap(typeUrlsIn)];
}

function examplesOf(pages: readonly MarkdownPage[]): string {
  return pages.flatMap(({ text }) => matches(text, /^```[jt]s\b.*\n([\s\S]*?)^```/gm)).join('\n');
}

/** As `@ds/kv openKv`. */
function importsIn(code: string): string[] {
  const statements = code.matchAll(/import (?:type )?\{([^}]*)\} from '([^']*)'/g);
  return Array.from(statements).flatMap(([, names = '', specifier]) =>
    matches(names, /(?:^|,)\s*(?:type )?(\w+)/g).map((name) => `${specifier} ${name}`),
  );
}

/** The words in code, whether inline or fenced. */
function namesIn(markdown: string): string[] {
  return (markdown.match(/^```[\s\S]*?^```|`[^`\n]+`/gm) ?? []).flatMap((code) =>
    matches(code, /(\w+)/g),
  );
}

/** The first group of each match. */
function matches(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, group = '']) => group);
}

function count(items: readonly string[]): Counts {
  const counts: Counts = new Map();
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1);
  return counts;
}
