import { readFileSync, rmSync } from 'node:fs';
import type { Options } from 'tsup';
import { writeDeclarations } from './declarations.ts';

/** What to build follows from the `@ds/source` entries of the package's own exports. */
export default function config(more: Options = {}): Options[] {
  const manifest = JSON.parse(readFileSync('package.json', 'utf8')) as {
    exports: Record<string, string | { '@ds/source'?: string }>;
    ds?: { entries?: string[] };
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
  // Here and not by `clean`, with which each of the two formats could remove the other's files.
  rmSync('dist', { recursive: true, force: true });
  return [
    {
      ...both,
      format: 'esm',
      // Maps point to the sources, which are published too, and do not repeat them.
      sourcemap: true,
      esbuildOptions: (options) => {
        options.sourcesContent = false;
      },
      onSuccess: () => writeDeclarations(sources),
    },
    // Rollup turns the chunks into CommonJS when it may also shake them. What tsup takes otherwise,
    // sucrase, has `this.#bytes = x` overwrite an export named `bytes`.
    { ...both, format: 'cjs', treeshake: true },
  ];
}
