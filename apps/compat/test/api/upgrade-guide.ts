import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './releases.ts';

/** Those of `texts` that UPGRADING.md, which describes the next release, does not contain. */
export function missingFromUpgradeGuide(texts: readonly string[]): string[] {
  const guide = readFileSync(join(ROOT, 'UPGRADING.md'), 'utf8');
  return texts.filter((text) => !guide.includes(text));
}
