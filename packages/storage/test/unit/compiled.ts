/** Bundles the package's Node entry for child processes, because Node 20 cannot load TypeScript. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildSync } from 'esbuild';

export interface Compiled {
  /** The URL of the module with `nodeFileSystem`. */
  readonly node: string;
  dispose(): void;
}

export function compile(): Compiled {
  const directory = mkdtempSync(join(tmpdir(), 'ds-storage-compiled-'));
  const outfile = join(directory, 'node.mjs');
  buildSync({
    entryPoints: [join(import.meta.dirname, '../../src/node.ts')],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@ds/source'],
  });
  return {
    node: pathToFileURL(outfile).href,
    dispose: () => rmSync(directory, { recursive: true, force: true }),
  };
}
