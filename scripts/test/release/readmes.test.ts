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
import { ownOptions, typeCheck } from '../../checks/type-check.mjs';
import { members, ROOT } from '../../setup/workspace.mjs';
import { node, TIMEOUT_MS, write } from './project.ts';

const folders = [ROOT, ...[...members('packages'), ...members('apps')].map(({ dir }) => dir)];

for (const folder of folders) {
  const examples = pagesOf(folder).flatMap((page) =>
    runnableExamples(readFileSync(join(folder, page), 'utf8')).map(({ code, line }) => ({
      code,
      name: `${basename(page, '.md')}-line-${line}`,
    })),
  );
  if (examples.length === 0) continue;

  describe(`the docs of ${relative(ROOT, folder) || 'the root'}`, { timeout: TIMEOUT_MS }, () => {
    // Inside the package, so that its own name and its dependencies can be imported.
    const scratch = join(folder, '.ds', 'readme');
    const remove = (): void => rmSync(scratch, { recursive: true, force: true });
    beforeAll(() => {
      remove();
      if (folder === ROOT) linkPackages(scratch);
    });
    afterAll(remove);

    it('have examples that type-check', () => {
      const sources = examples.map(({ code, name }) => write(scratch, `${name}.ts`, code));
      expect(typeCheck(sources, ownOptions())).toBe('');
    });

    it.each(examples)('have an example $name that runs', async ({ code, name }) => {
      const isTypeScript = /^import\b.*\btype\b/m.test(code);
      await node(scratch, write(scratch, `${name}.mjs`, isTypeScript ? asEsm(code) : code));
    });
  });
}

function pagesOf(folder: string): string[] {
  const docs = existsSync(join(folder, 'docs')) ? readdirSync(join(folder, 'docs')) : [];
  return ['README.md', ...docs.map((name) => `docs/${name}`)].filter(
    (page) => page.endsWith('.md') && existsSync(join(folder, page)),
  );
}

/** The root depends on no package of the workspace, but its README may use them all. */
function linkPackages(scratch: string): void {
  mkdirSync(join(scratch, 'node_modules/@ds'), { recursive: true });
  for (const { manifest, dir } of members('packages')) {
    symlinkSync(dir, join(scratch, 'node_modules', manifest.name));
  }
}
