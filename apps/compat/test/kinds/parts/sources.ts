/** Finds the entrances of a kind in the packages' sources. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../api/releases.ts';

const PACKAGES = join(ROOT, 'packages');

/** The source files that match, as paths below `packages`. */
export function sourcesMatching(pattern: RegExp): Set<string> {
  const files = globSync('*/src/**/*.ts', { cwd: PACKAGES });
  return new Set(
    files
      .filter((file) => pattern.test(readFileSync(join(PACKAGES, file), 'utf8')))
      .map((file) => file.replaceAll('\\', '/')),
  );
}
