import type { BuildOptions } from 'esbuild';

/** Bundled CommonJS code loads Node's built-in modules with `require`. */
export const DEFINE_REQUIRE: string =
  "import { createRequire as requireFrom } from 'node:module';" +
  'const require = requireFrom(import.meta.url);';

/**
 * Bundles the programs of a test from source, so that no package has to be built first. Each `entry`
 * becomes `name.mjs` in `outDir`. The options are for esbuild, because tsup takes twice the CPU time.
 * @param external packages to resolve from `node_modules` at run time
 */
export default function program(
  entry: Record<string, string>,
  outDir: string,
  external: string[] = [],
): BuildOptions {
  return {
    entryPoints: entry,
    outdir: outDir,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    format: 'esm',
    target: 'es2023',
    platform: 'node',
    conditions: ['@ds/source'],
    // As in tsup, which builds the apps.
    mainFields: ['module', 'main'],
    external,
    logLevel: 'error',
    banner: { js: DEFINE_REQUIRE },
  };
}
