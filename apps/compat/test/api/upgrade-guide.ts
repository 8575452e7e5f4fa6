/** Reads the upgrade guide: UPGRADING.md for the newest release, and a page for each earlier one. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './releases.ts';

const NEWEST = join(ROOT, 'UPGRADING.md');
const EARLIER = join(ROOT, 'docs/upgrading');

export function wholeUpgradeGuide(): string {
  const pages = [NEWEST, ...readdirSync(EARLIER).map((name) => join(EARLIER, name))];
  return pages.map((page) => readFileSync(page, 'utf8')).join('\n');
}

export function upgradeGuideOf(release: string): string {
  const page = join(EARLIER, `${release}.md`);
  if (existsSync(page)) return readFileSync(page, 'utf8');

  const sections = readFileSync(NEWEST, 'utf8').split(/^## /m);
  return sections.find((text) => text.startsWith(release)) ?? '';
}
