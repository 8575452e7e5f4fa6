import { type ExecFileSyncOptions, execFileSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
// @boundaries-ignore the tests of all packages share one cache
import { cachedFolder } from '../../../../scripts/testing/cached-folder.ts';

/** Tests crash the server but not the machine, so the initial files need no sync. */
const FLAGS = ['-U', 'postgres', '--auth=trust', '--no-sync'];

/** The variables from which `initdb` takes the locale, the time zone and other settings. */
const SETTINGS = /^(LANG|LC_|TZ|PG)/;

/** Writes the files of an empty server. After the first time it copies them, at a tenth of the cost. */
export function createDataDirectory(
  initdb: string,
  data: string,
  options: ExecFileSyncOptions,
): void {
  const settings = Object.entries(process.env).filter(([name]) => SETTINGS.test(name));
  const inputs = [initdb, statSync(initdb).mtimeMs, FLAGS, settings, options.uid];
  const template = cachedFolder(inputs, (folder) => {
    // The server's user may have no access to the cache.
    execFileSync(initdb, ['-D', data, ...FLAGS], options);
    // Each server then starts its own statistics, whose start time `readLineage` takes as its identity.
    const statistics = join(data, 'pg_stat');
    for (const name of readdirSync(statistics)) rmSync(join(statistics, name));
    execFileSync('cp', ['-Rp', data, join(folder, 'data')]);
  });
  if (!existsSync(data)) execFileSync('cp', ['-Rp', join(template, 'data'), data]);
}
