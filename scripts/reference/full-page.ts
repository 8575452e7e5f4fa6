/** The reference that a build ships: every export with its declaration, doc comment and examples. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TIER_TEXTS } from '../../apps/site/src/reference.ts';
import { ROOT } from '../setup/workspace.mjs';
import { Api, anchorOf, linkTo, type Package, read } from './api.ts';
import { markdownOf } from './comments.ts';
import { declarationText, kindOf } from './declarations.ts';
import type { Exported } from './exports.ts';
import { grouped, indexFile, TIER_GUIDE, tiersInIndex } from './index-page.ts';
import type { Tiers } from './tiers.ts';

export interface FullPageOptions {
  /** What a specifier starts with, in place of `@ds/`. */
  readonly scope?: string;
  /** The link to a file, by its path from the root. By default, no file is within reach. */
  readonly href?: (file: string) => string | undefined;
}

/** Writes the package's `dist/api.md`, which links to the sources and guides that it ships with. */
export function writeFullReference(name: string): void {
  const api = new Api().packageNamed(name);
  const page = `${api.folder}/dist/api.md`;
  const href = (file: string): string | undefined =>
    file.startsWith(`${api.folder}/`) ? linkTo(page, file) : undefined;
  writeFileSync(join(ROOT, page), fullPage(api, { href }));
}

/**
 * Takes the tiers from the committed index, so that a build reads neither the manual nor the other
 * packages. A new package has no index yet.
 */
function committedTiers(api: Package): Tiers {
  return tiersInIndex(existsSync(join(ROOT, indexFile(api))) ? read(indexFile(api)) : '');
}

export function fullPage(api: Package, options: FullPageOptions = {}): string {
  const { scope = '@ds/', href = () => undefined } = options;
  const tiers = committedTiers(api);
  const contents: string[] = [TIER_GUIDE];
  const sections: string[] = [];
  /** By declaration, because an export of several entry points is printed once. */
  const anchors = new Map<string, string>();
  const uses = new Map<string, number>();
  const print = (each: Exported, specifier: string): string => {
    // `saga` and `Saga` would have one anchor, so a git host numbers the later one.
    const anchor = anchorOf(each.name);
    const earlier = uses.get(anchor) ?? 0;
    uses.set(anchor, earlier + 1);
    const source = href(each.file);
    // The doc comments of members may have fences of their own.
    const code = `\`\`\`\`ts\n${declarationText(each)}\n\`\`\`\``;
    const prose = markdownOf(each, href);
    sections.push(
      `### ${each.name}`,
      `From \`${specifier}\`${source ? ` ([source](${source}))` : ''}.`,
      // A type's members can fill several screens.
      ...(kindOf(each) === 'Functions' ? [code, prose] : [prose, code]),
    );
    return earlier === 0 ? anchor : `${anchor}-${earlier}`;
  };
  for (const entry of api.entries) {
    const lists = grouped(api, entry, tiers).map(([tier, group]) => {
      const links = group.map((each) => {
        const id = `${each.file} ${each.name}`;
        if (!anchors.has(id)) anchors.set(id, print(each, entry.specifier));
        return `[${each.name}](#${anchors.get(id)})`;
      });
      return `- **${TIER_TEXTS[tier].title}:** ${links.join(', ')}`;
    });
    contents.push(`## ${entry.specifier}`, lists.join('\n'));
  }
  const blocks = [`# API reference of ${api.name}`, ...contents, '## All exports', ...sections];
  return `${blocks.join('\n\n').replace(/(?<!npx )@ds\/(?!kit)/g, scope)}\n`;
}
