/**
 * Type-checks every runnable README example against the sources, and runs it against the build.
 * An example runs unchanged as JavaScript, because many readers paste it into such a file, unless
 * it imports types.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join, relative } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asEsm, runnableExamples } from '../../checks/example.mjs';
import { ownOptions, typeCheck } from '../../checks/type-check.mjs';
import { members, ROOT } from '../../setup/workspace.mjs';
import { node, TIMEOUT_MS, write } from './project.ts';

const folders = [ROOT, ...[...members('packages'), ...members('apps')].map(({ dir }) => dir)];

for (const folder of folders) {
  const file = join(folder, 'README.md');
  const examples = existsSync(file) ? runnableExamples(readFileSync(file, 'utf8')) : [];
  if (examples.length === 0) continue;

  describe(relative(ROOT, file), { timeout: TIMEOUT_MS }, () => {
    // Inside the package, so that its own name and its dependencies can be imported.
    const scratch = join(folder, '.ds', 'readme');
    const remove = (): void => rmSync(scratch, { recursive: true, force: true });
    beforeAll(() => {
      remove();
      if (folder === ROOT) linkPackages(scratch);
    });
    afterAll(remove);

    it('has examples that type-check', () => {
      const sources = examples.map(({ code, line }) => write(scratch, `line-${line}.ts`, code));
      expect(typeCheck(sources, ownOptions())).toBe('');
    });

    it.each(examples)('has an example at line $line that runs', async ({ code, line }) => {
      const isTypeScript = /^import\b.*\btype\b/m.test(code);
      await node(scratch, write(scratch, `line-${line}.mjs`, isTypeScript ? asEsm(code) : code));
    });
  });
}

/** The root depends on no package of the workspace, but its README may use them all. */
function linkPackages(scratch: string): void {
  mkdirSync(join(scratch, 'node_modules/@ds'), { recursive: true });
  for (const { manifest, dir } of members('packages')) {
    symlinkSync(dir, join(scratch, 'node_modules', manifest.name));
  }
}
