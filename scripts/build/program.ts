import type { Options } from 'tsup';

/**
 * A program to run: one file with all that it imports, bundled from the sources, so that no package
 * has to be built before it. `entry` has the sources by name; `name.mjs` comes out, in `outDir`.
 * @param external packages that are left out, and found in `node_modules` when the program runs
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
    // What is CommonJS inside the bundle asks for Node's own modules by `require`.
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
