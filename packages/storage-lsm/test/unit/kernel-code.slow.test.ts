import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

it('the inlined WebAssembly is what its source compiles to', async () => {
  const compile = fileURLToPath(new URL('../../kernel/compile.mjs', import.meta.url));
  const { stderr } = await promisify(execFile)(process.execPath, [compile, '--check']);
  expect(stderr).not.toContain('out of date');
});
