/** The files that Node's own loader imports: see scripts/build/node-entries.ts. */
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { parseAst } from 'rolldown/parseAst';
import { beforeAll, describe, expect, it } from 'vitest';
import { withLazyBuiltins } from '../../build/node-entries.ts';
import { publicPackages } from '../../setup/workspace.mjs';
import { node, temporaryDirectory, write } from './project.ts';

const project = temporaryDirectory();
let programs = 0;
const run = (code: string): Promise<string> =>
  node(project, write(project, `program-${++programs}.mjs`, code));

beforeAll(() => {
  mkdirSync(join(project, 'node_modules/@ds'), { recursive: true });
  for (const { dir, manifest } of publicPackages()) {
    symlinkSync(dir, join(project, 'node_modules', manifest.name));
  }
});

interface Files {
  readonly default: string;
  readonly node?: string;
}

const packages = publicPackages().filter(({ manifest }) => manifest.exports['.'].import.node);

describe.each(packages)('@ds/$name', ({ dir, manifest }) => {
  const importsOf = (file: string): string[] => {
    const code = readFileSync(join(dir, 'dist', file), 'utf8');
    return parseAst(code).body.flatMap((statement) =>
      'source' in statement && statement.source ? statement.source.value : [],
    );
  };

  it('is one file behind a facade, which imports nothing', () => {
    const files = importsOf('index.node.js');
    expect(files).toHaveLength(1);
    expect(importsOf(files[0]!)).toEqual([]);
  });

  it('has the same exports as its ordinary build, in every entry', async () => {
    const targets = Object.entries<{ node?: { import: Files }; import?: Files }>(manifest.exports);
    const entries = targets.flatMap(([path, target]) => {
      const files = (target.node ?? target).import;
      return files ? [{ path, ...files }] : [];
    });
    // An entry that was left out would bring a second copy of the package. Tabs run only in browsers.
    const leftOut = entries.filter((entry) => !entry.node && entry.path !== './tabs');
    expect(leftOut).toEqual([]);

    const folder = `./node_modules/${manifest.name}/`;
    await run(`import assert from 'node:assert';
      for (const entry of ${JSON.stringify(entries)}) {
        const imported = await import('${manifest.name}' + entry.path.slice(1));
        const ordinary = await import('${folder}' + entry.default);
        assert.deepStrictEqual(Object.keys(imported), Object.keys(ordinary));
      }`);
  });
});

it('the inlined copies of the base packages work with the installed ones', async () => {
  await run(`import assert from 'node:assert';
    import { Cache } from '@ds/cache';
    import { systemClock } from '@ds/clock';
    import { StorageError } from '@ds/storage';
    import { nodeFileSystem } from '@ds/storage/node';
    import { openBtree } from '@ds/storage-btree';
    import { openLsm } from '@ds/storage-lsm';

    for (const open of [openLsm, openBtree]) {
      const db = await open(open.name, { fileSystem: nodeFileSystem() });
      await db.put('a', 1);
      const error = await open(open.name, { lockTimeoutMs: 0 }).catch((error) => error);
      assert(error instanceof StorageError && error.code === 'STORAGE_LOCKED', error);
      await db.close();
    }

    const cache = new Cache({ maxEntries: 1, ttlMs: 60_000 });
    cache.set('a', 1);
    systemClock.monotonic = () => 1e12;
    assert.strictEqual(cache.get('a'), undefined);`);
});

it("a name of Node's is looked up at its use, unless a local one hides it", async () => {
  const { code } = await withLazyBuiltins(`import * as os from "node:os";
    import { join as joined, sep } from "node:path";
    const own = (sep) => sep;
    console.log(joined("a", "b") === "a" + sep + "b", own("local"), typeof os.uptime());`);
  expect(code).not.toContain('import');
  expect(await run(code)).toBe('true local number\n');
});
