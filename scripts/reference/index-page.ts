/**
 * A package's `docs/api.md`: a line for each export, which links to the file that declares it. It has
 * no line numbers and only first sentences, so most changes to the sources leave it as it is.
 */
import { TIER_TEXTS, TIERS, type Tier } from '../../apps/site/src/reference.ts';
import { anchorOf, type Entry, linkTo, type Package } from './api.ts';
import { firstSentence, hasExample } from './comments.ts';
import { KINDS, kindOf, methodNames, shortSignature } from './declarations.ts';
import type { Exported } from './exports.ts';
import type { Tiers } from './tiers.ts';

/** A function needs none, because its signature follows its name. */
const KEYWORDS: Readonly<Record<string, string>> = {
  Classes: 'class ',
  Constants: 'const ',
  Types: 'type ',
};

export const TIER_GUIDE: string =
  'Start with the everyday API, which the guides use. Extension points are for replacing a part, or ' +
  'for a less common task. Most programs never import the plumbing.';

export function indexFile({ folder }: Package): string {
  return `${folder}/docs/api.md`;
}

export function indexPage(api: Package, tiers: Tiers): string {
  const { name, entries } = api;
  const contents = entries.map(({ specifier }) => `[\`${specifier}\`](#${anchorOf(specifier)})`);
  const blocks = [
    '<!-- Generated from the doc comments by `npm run reference`. Do not edit. -->',
    `# API reference of ${name}`,
    'Each name links to its source file, which has the whole doc comment, the members and any example. ' +
      'In the installed package, `dist/api.md` has all of those on one page.',
    TIER_GUIDE,
    ...(entries.length > 1 ? [`Entry points: ${contents.join(', ')}.`] : []),
    ...entries.flatMap((entry) => entryBlocks(api, entry, tiers)),
  ];
  return `${blocks.join('\n\n')}\n`;
}

/** The tiers that {@link indexPage} has written into `page`. */
export function tiersInIndex(page: string): Tiers {
  const tiers = new Map<string, Map<string, Tier>>();
  for (const entry of page.split('\n## ').slice(1)) {
    const [specifier, ...sections] = entry.split('\n### ');
    const byName = new Map<string, Tier>();
    for (const tier of TIERS) {
      const section = sections.find((text) => text.startsWith(TIER_TEXTS[tier].title));
      for (const name of section?.match(/(?<=\[`)[\w$]+(?=`\]\()/g) ?? []) byName.set(name, tier);
    }
    tiers.set(specifier!.trim(), byName);
  }
  return tiers;
}

/**
 * By tier. Within a tier, the exports that the README uses come first, then those with an example, and
 * then the others by kind. An export that `tiers` lacks counts as plumbing.
 */
export function grouped({ featured }: Package, entry: Entry, tiers: Tiers): [Tier, Exported[]][] {
  const rank = (each: Exported): number => {
    const position = featured.indexOf(each.name);
    return position >= 0 ? position : featured.length + (hasExample(each) ? 0 : 1);
  };
  const kindRank = (each: Exported): number => KINDS.indexOf(kindOf(each));
  const sorted = entry.exports.toSorted(
    (a, b) => rank(a) - rank(b) || kindRank(a) - kindRank(b) || a.name.localeCompare(b.name, 'en'),
  );
  return TIERS.map((tier): [Tier, Exported[]] => [
    tier,
    sorted.filter(({ name }) => (tiers.get(entry.specifier)?.get(name) ?? 'plumbing') === tier),
  ]).filter(([, group]) => group.length > 0);
}

function entryBlocks(api: Package, entry: Entry, tiers: Tiers): string[] {
  const page = indexFile(api);
  const link = ({ name, file }: Exported): string => `[\`${name}\`](${linkTo(page, file)})`;
  const item = (each: Exported): string => {
    const signature = shortSignature(each);
    const methods = methodNames(each).map((method) => `\`${method}\``);
    const head = `- ${KEYWORDS[kindOf(each)] ?? ''}**${link(each)}**${signature ? ` ${codeSpan(signature)}` : ''}`;
    const summary = firstSentence(each);
    return `${head}<br>\n  ${summary}${methods.length > 0 ? ` Methods: ${methods.join(', ')}.` : ''}`;
  };
  const sections = grouped(api, entry, tiers).flatMap(([tier, group]) => {
    const heading = `### ${TIER_TEXTS[tier].title}`;
    if (tier === 'plumbing') return [heading, group.map(link).join(', ')];
    // The name of an options or result type says as much as its first sentence.
    const plain = group.filter((each) => kindOf(each) === 'Types' && isPlainData(each));
    const items = group.filter((each) => !plain.includes(each)).map(item);
    return [
      heading,
      ...(items.length > 0 ? [items.join('\n')] : []),
      ...(plain.length > 0
        ? [`Options, results and other types: ${plain.map(link).join(', ')}`]
        : []),
    ];
  });
  return [`## ${entry.specifier}`, ...sections];
}

/** An interface without methods of its own may inherit some. */
function isPlainData(type: Exported): boolean {
  const mayInherit =
    shortSignature(type) !== undefined && !/(Options|Status|Info)$/.test(type.name);
  return methodNames(type).length === 0 && !mayInherit;
}

function codeSpan(code: string): string {
  return code.includes('`') ? `\`\` ${code} \`\`` : `\`${code}\``;
}
