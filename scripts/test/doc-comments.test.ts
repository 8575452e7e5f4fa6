/** The API reference is generated from doc comments, so these are its completeness checks. */
import { describe, expect, it } from 'vitest';
import { Api, type Package } from '../reference/api.ts';
import { ExportReader } from '../reference/exports.ts';
import { fullPage } from '../reference/full-page.ts';
import { indexPage, tiersInIndex } from '../reference/index-page.ts';
import { withApiLinks } from '../reference/links.ts';
import { tiersOf } from '../reference/tiers.ts';
import { outdatedPages } from '../reference/update.ts';

const packages = new Api().publicPackages();

it.each(packages)('$name documents every export, and has an example', (api) => {
  const exports = api.entries.flatMap((entry) => entry.exports);
  const bare = exports.filter(({ comment }) => comment === '');
  expect(bare.map(({ file, name }) => `${file}: ${name}`)).toEqual([]);
  expect(exports.some(({ comment }) => comment.includes('@example'))).toBe(true);
  const page = fullPage(api);
  expect(exports.filter(({ name }) => !page.includes(`\n### ${name}\n`))).toEqual([]);
});

it('the reference that a package ships starts with the everyday API', () => {
  const page = fullPage(packages.find(({ name }) => name === '@ds/cache')!);
  expect(page).toContain('## @ds/cache\n\n- **Everyday API:** [');
});

it('every docs/api.md, and every link to an export, is up to date', () => {
  expect([...outdatedPages(packages).keys()], 'run `npm run reference`').toEqual([]);
});

describe('the reference of a small package', () => {
  const files: Record<string, string> = {
    'p/src/index.ts': `/** The package. */\nexport { Box, open, open as make } from './box.ts';`,
    'p/src/box.ts': `
/**
 * Opens a {@link Box}. See [the guide](../docs/guide.md#boxes). @throws {RangeError} if it is full
 * @example
 * \`\`\`ts
 * open({ size: 1 }); // not a @default
 * \`\`\`
 */
export async function open({ size }: { size: number } = { size: 0 }): Promise<Box> { return secret; }
/** Holds things. */
export class Box {
  #secret = 1;
  /** @private */
  inspect(): void {}
  /** Adds one. */
  put(thing: string): void;
  put(secret: unknown): void {}
}`,
  };
  const exports = new ExportReader((file) => files[file]!, new Map()).exportsOf('p/src/index.ts');
  const entries = [{ specifier: '@ds/p', file: 'p/src/index.ts', exports }];
  const api: Package = { name: '@ds/p', folder: 'p', featured: ['open'], entries };
  const text = "```ts\nimport { open } from '@ds/p';\n```";
  const tiers = tiersOf([api], [{ file: 'p/README.md', title: 'p', text }]);

  it('has the tiers of the site, which the build can read back from the index', () => {
    const expected = { open: 'everyday', Box: 'everyday', make: 'extension' };
    expect(Object.fromEntries(tiers.get('@ds/p')!)).toEqual(expected);
    expect(tiersInIndex(indexPage(api, tiers))).toEqual(tiers);
  });

  it('has an index with signatures and first sentences, and what the README uses first', () => {
    expect(indexPage(api, tiers)).toContain(
      '### Everyday API\n\n- **[`open`](../src/box.ts)** `(options?: { size: number }): Promise<Box>`<br>\n  Opens a `Box`.\n',
    );
    expect(indexPage(api, tiers)).toContain('Holds things. Methods: `put`.');
  });

  it('has a full page with members and examples, and without implementations', () => {
    const page = fullPage(api, { href: (file) => file });
    expect(page).toContain('function make(options?: { size: number }): Promise<Box>;');
    expect(page).toContain('class Box {\n  /** Adds one. */\n  put(thing: string): void;\n}');
    expect(page).toContain('[the guide](p/docs/guide.md#boxes).\n\n**Throws:** `RangeError` if');
    expect(page).toContain('**Example:**\n\n```ts\nopen({ size: 1 }); // not a @default\n```');
    expect(page).not.toMatch(/secret|inspect|The package/);
  });

  it.each([
    ['src/index.ts', 'docs/api.md'],
    ['src/index.ts#Box.put', 'src/box.ts#Box.put'],
    ['src/moved.ts#open', 'src/box.ts#open'],
    ['src/box.ts', 'src/box.ts'],
    ['src/box.ts#L3', 'src/box.ts#L3'],
  ])('is where a link to %s leads: %s', (given, expected) => {
    expect(withApiLinks('p/README.md', `[it](${given})`, [api])).toBe(`[it](${expected})`);
  });

  it('rejects a link to a name that is not exported', () => {
    expect(() => withApiLinks('p/README.md', '[it](src/box.ts#shut)', [api])).toThrow(/shut/);
  });
});

describe('the comment of an export', () => {
  const commentsOf = (index: string, other = ''): Record<string, string> => {
    const files: Record<string, string> = { 'index.ts': index, 'other.ts': other };
    const small = new ExportReader((file) => files[file]!, new Map([['@ds/other', 'other.ts']]));
    return Object.fromEntries(small.exportsOf('index.ts').map((e) => [e.name, e.comment]));
  };
  const OTHER = '/** A. */\nexport function a() {}\nexport type B = 1;\n/** C. */\nconst c = 1;';

  it.each([
    [`export * from './other.ts';`, { a: '/** A. */', B: '' }],
    [`export { a as b } from '@ds/other';`, { b: '/** A. */' }],
    [`import { a as b } from './other.ts'; export { b };`, { b: '/** A. */' }],
    [`export { WebSocket } from 'ws';`, {}],
  ])('is found through %s', (index, expected) => {
    expect(commentsOf(index, OTHER)).toEqual(expected);
  });

  it('is neither the opening comment of its file, nor a line comment', () => {
    const text = '/** The file. */\n\nexport const a = 1;\n// B.\nexport class B {}';
    expect(commentsOf(text)).toEqual({ a: '', B: '' });
  });
});
