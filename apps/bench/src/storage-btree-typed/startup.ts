/** What a short-lived program pays: a new process imports a library, opens, reads one key and closes. */
import { execFileSync } from 'node:child_process';

export const STARTUP_TIME = 'start-up time';
export const STARTUP_MEMORY = 'start-up memory';

export interface StartupProgram {
  /** A directory from which the library can be imported. */
  readonly cwd: string;
  /** An expression that imports the library, and opens the store in `path`. */
  readonly open: string;
  readonly key: unknown;
}

/** The time excludes Node's own start. The memory is the whole process's, with the store open. */
export function measureStartup(
  { cwd, open, key }: StartupProgram,
  path: string,
): Record<string, number> {
  const source = `
    const path = ${JSON.stringify(path)};
    const startMs = performance.now();
    const db = await ${open};
    if ((await db.get(${JSON.stringify(key)})) === undefined) throw new Error('the key is missing');
    const bytes = process.memoryUsage.rss();
    await db.close();
    const ms = performance.now() - startMs;
    console.log(JSON.stringify({ ms, bytes }));`;
  const run = (): { ms: number; bytes: number } =>
    JSON.parse(
      execFileSync(process.execPath, ['--input-type=module', '-e', source], {
        cwd,
        encoding: 'utf8',
      }),
    );

  // The first process recovers the log of the load, and finishes its compactions.
  run();
  const { ms, bytes } = run();
  return { [STARTUP_TIME]: ms, [STARTUP_MEMORY]: bytes / 1e6 };
}
