import { createRequire } from 'node:module';
import type TypeScript from 'typescript';

/**
 * `import` would parse the compiler's 9 MB twice more, to find its module format and its exports.
 * That takes more than a second in the build of every package.
 */
export const ts: typeof TypeScript = createRequire(import.meta.url)('typescript');
