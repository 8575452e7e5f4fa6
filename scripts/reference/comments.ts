/** Turns doc comments into Markdown. */
import { posix } from 'node:path';
import type { Exported } from './exports.ts';

const LABELS: Readonly<Record<string, string>> = {
  advanced: '**Advanced use:**',
  default: '**Default:**',
  example: '**Example:**',
  param: '**Parameter**',
  returns: '**Returns:**',
  see: '**See:**',
  throws: '**Throws:**',
};
const TAG = new RegExp(
  `(?:^|\\s)@(${Object.keys(LABELS).join('|')})\\b(?: \\{(?!@)(.*?)\\})?`,
  'g',
);
const FENCE = /^(```.*?^```)/ms;

/** @param href the link to a file, by its path from the root; undefined drops the link */
export function markdownOf(
  { comment, file }: Exported,
  href: (file: string) => string | undefined,
): string {
  const prose = (text: string): string =>
    text
      .replace(TAG, (_, tag, type) => `\n\n${LABELS[tag]}${type ? ` \`${type}\`` : ''}`)
      .replace(/\{@link\s+([^\s|}]+)[^}]*\}/g, '`$1`')
      .replace(
        /`[^`]*`|\[([^\]]*)\]\((?!https?:)([^)#]+)([^)]*)\)/g,
        (all, label, path, anchor) => {
          if (path === undefined) return all;
          const target = href(posix.join(posix.dirname(file), path));
          return target === undefined ? label : `[${label}](${target}${anchor})`;
        },
      );
  const texts = Array.from(comment.matchAll(/\/\*\*(.*?)\*\//gs), ([, body]) =>
    body!.replace(/^[ \t]*\* ?/gm, '').trim(),
  );
  return [...new Set(texts)]
    .flatMap((text) => text.split(FENCE).map((part, at) => (at % 2 ? part : prose(part)).trim()))
    .filter(Boolean)
    .join('\n\n')
    .replace(/\n{3,}/g, '\n\n');
}

/** A full stop inside code, or in "e.g.", is not followed by a space and a capital or code. */
export function firstSentence(exported: Exported): string {
  const [sentence] = markdownOf(exported, () => undefined).split(/\n\n|(?<=\.)\s+(?=[A-Z`[])/, 1);
  return sentence!.replace(/\s+/g, ' ');
}

export function hasExample({ comment }: Exported): boolean {
  return comment.includes('@example');
}
