import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { registryManifest, registryReadme, repositoryAddress } from '../build/registry-form.mjs';
import { packagePages } from '../rules/repository.ts';

const repository = 'https://example.invalid/owner/ds';
const location = { repository, commit: 'abc', folder: 'packages/raft' };

describe('a README on a registry', () => {
  it.each([
    ['[a](docs/a.md#b)', `[a](${repository}/blob/abc/packages/raft/docs/a.md#b)`],
    ['[`Kv`](../kv)', `[\`Kv\`](${repository}/blob/abc/packages/kv)`],
    ['![a](docs/a.svg)', `![a](${repository}/raw/abc/packages/raft/docs/a.svg)`],
    ['npm run pack -- raft storage-lsm  # both', 'npm install @ds/raft @ds/storage-lsm  # both'],
  ])('rewrites %s', (given, expected) => {
    expect(registryReadme(given, location)).toBe(expected);
  });

  it.each(['[a](#b)', '[a](https://example.org/a)', '`list[0](x)`', '```ts\nlist[0](x);\n```'])(
    'keeps %s',
    (given) => expect(registryReadme(given, location)).toBe(given),
  );

  it('has no relative link, and needs no clone to install', () => {
    const kit = {
      folder: '',
      readme: readFileSync(new URL('../../README.md', import.meta.url), 'utf8'),
      manifest: { name: '@ds/kit' },
    };
    for (const { folder, readme, manifest } of [...packagePages(), kit]) {
      const text = registryReadme(readme, { ...location, folder });
      expect(text, folder).toMatch(new RegExp(`^npm install .*${manifest.name}\\b`, 'm'));
      expect(text, folder).not.toMatch(/public registry yet|npm run pack/);
      const prose = text.replace(/^```.*?^```|`[^`\n]*`/gms, '');
      expect(prose, folder).not.toMatch(/\]\((?!https?:|#)/);
    }
  });
});

it('a manifest on a registry names its repository and folder', () => {
  expect(registryManifest({ name: '@ds/raft' }, location)).toEqual({
    name: '@ds/raft',
    homepage: `${repository}/tree/abc/packages/raft#readme`,
    bugs: { url: `${repository}/issues` },
    repository: { type: 'git', url: `git+${repository}.git`, directory: 'packages/raft' },
  });
});

it.each([
  [`${repository}.git`, repository],
  [`${repository}/`, repository],
  [undefined, undefined],
  ['git@example.invalid:owner/ds.git', undefined],
  ['https://user:secret@example.invalid/owner/ds', undefined],
])('the setting %s gives the address %s', (DS_REPOSITORY_URL, address) => {
  expect(repositoryAddress({ DS_REPOSITORY_URL })).toBe(address);
});
