import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Options } from 'tsup';
import { DEFINE_REQUIRE } from './program.ts';

/** Bundles an app's programs into `dist` from the sources of all packages, in seconds. */
export default function app(entry: Record<string, string>, external: string[] = []): Options {
  return {
    config: false,
    entry: { ...threadPrograms('.'), ...entry },
    outDir: 'dist',
    format: 'esm',
    target: 'node26',
    platform: 'node',
    outExtension: () => ({ js: '.js' }),
    noExternal: [/./],
    silent: true,
    banner: { js: DEFINE_REQUIRE },
    esbuildOptions: (options) => {
      options.conditions = ['@ds/source'];
      options.external = external;
    },
    sourcemap: true,
    // Keeps the web build, which is in a subfolder.
    clean: ['*.js', '*.js.map'],
  };
}

/**
 * The worker thread entries of all dependencies. Each is looked up beside the code that starts it.
 */
export function threadPrograms(folder: string): Record<string, string> {
  const { dependencies = {}, ds = {} } = JSON.parse(
    readFileSync(join(folder, 'package.json'), 'utf8'),
  ) as { dependencies?: Record<string, string>; ds?: { entries?: string[] } };
  const own = (ds.entries ?? [])
    .filter((file) => file.endsWith('worker.ts'))
    .map((file) => [basename(file, '.ts'), join(folder, file)]);
  const below = Object.keys(dependencies)
    .filter((name) => name.startsWith('@ds/'))
    .map((name) => threadPrograms(folderOf(name, folder)));
  return Object.assign({}, ...below, Object.fromEntries(own));
}

/** The folder of a package or of another app, from that of one which depends on it. */
function folderOf(name: string, from: string): string {
  const folder = join(from, '../../packages', basename(name));
  return existsSync(folder) ? folder : join(from, '../../apps', basename(name));
}
