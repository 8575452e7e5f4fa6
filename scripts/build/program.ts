import type { Options } from 'tsup';

/**
 * Bundles executable programs from source, so that no package has to be built first. Each `entry`
 * becomes `name.mjs` in `outDir`.
 * @param external packages to resolve from `node_modules` at run time
 */
export default function program(
  entry: Record<string, string>,
  outDir: string,
  external: string[] = [],
): Options {
  return {
    config: false,
    entry,
    outDir,
    format: 'esm',
    target: 'es2023',
    platform: 'node',
    outExtension: () => ({ js: '.mjs' }),
    noExternal: [/./],
    silent: true,
    // Bundled CommonJS code loads Node's built-in modules with `require`.
    banner: {
      js:
        "import { createRequire as requireFrom } from 'node:module';" +
        'const require = requireFrom(import.meta.url);',
    },
    esbuildOptions: (options) => {
      options.conditions = ['@ds/source'];
      options.external = external;
    },
  };
}
