import { defineConfig, type Options } from 'tsup';
// @boundaries-ignore what to build is decided once, at the root
import base from '../../scripts/build/package.ts';

/**
 * esbuild turns top-level `const` into `var`, which V8 must load on each use instead of folding it.
 * The lookup path is full of masks and shifts, so this restores the constants.
 */
const keepConstants: NonNullable<Options['plugins']>[number] = {
  name: 'keep-constants',
  renderChunk: (code, { path }) =>
    /\.c?js$/.test(path)
      ? { code: code.replace(/^var (?=[A-Z][A-Z_\d]+ = )/gm, 'const ') }
      : undefined,
};

export default defineConfig(base({ plugins: [keepConstants] }));
