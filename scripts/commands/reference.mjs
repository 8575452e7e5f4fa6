// `npm run reference`: updates each package's docs/api.md, and the manual's links to exports.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Stop } from '../setup/stop.mjs';
import { ROOT } from '../setup/workspace.mjs';

/** @param {string[]} args */
export async function run(args) {
  if (args.length > 0) throw new Stop('usage: npm run reference');
  await import('../testing/register-typescript.mjs');
  const { Api } = await import('../reference/api.ts');
  const { outdatedPages } = await import('../reference/update.ts');
  const pages = outdatedPages(new Api().publicPackages());
  for (const [file, text] of pages) {
    mkdirSync(dirname(join(ROOT, file)), { recursive: true });
    writeFileSync(join(ROOT, file), text);
    console.log(`updated ${file}`);
  }
  if (pages.size === 0) console.log('The reference is up to date.');
  return 0;
}
