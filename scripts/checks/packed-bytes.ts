/** Measures the minified and compressed browser bundle of an import, for size tests. */
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';

interface Bundler {
  buildSync(options: object): { readonly outputFiles: readonly { contents: Uint8Array }[] };
}

// esbuild is resolved through tsup, which depends on it.
const tsup = createRequire(import.meta.url).resolve('tsup');
const { buildSync } = createRequire(tsup)('esbuild') as Bundler;

/**
 * @param source the file with the exports
 * @param names the imports, as in `HashRing, hashOf`
 * @returns the size in bytes
 */
export function packedBytes(source: URL, names: string): number {
  const program = `export { ${names} } from ${JSON.stringify(fileURLToPath(source))};`;
  return gzipSync(bundleOf(program), { level: 9 }).length;
}

/** Bundles a program from source into one browser module. */
export function bundleOf(
  contents: string,
  resolveDir = '/',
  options: { readonly jsx?: 'automatic'; readonly minify?: boolean } = {},
): Uint8Array {
  const { outputFiles } = buildSync({
    stdin: { contents, resolveDir },
    bundle: true,
    minify: true,
    write: false,
    format: 'esm',
    target: 'es2022',
    conditions: ['@ds/source'],
    ...options,
  });
  return outputFiles[0]!.contents;
}
