/** Bundles one of the package's Node entries for child processes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildSync } from 'esbuild';

export interface Compiled {
  /** The URL of the bundle. */
  readonly node: string;
  dispose(): void;
}

export function compile(entry = 'node.ts'): Compiled {
  const directory = mkdtempSync(join(tmpdir(), 'ds-storage-compiled-'));
  const outfile = join(directory, 'node.mjs');
  buildSync({
    entryPoints: [join(import.meta.dirname, '../../src', entry)],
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
