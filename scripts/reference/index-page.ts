/**
 * A package's `docs/api.md`: a line for each export, which links to the file that declares it. It has
 * no line numbers and only first sentences, so most changes to the sources leave it as it is.
 */
import { anchorOf, type Entry, linkTo, type Package } from './api.ts';
import { firstSentence, hasExample } from './comments.ts';
import { KINDS, type Kind, kindOf, methodNames, shortSignature } from './declarations.ts';
import type { Exported } from './exports.ts';

export function indexFile({ folder }: Package): string {
  return `${folder}/docs/api.md`;
}

export function indexPage(api: Package): string {
  const { name, entries } = api;
  const contents = entries.map(({ specifier }) => `[\`${specifier}\`](#${anchorOf(specifier)})`);
  const blocks = [
    '<!-- Generated from the doc comments by `npm run reference`. Do not edit. -->',
    `# API reference of ${name}`,
    'Each name links to its source file, which has the whole doc comment, the members and any example. ' +
      'In the installed package, `dist/api.md` has all of those on one page.',
    ...(entries.length > 1 ? [`Entry points: ${contents.join(', ')}.`] : []),
    ...entries.flatMap((entry) => entryBlocks(api, entry)),
  ];
  return `${blocks.join('\n\n')}\n`;
}

/** By kind. Within a kind, the exports that the README uses come first, and then those with an example. */
export function grouped({ featured }: Package, { exports }: Entry): [Kind, Exported[]][] {
  const rank = (each: Exported): number => {
    const position = featured.indexOf(each.name);
    return position >= 0 ? position : featured.length + (hasExample(each) ? 0 : 1);
  };
  const sorted = exports.toSorted(
    (a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name, 'en'),
  );
  return KINDS.map((kind): [Kind, Exported[]] => [
    kind,
    sorted.filter((each) => kindOf(each) === kind),
  ]).filter(([, group]) => group.length > 0);
}

function entryBlocks(api: Package, entry: Entry): string[] {
  const page = indexFile(api);
  const link = ({ name, file }: Exported): string => `[\`${name}\`](${linkTo(page, file)})`;
  const item = (each: Exported): string => {
    const signature = shortSignature(each);
    const methods = methodNames(each).map((method) => `\`${method}\``);
    const head = `- **${link(each)}**${signature ? ` ${codeSpan(signature)}` : ''}`;
    const summary = firstSentence(each);
    return `${head}<br>\n  ${summary}${methods.length > 0 ? ` Methods: ${methods.join(', ')}.` : ''}`;
  };
  const sections = grouped(api, entry).flatMap(([kind, group]) => {
    if (kind === 'Deprecated') return ['### Deprecated', group.map(link).join(', ')];
    // The name of an options or result type says as much as its first sentence.
    const plain = group.filter((each) => kind === 'Types' && isPlainData(each));
    const items = group.filter((each) => !plain.includes(each)).map(item);
    return [
      ...(items.length > 0
        ? [`### ${kind === 'Types' ? 'Interfaces' : kind}`, items.join('\n')]
        : []),
      ...(plain.length > 0
        ? ['### Options, results and other types', plain.map(link).join(', ')]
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
