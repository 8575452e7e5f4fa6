/** Checks that the docs' links, package lists and file references are current. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { codeBlocks } from '../checks/example.mjs';
import { members, publicPackages, ROOT } from '../setup/workspace.mjs';

const page = (name: string): string => readFileSync(join(ROOT, name), 'utf8');

it('every relative link in the docs points to a file', () => {
  const listed = execFileSync('git', ['ls-files', '*.md'], { cwd: ROOT, encoding: 'utf8' });
  const names = listed.split('\n').filter((name) => name && existsSync(join(ROOT, name)));
  expect(names).toContain('README.md');
  const broken = names.flatMap((name) => {
    const prose = page(name).replace(/^```.*?^```|`[^`\n]*`/gms, '');
    return [...prose.matchAll(/\]\((?!https?:|#)([^)#]+)/g)]
      .filter(([, target = '']) => !existsSync(join(ROOT, dirname(name), target)))
      .map(([, target]) => `${name}: ${target}`);
  });
  expect(broken).toEqual([]);
});

it('packages/README.md lists every package, and ARCHITECTURE.md gives each its layer', () => {
  const names = publicPackages().map(({ name }) => name);
  expect(names.filter((name) => !page('packages/README.md').includes(`](${name})`))).toEqual([]);
  const [, layers = ''] = page('ARCHITECTURE.md').match(/## Layers\n.*?```\n(.*?)```/s) ?? [];
  const drawn = new Set(layers.match(/[\w-]+/g));
  expect(names.filter((name) => !drawn.has(name))).toEqual([]);
});

it('apps/README.md lists every app', () => {
  const names = members('apps').map(({ dir }) => basename(dir));
  expect(names.filter((name) => !page('apps/README.md').includes(`[\`${name}\`](`))).toEqual([]);
});

it('the tutorial shows the files of apps/compose/tutorial', () => {
  const folder = 'apps/compose/tutorial';
  const isProgram = (file: string): boolean => /\.(ts|mjs)$/.test(file);
  const shown = codeBlocks(page('docs/compose.md'))
    .map(({ info, code }) => [info.split(' title=')[1] ?? '', code] as const)
    .filter(([file]) => isProgram(file));
  const files = readdirSync(join(ROOT, folder)).filter(isProgram);
  expect(new Map(shown)).toEqual(new Map(files.map((file) => [file, page(`${folder}/${file}`)])));
});

it('the journey of one put goes through files that are there', () => {
  const [, journey = ''] =
    page('packages/raft-store/docs/internals.md').match(
      /## The journey of one sharded put\n(.*?)\n## /s,
    ) ?? [];
  const files = new Set(journey.match(/[\w/-]+\.ts\b/g));

  const isThere = (file: string): boolean => {
    const [name = '', ...rest] = file.split('/');
    const inStore = join(ROOT, 'packages/raft-store/src', file);
    return existsSync(inStore) || existsSync(join(ROOT, 'packages', name, 'src', ...rest));
  };
  expect([...files].filter((file) => !isThere(file))).toEqual([]);
  expect(files.size).toBeGreaterThan(10);
});

const CHECKED_GUIDES = [
  'cache',
  'clock',
  'crdt',
  'hashring',
  'raft',
  'ratelimit',
  'saga',
  'storage-btree',
  'storage-lsm',
];
/** Pages for looking things up, and for contributors. */
const NOT_A_GUIDE = /^(api|benchmarks|design-notes|errors|format|internals|known-limits)\.md$/;
/** Such as 0.9.0, but not a part of an IP address or another program's `name@0.9.0`. */
const RELEASE = /(?<![\d.@])0\.\d+\.0(?!\.?\d)/;

it.each(CHECKED_GUIDES)('no guide of %s names a release, as docs/upgrading does', (name) => {
  const guides = readdirSync(join(ROOT, 'packages', name, 'docs'))
    .filter((file) => file.endsWith('.md') && !NOT_A_GUIDE.test(file))
    .map((file) => `docs/${file}`);
  const mentions = ['README.md', ...guides].flatMap((file) =>
    page(`packages/${name}/${file}`)
      .split('\n')
      .flatMap((line, index) => (RELEASE.test(line) ? `${file}:${index + 1}` : [])),
  );
  expect(mentions).toEqual([]);
});

// The site's build checks this too, but only in the release tier.
it('every link to a heading finds it', () => {
  const listed = execFileSync('git', ['ls-files', '*.md'], { cwd: ROOT, encoding: 'utf8' });
  const names = listed.split('\n').filter((name) => name && existsSync(join(ROOT, name)));
  const prose = (name: string): string => page(name).replace(/^```.*?^```/gms, '');
  const slug = (heading: string): string =>
    heading
      .replace(/\]\([^)]*\)|[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-')
      .toLowerCase();
  const hasHeading = (name: string, anchor: string): boolean =>
    [...prose(name).matchAll(/^#+ (.*)/gm)].some(([, heading = '']) =>
      // A repeated heading is numbered.
      [anchor, anchor.replace(/-\d+$/, '')].includes(slug(heading)),
    );
  const broken = names.flatMap((name) => {
    const links = prose(name)
      .replace(/`[^`\n]*`/g, '')
      .matchAll(/\]\((?!https?:)([^)#]+\.md)?#([^)]+)\)/g);
    return [...links]
      .filter(([, path, anchor = '']) => {
        const target = path ? join(dirname(name), path) : name;
        return existsSync(join(ROOT, target)) && !hasHeading(target, anchor);
      })
      .map(([, path = '', anchor]) => `${name}: ${path}#${anchor}`);
  });
  expect(broken).toEqual([]);
});
