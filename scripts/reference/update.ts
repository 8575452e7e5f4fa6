/** What `npm run reference` has to write. A test requires that it is nothing. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { markdownFiles } from '../../apps/site/src/repository.ts';
import { ROOT } from '../setup/workspace.mjs';
import { type Package, read } from './api.ts';
import { indexFile, indexPage } from './index-page.ts';
import { withApiLinks } from './links.ts';
import { tiersOf } from './tiers.ts';

/** The new text of each index and each page of the manual that is out of date, by file. */
export function outdatedPages(packages: readonly Package[]): Map<string, string> {
  const manual = markdownFiles(ROOT).map((file) => ({ file, title: file, text: read(file) }));
  const tiers = tiersOf(packages, manual);
  const pages = [
    ...packages.map((each) => [indexFile(each), indexPage(each, tiers)] as const),
    ...manual.map(({ file, text }) => [file, withApiLinks(file, text, packages)] as const),
  ];
  return new Map(
    pages.filter(([file, text]) => !existsSync(join(ROOT, file)) || read(file) !== text),
  );
}
