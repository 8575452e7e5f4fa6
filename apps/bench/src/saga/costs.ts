/** What a program on PostgreSQL costs besides time. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { peer } from '../contender.ts';

/** Linux reports CPU time in hundredths of a second. */
const TICK_MS = 10;

interface Pg {
  readonly Client: { readonly prototype: { query(...args: unknown[]): unknown } };
}

/** Starts to count the queries of all `pg` clients in this process. */
export async function countQueries(): Promise<() => number> {
  // On the prototype, because the journal prepares no statements on a client with its own `query`.
  const { prototype } = (await peer<{ default: Pg }>('pg')).default.Client;
  const { query } = prototype;
  let count = 0;
  prototype.query = function (...args) {
    count += 1;
    return query.apply(this, args);
  };
  return () => count;
}

export function ownCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

/** The CPU time of all past and present processes of the server in `folder`; NaN except on Linux. */
export function serverCpuMs(folder: string): number {
  if (!existsSync('/proc/self/stat')) return Number.NaN;
  const [server] = readFileSync(join(folder, 'data/postmaster.pid'), 'utf8').split('\n');

  let ticks = 0;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    // After the name, proc(5) has the parent at 1, and the own and the ended children's times from 11.
    const fields = statOf(pid).split(') ').at(-1)!.split(' ');
    if (pid !== server && fields[1] !== server) continue;
    for (const field of fields.slice(11, 15)) ticks += Number(field);
  }
  return ticks * TICK_MS;
}

/** Empty if the process has just ended. */
function statOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as { code: string }).code)) return '';
    throw error;
  }
}
