/**
 * esbuild turns top-level `const` into `var`, which V8 must load on each use instead of folding it.
 * This plugin restores the constants, for packages whose hot paths are full of masks and offsets.
 */
import type { Options } from 'tsup';

export const keepConstants: NonNullable<Options['plugins']>[number] = {
  name: 'keep-constants',
  renderChunk: (code, { path }) =>
    /\.c?js$/.test(path)
      ? { code: code.replace(/^var (?=[A-Z][A-Z_\d]+ = )/gm, 'const ') }
      : undefined,
};
