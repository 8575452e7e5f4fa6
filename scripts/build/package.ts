import { readFileSync, rmSync } from 'node:fs';
import type { Options } from 'tsup';
import { writeDeclarations } from './declarations.ts';
import { pureInitializers } from './pure-initializers.ts';

/** Builds a package. The entries are the `@ds/source` targets of its `exports`. */
export default function config(more: Options = {}): Options[] {
  const manifest = JSON.parse(readFileSync('package.json', 'utf8')) as {
    exports: Record<string, string | { '@ds/source'?: string }>;
    ds?: { entries?: string[]; browserSafe?: boolean };
  };
  const sources = Object.values(manifest.exports).flatMap((target) =>
    typeof target === 'object' && target['@ds/source'] ? [target['@ds/source']] : [],
  );
  const both: Options = {
    entry: [...sources, ...(manifest.ds?.entries ?? [])],
    target: 'es2023',
    // One copy of each class per format, also across entries: `instanceof` has to work.
    splitting: true,
    ...more,
  };
  // tsup's `clean` would let each format delete the other's files.
  rmSync('dist', { recursive: true, force: true });
  return [
    {
      ...both,
      format: 'esm',
      plugins: [...(more.plugins ?? []), ...(manifest.ds?.browserSafe ? [pureInitializers] : [])],
      // Source maps reference the published sources instead of embedding them.
      sourcemap: true,
      esbuildOptions: (options) => {
        options.sourcesContent = false;
      },
      onSuccess: () => writeDeclarations(sources),
    },
    // `treeshake` makes Rollup convert the chunks to CommonJS. tsup's default, sucrase, lets
    // `this.#bytes = x` overwrite an export named `bytes`.
    { ...both, format: 'cjs', treeshake: true },
  ];
}
