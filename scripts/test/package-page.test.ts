import { describe, expect, it } from 'vitest';
import { type PackagePage, pageFaults } from '../rules/package-page.ts';
import { packagePages } from '../rules/repository.ts';

describe('the manifest and README follow the rules', () => {
  const pages = packagePages();
  it.each(pages.map((page) => [page.manifest.name, page] as const))('%s', (_name, page) => {
    expect(pageFaults(page)).toEqual([]);
  });
});

const GOOD: PackagePage = {
  folder: 'packages/raft',
  manifest: {
    name: '@ds/raft',
    description: 'Consensus.',
    keywords: ['raft'],
    license: 'MIT',
    files: ['dist', 'docs'],
    ds: { browserSafe: false, reason: 'it keeps files' },
    scripts: { build: 'tsup', prepack: 'tsup' },
    exports: { '.': {}, './memory': {}, './package.json': './package.json' },
    typesVersions: { '*': { memory: ['./dist/memory.d.ts'] } },
  },
  hasDocs: true,
  errors: `export type Code = 'RAFT_NOT_LEADER';`,
  readme: [
    '# @ds/raft\n\nConsensus for all.\n\n## Install\n',
    'The packages are not on a public registry yet.\n\n```sh\nnpm run pack -- raft\n```\n',
    "```ts\nimport { raft } from '@ds/raft';\nconsole.log(raft);\n```\n",
    '## Guarantees\n\n## Errors\n\n### `RAFT_NOT_LEADER`\n\nAsk another.\n',
    '## How it works\n\n```\n# not a heading\n```\n\n## References\n',
    '[API reference](docs/api.md)',
  ].join('\n'),
};

describe('the package rules detect', () => {
  const withReadme = (from: string, to: string): PackagePage => {
    expect(GOOD.readme).toContain(from);
    return { ...GOOD, readme: GOOD.readme.replace(from, to) };
  };

  it('and a good page has none', () => {
    expect(pageFaults(GOOD)).toEqual([]);
  });

  it.each([
    ['no sentence', withReadme('Consensus for all.\n', '')],
    ['no example', withReadme('```ts', '```js')],
    ['no link to the reference', withReadme('docs/api.md', 'src/index.ts')],
    ['an error without a heading', withReadme('### `RAFT_NOT_LEADER`', '')],
    ['an import not installed', withReadme("'@ds/raft';", "'@ds/raft/memory';\nimport 'ws';")],
    ['an install from the registry', withReadme('npm run pack -- raft', 'npm i @ds/raft')],
    ['no word on the registry', withReadme('not on a public registry yet', 'great')],
    ['no prepack', { ...GOOD, manifest: { ...GOOD.manifest, scripts: { build: 'tsup' } } }],
    ['an entry without types', { ...GOOD, manifest: { ...GOOD.manifest, typesVersions: {} } }],
    ['unpacked docs', { ...GOOD, manifest: { ...GOOD.manifest, files: ['dist'] } }],
    ['no license', { ...GOOD, manifest: { ...GOOD.manifest, license: 'UNLICENSED' } }],
    ['no description', { ...GOOD, manifest: { ...GOOD.manifest, description: '' } }],
    ['browserSafe unsaid', { ...GOOD, manifest: { ...GOOD.manifest, ds: {} } }],
    ['no reason', { ...GOOD, manifest: { ...GOOD.manifest, ds: { browserSafe: false } } }],
  ])('%s', (_what, page) => {
    expect(pageFaults(page)).toHaveLength(1);
  });
});
