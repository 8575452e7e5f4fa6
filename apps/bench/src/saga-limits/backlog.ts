/**
 * A worker whose heap is limited to 64 MB opens a backlog that an earlier process has left, and drains it.
 * Another process times a page of `find` among small and large inputs. `--rows` selects a store by its name.
 */
import { join } from 'node:path';
import type { RunContext } from '../bench.ts';
import { isSelected } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { runProgram } from '../rounds.ts';
import { startPostgres } from '../saga/postgres.ts';

const STORES = { 'LSM tree': 'lsm', PostgreSQL: 'postgres' } as const;
const SMALL_HEAP = ['--max-old-space-size=64', '--expose-gc'];

export async function measureBacklog({ folder, settings, progress }: RunContext): Promise<object> {
  const rows: Record<string, object> = {};
  for (const [name, kind] of Object.entries(STORES)) {
    if (!isSelected(name)) continue;
    const run = async (phase: string, address: string, flags: string[] = []): Promise<object> => {
      progress(`${name}: ${phase}`);
      const program = [`${folder}/backlog-process.js`, phase, kind, address, settings.jobs!];
      return JSON.parse(await runProgram([process.execPath, ...flags, ...program]));
    };

    const drained = await withEmptyStore(kind, async (address) => {
      await run('fill', address);
      return run('drain', address, SMALL_HEAP);
    });
    rows[name] = { ...drained, ...(await withEmptyStore(kind, (address) => run('find', address))) };
  }
  return rows;
}

function withEmptyStore(kind: string, use: (address: string) => Promise<object>): Promise<object> {
  return inFolder(async (folder) => {
    if (kind === 'lsm') return use(join(folder, 'sagas'));
    const postgres = await startPostgres(folder);
    return use(postgres.url.replace('/bench?', '/postgres?')).finally(postgres.stop);
  });
}
