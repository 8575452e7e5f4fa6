/** Finds the names that a release's manual shows, which are those that the next one must keep. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { publicPackages } from './releases.ts';

/** The READMEs and guides, without the generated reference and the pages for contributors. */
const MANUAL = [
  ':(glob)README.md',
  ':(glob)docs/*.md',
  ':(glob)packages/*/README.md',
  ':(glob)packages/*/docs/*.md',
  ':(glob)apps/kv-store/**/*.md',
  ...['api', 'format*', '*internals', 'protocol', 'evidence'].map((name) => `:!*/${name}.md`),
];

/** A code block, a code span, or the name in a link such as `open.ts#openLsm`. */
const CODE = /^```.*?^```|`[^`\n]+`|\.ts#\w+/gms;
/** A word that is not a member, as `get` is in `db.get`. */
const NAME = /(?<![.\w])[A-Za-z]\w*/g;

/** By package: the names in the code of its own pages, and those that any page imports from it. */
export function shownNames(checkout: string): Record<string, string[]> {
  const listed = execFileSync('git', ['ls-files', ...MANUAL], { cwd: checkout, encoding: 'utf8' });
  const pages = listed
    .trim()
    .split('\n')
    .map((path) => ({
      file: join(checkout, path),
      text: readFileSync(join(checkout, path), 'utf8'),
    }));
  const namesOf = (name: string, directory: string): string[] => {
    const imports = new RegExp(`\\{[^{}]*\\}(?= from '${name}['/])`, 'g');
    const code = pages.flatMap(
      ({ file, text }) => text.match(file.startsWith(`${directory}/`) ? CODE : imports) ?? [],
    );
    return [...new Set(code.join(' ').match(NAME))].sort();
  };
  return Object.fromEntries(
    publicPackages(checkout).map(({ name, directory }) => [name, namesOf(name, directory)]),
  );
}
