/** `npm run lost-links -- COMMIT`: prints the links into that commit's pages that no longer arrive. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { lostLinks, readMoves } from './moved.ts';
import { isPage } from './repository.ts';

const ROOT = resolve(import.meta.dirname, '../../..');

const git = (...args: string[]): string =>
  execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' });

function read(file: string): string | undefined {
  return existsSync(join(ROOT, file)) ? readFileSync(join(ROOT, file), 'utf8') : undefined;
}

const [commit] = process.argv.slice(2);
if (commit === undefined) {
  console.error('usage: npm run lost-links --prefix apps/site -- COMMIT');
  process.exit(2);
}

const changed = git(
  'diff',
  '--name-only',
  '--no-renames',
  '--diff-filter=MD',
  commit,
  '--',
  '*.md',
);
// A changelog drops its old releases on purpose.
const files = changed.split('\n').filter((file) => isPage(file) && !/^\.|CHANGELOG/.test(file));
const before = new Map(files.map((file) => [file, git('show', `${commit}:${file}`)]));

const lost = lostLinks(before, read, readMoves(ROOT));
for (const line of lost) console.log(line);
console.error(lost.length > 0 ? 'Correct apps/site/moved.txt for these.' : 'All old links arrive.');
process.exitCode = lost.length > 0 ? 1 : 0;
