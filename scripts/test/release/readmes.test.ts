/**
 * Type-checks every runnable example in a README or under docs/ against the sources, and runs it
 * against the build.
 *
 * An example runs unchanged as JavaScript, because many readers paste it into such a file, unless
 * it imports types.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asEsm, runnableExamples } from '../../checks/example.mjs';
import { members, ROOT } from '../../setup/workspace.mjs';
import { node, TIMEOUT_MS, write } from './project.ts';

const folders = [ROOT, ...[...members('packages'), ...members('apps')].map(({ dir }) => dir)];

const manuals = folders.map(manualOf).filter(({ examples }) => examples.length > 0);

function removeScratch(): void {
  for (const { scratch } of manuals) rmSync(scratch, { recursive: true, force: true });
}

beforeAll(() => {
  removeScratch();
  for (const folder of [
    '.',
    'packages/otel',
    'packages/crdt',
    'packages/storage',
    'packages/sim',
  ]) {
    linkPackages(scratchOf(join(ROOT, folder)));
  }
});
afterAll(removeScratch);

// One program for all examples, so that the sources they import are checked only once.
it('the examples of all docs type-check', { timeout: TIMEOUT_MS }, async () => {
  const files = manuals.flatMap(({ scratch, examples }) =>
    examples.map(({ code, name }) => write(scratch, `${name}.ts`, code)),
  );
  const config = {
    extends: join(ROOT, 'tsconfig.base.json'),
    compilerOptions: { declaration: false, isolatedDeclarations: false, noUnusedLocals: false },
    files,
  };
  const project = write(scratchOf(ROOT), 'tsconfig.json', JSON.stringify(config));
  expect(await node(ROOT, 'scripts/testing/typecheck.mjs', project)).toBe('');
});

for (const { folder, scratch, examples } of manuals) {
  describe(`the docs of ${relative(ROOT, folder) || 'the root'}`, { timeout: TIMEOUT_MS }, () => {
    it.each(examples)('have an example $name that runs', async ({ code, name }) => {
      // Examples are plain JavaScript, unless their subject is types: of an import, a table or commands.
      const isTypeScript = /^import\b.*\btype\b|\btable<|\bcommands: \{/m.test(code);
      await node(scratch, write(scratch, `${name}.mjs`, isTypeScript ? asEsm(code) : code));
    });
  });
}

function manualOf(folder: string) {
  const examples = pagesOf(folder).flatMap((page) =>
    runnableExamples(readFileSync(join(folder, page), 'utf8')).map(({ code, line }) => ({
      code,
      name: `${basename(page, '.md')}-line-${line}`,
    })),
  );
  return { folder, scratch: scratchOf(folder), examples };
}

/** Inside the package, so that its own name and its dependencies can be imported. */
function scratchOf(folder: string): string {
  return join(folder, '.ds', 'readme');
}

function pagesOf(folder: string): string[] {
  const docs = existsSync(join(folder, 'docs')) ? readdirSync(join(folder, 'docs')) : [];
  return ['README.md', ...docs.map((name) => `docs/${name}`)].filter(
    (page) => page.endsWith('.md') && existsSync(join(folder, page)),
  );
}

/** The docs of the root and of a few packages may use every package, without depending on it. */
function linkPackages(scratch: string): void {
  mkdirSync(join(scratch, 'node_modules/@ds'), { recursive: true });
  for (const { manifest, dir } of members('packages')) {
    symlinkSync(dir, join(scratch, 'node_modules', manifest.name));
  }
}
