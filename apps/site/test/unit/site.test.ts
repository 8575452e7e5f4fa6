import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hrefTo } from '../../src/html.ts';
import { layout } from '../../src/layout.ts';
import { brokenLinks } from '../../src/link-check.ts';
import { Links } from '../../src/links.ts';
import { lostLinks, writeRedirects } from '../../src/moved.ts';
import { packageOrder, sectionsOf } from '../../src/navigation.ts';
import { type Export, linkManualPages, referencePages, type Tier } from '../../src/reference.ts';
import { MAX_PAGE_LINES, partsOf } from '../../src/reference-parts.ts';
import { withTiers } from '../../src/reference-tiers.ts';
import { serve } from '../../src/serve.ts';

function folderWith(files: Record<string, string>): string {
  const root = mkdtempSync(join(tmpdir(), 'ds-site-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  }
  return root;
}

describe('a link that works in the repository', () => {
  it.each([
    ['#limits', 'kv/docs/etcd.html#limits'],
    ['..', 'kv/index.html'],
    ['../README.md#install', 'kv/index.html#install'],
    ['../src/index.ts#Kv.put', 'api/kv/index.html#Kv.put'],
    ['../src/kv.ts#Kv.put', 'api/kv/index.html#Kv.put'],
    ['api.md', 'api/kv/index.html'],
    ['api.md#dskvetcd', 'api/kv/etcd.html'],
    ['../src/kv.ts', 'source/kv/src/kv.ts.html'],
    ['../src/', 'source/kv/src.html'],
    ['../../apps/lab#scenario=raft', 'lab/index.html#scenario=raft'],
    ['/lab/#scenario=raft', 'lab/index.html#scenario=raft'],
    ['gone.md', 'missing/gone.md'],
    ['../../..', 'missing/..'],
  ])('leads from %s to %s', (href, url) => {
    const files = ['README.md', 'docs/etcd.md', 'src/index.ts', 'src/kv.ts'];
    const root = folderWith(Object.fromEntries(files.map((file) => [`kv/${file}`, ''])));
    const links = new Links(root, [
      { specifier: '@ds/kv', folder: 'kv', file: 'kv/src/index.ts', url: 'api/kv/index.html' },
      { specifier: '@ds/kv/etcd', folder: 'kv', file: 'kv/src/etcd.ts', url: 'api/kv/etcd.html' },
    ]);
    links.declare('kv/src/kv.ts', 'Kv', 'api/kv/index.html');
    expect(links.resolve('kv/docs/etcd.md', href)).toBe(url);
  });

  it('stays relative', () => {
    expect(hrefTo('a/b/c.html', 'a/d e.html#f')).toBe('../d%20e.html#f');
    expect(hrefTo('a/b.html', 'a/b.html#c')).toBe('#c');
  });
});

it('the link check reports missing files and anchors, and nothing else', () => {
  const good = ['b/c.html#x', '#top', 'https://example.com/x', 'lab/index.html#scenario=raft'];
  const links = [...good, 'b/c.html#y', 'd.html'].map((href) => `<a href="${href}">`);
  const site = folderWith({
    'a.html': `<h1 id="top">${links.join('')}<img src="e.png"> &lt;a href="text.html"&gt;`,
    'b/c.html': '<h2 id="x"><a href="../a.html">',
    'lab/index.html': '',
  });
  expect(brokenLinks(site)).toEqual([
    'a.html: b/c.html#y (no such heading or export)',
    'a.html: d.html (no such file)',
    'a.html: e.png (no such file)',
  ]);
});

describe('a moved section', () => {
  it('keeps its anchor, also on a removed page, and its new place is checked', () => {
    const site = folderWith({ 'a.html': '<body><a href="gone.html#x"></a></body>', 'b.html': '' });
    writeRedirects(site, [
      { from: 'a.md#old', to: 'b.html#typo' },
      { from: 'gone.md', to: 'b.html' },
      { from: 'gone.md#x', to: 'a.html#old' },
    ]);
    expect(brokenLinks(site)).toEqual(['a.html: b.html#typo (no such heading or export)']);
  });

  it('is reported unless it has a working redirect', () => {
    const before = new Map([
      ['a.md', '# A\n## Kept\n## Moved\n## Lost\n## Typo\n## Kept\n```sh\n# comment\n```'],
      ['merged.md', '# Merged\n## Kept\n## Dropped'],
      ['gone.md', '# Gone'],
    ]);
    const read = (file: string) => (file === 'a.md' ? '# New title\n## Kept' : undefined);
    const moves = [
      { from: 'a.md#moved', to: 'a.md#kept' },
      { from: 'a.md#typo', to: 'a.md#kpet' },
      { from: 'a.md#kept', to: 'a.md' },
      { from: 'merged.md', to: 'a.md' },
    ];
    expect(lostLinks(before, read, moves)).toEqual([
      ...['a.md#lost', 'a.md#kept-1', 'merged.md#dropped', 'gone.md'],
      'a.md#typo -> a.md#kpet (no such target)',
      'a.md#kept (has not moved)',
    ]);
  });
});

it('every page is in one sidebar, with formats and internals under Contributors', () => {
  const files = ['docs/new.md', 'README.md', 'CONTRIBUTING.md', 'packages/kv/docs/format.md'];
  const text = '[z](docs/z.md) [a](docs/a.md)';
  files.push(...['docs/a.md', 'docs/z.md', 'README.md'].map((file) => `packages/kv/${file}`));
  const sections = sectionsOf(
    files.map((file) => ({ file, title: file, text })),
    [],
  );
  const titles = sections.map(({ title, groups }) => [
    title,
    groups.flatMap(({ items }) => items.map((item) => item.title.replace('packages/', ''))),
  ]);
  expect(Object.fromEntries(titles)).toMatchObject({
    Learn: ['docs/new.md'],
    Packages: ['README.md', 'kv/README.md', 'kv/docs/z.md', 'kv/docs/a.md'],
    Contributors: ['CONTRIBUTING.md', 'kv/docs/format.md'],
  });
});

it('the reference lists the nine first, in the order of packages/README.md', () => {
  const text = '# Packages\n## The nine\n[a](saga) [b](cache)\n## Drivers\n[c](sim) [d](broker)';
  const pages = [{ file: 'packages/README.md', title: 'Packages', text }];
  const entries = ['broker', 'cache', 'saga', 'sim'].map(
    (name) => ({ folder: `packages/${name}`, specifier: `@ds/${name}`, url: name }) as never,
  );
  expect(packageOrder(pages, entries).nine).toEqual(['packages/saga', 'packages/cache']);
  const { groups } = sectionsOf(pages, entries).find(({ title }) => title === 'Reference')!;
  expect(groups.slice(1).map(({ items }) => items[0]!.url)).toEqual([
    'saga',
    'cache',
    'broker',
    'sim',
  ]);
});

it('a doc comment links to the page of its package that it names', () => {
  const linked = (text: string) => linkManualPages(text, 'packages/kv/src/avro/codec.ts');
  expect(linked('See docs/errors.md.')).toBe('See [docs/errors.md](../../docs/errors.md).');
  expect(linked('Bytes (docs/avro.md)')).toBe('Bytes ([docs/avro.md](../../docs/avro.md))');
  const unchanged = '[a](../../docs/avro.md), [b](docs/avro.md) and `cat docs/avro.md`';
  expect(linked(unchanged)).toBe(unchanged);
});

describe('the reference of an entry point', () => {
  const declare = (name: string, kind: Export['kind'], named: string[] = []): Export => ({
    name,
    kind,
    file: 'saga/src/index.ts',
    line: 1,
    signatures: [name],
    markdown: 'A line.\n'.repeat(MAX_PAGE_LINES / 4),
    types: Object.fromEntries(named.map((each) => [each, `#${each}`])),
    members: [],
  });
  const exports = [
    declare('open', 'Functions', ['Options', 'Saga']),
    declare('saga', 'Functions', ['Saga']),
    declare('Options', 'Interfaces'),
    declare('Saga', 'Interfaces'),
  ];

  it('is one page if it is short', () => {
    expect(partsOf('api/saga.html', { markdown: '', exports: exports.slice(0, 2) })).toEqual([]);
  });

  it('is otherwise split, with each type beside its only user, in files that differ beyond case', () => {
    const parts = partsOf('api/saga.html', { markdown: '', exports });
    expect(parts.map(({ url, exports }) => [url, ...exports.map(({ name }) => name)])).toEqual([
      ['api/saga/open.html', 'open', 'Options'],
      ['api/saga/saga.html', 'saga'],
      ['api/saga/Saga_.html', 'Saga'],
    ]);
  });

  it('puts the everyday types of a page first, in the order of its signatures', () => {
    const short = (name: string, tier: Tier) => ({ ...declare(name, 'Types'), markdown: '', tier });
    const types = [
      short('Advanced', 'extension'),
      short('Later', 'everyday'),
      short('First', 'everyday'),
    ];
    const call = {
      ...declare('call', 'Functions', ['Advanced', 'First', 'Later']),
      signatures: ['call(options: First): Advanced', 'call(options: Later)'],
    };
    const [page] = partsOf('api/a.html', { markdown: '', exports: [call, ...types, ...exports] });
    expect(page!.exports.map(({ name }) => name)).toEqual(['call', 'First', 'Later', 'Advanced']);
  });

  it('lists options by their usage, whatever their order in the source', () => {
    const members = [
      { ...declare('maxBytes', 'Types'), usage: 'tuning' },
      declare('door', 'Types'),
      { ...declare('directory', 'Types'), usage: 'everyday' },
    ] as const;
    const module = { markdown: '', exports: [{ ...declare('Options', 'Interfaces'), members }] };
    const entry = { url: 'api/saga.html', specifier: '@ds/saga', folder: 'saga', file: '' };
    const links = { lineOf: () => 'source.html' };
    const [page] = referencePages(entry as never, module, [], () => '', links as never);
    expect(page!.html.match(/(?<=<p><b>)[\w ]+(?=\.)|(?<=id="Options\.)\w+/g)).toEqual([
      ...['Everyday options', 'directory'],
      ...['Options for tuning and tests', 'maxBytes'],
      ...['Other options', 'door'],
    ]);
  });

  it('begins a call with its example and required options, and folds its overloads', () => {
    const first = 'SUMMARY\n\nDETAILS\n\n**Example** \n\n```ts\nEXAMPLE\n\nEND\n```';
    const required = [{ ...declare('directory', 'Types'), markdown: 'REQUIRED' }];
    const open = {
      ...declare('open', 'Functions'),
      signatures: ['open(ONE)', 'open(TWO)'],
      markdown: `${first}\n\nBYTES`,
      call: { required, overloads: [first, 'BYTES'] },
    };
    const entry = { url: 'api/saga.html', specifier: '@ds/saga', folder: 'saga', file: '' };
    const links = { lineOf: () => 'source.html' };
    const module = { markdown: '', exports: [open] };
    const [page] = referencePages(entry as never, module, [], (text) => text, links as never);
    expect(
      page!.html
        .split('<section')[1]!
        .match(/[A-Z]{3,}|<details/g)!
        .join(' '),
    ).toBe('SUMMARY EXAMPLE END REQUIRED DETAILS <details ONE BYTES TWO');
  });

  it('keeps the links to an export that has its own page', () => {
    const links = new Links(folderWith({}), []);
    links.move('api/kv.html', 'Kv', 'api/kv/Kv.html');
    expect(links.locate('api/kv.html#Kv.put')).toBe('api/kv/Kv.html#Kv.put');
    expect(links.locate('api/kv.html#KvError')).toBe('api/kv.html#KvError');
  });
});

describe('the tiers of the reference', () => {
  const declare = (name: string, rest: Partial<Export> = {}): Export => ({
    name,
    kind: 'Functions',
    file: 'packages/kv/src/index.ts',
    line: 1,
    signatures: [`${name}()`],
    markdown: '',
    types: {},
    members: [],
    ...rest,
  });
  const methods = ['close', 'resolveTransaction', ...'abcdefgh', 'get'];
  const exports = [
    declare('Kv', { kind: 'Interfaces', members: methods.map((name) => declare(name)) }),
    declare('createKv'),
    declare('encodeKey'),
    declare('openKv', { types: { Kv: '/api/kv.html#Kv', BareKv: '/api/kv.html#BareKv' } }),
    declare('BareKv', { kind: 'Interfaces', markdown: '**Advanced use:** For mocks.' }),
    declare('packKey', { markdown: '**Advanced use**' }),
  ];
  const example = "import { openKv } from '@ds/kv';\nkv.get('a');\nkv.close();";
  const manual = Object.entries({
    'docs/tutorial/first.md': `\`\`\`ts\n${example}\n\`\`\``,
    'packages/kv/docs/adapters.md': 'Wrap your own store with `createKv`.',
    'packages/kv/CHANGELOG.md': 'Added `encodeKey`.',
  }).map(([file, text]) => ({ file, title: file, text }));
  const entry = { specifier: '@ds/kv', folder: 'packages/kv', url: 'api/kv.html' };
  const tiered = withTiers([entry], [{ markdown: '', exports }], manual)[0]!.exports;

  it('follow the use in the manual, pass on to types, and lose no export', () => {
    expect(tiered.map(({ name, tier }) => `${name} ${tier}`)).toEqual([
      'openKv everyday',
      'Kv everyday',
      'createKv extension',
      'encodeKey plumbing',
      'BareKv extension',
      'packKey plumbing',
    ]);
  });

  it('put the methods that examples call first, and close last', () => {
    const { members } = tiered.find(({ name }) => name === 'Kv')!;
    expect(members.map(({ name }) => name)).toEqual(['get', ...methods.slice(1, -1), 'close']);
  });
});

it('a title stays text', () => {
  const sections = sectionsOf([{ file: 'docs/a.md', title: 'Kv<T>', text: '' }], []);
  const html = layout({ url: 'docs/a.html', title: 'Kv<T>', content: '' }, sections);
  expect(html).toContain('Kv&lt;T&gt;');
  expect(html).not.toContain('<T>');
});

it('the server gives the files of the site, and no others', async () => {
  const root = folderWith({ 'outside.txt': '', 'site/lab/index.html': 'lab' });
  const { url, server } = await serve(join(root, 'site'), 0);
  onTestFinished(() => void server.close().closeAllConnections());
  expect(await (await fetch(`${url}lab?x`)).text()).toBe('lab');
  for (const path of ['..%2Foutside.txt', '%', '%00', 'none.html']) {
    expect((await fetch(url + path)).status, path).toBe(404);
  }
});
