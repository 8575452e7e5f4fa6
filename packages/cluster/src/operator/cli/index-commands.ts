/** `stores check-indexes`. */
import { fromBase64, showKey } from '@ds/internal';
import { note } from '@ds/internal/command';
import type { Command } from 'commander';
import type { WireIndexReport } from '../admin/cluster-operations.ts';
import { showingProgress } from './long-calls.ts';
import { action, type Session } from './session.ts';
import { linesOf } from './terminal.ts';

export function addIndexCommands(stores: Command): void {
  stores
    .command('check-indexes <store>')
    .description('Compares every index with its records, and exits with 1 if a problem remains.')
    .option('--repair', 'delete orphan entries, and add missing ones')
    .action(action(checkIndexes));
}

async function checkIndexes(
  session: Session,
  store: string,
  { repair }: { readonly repair?: true },
): Promise<void> {
  note(`checking the indexes of ${store}`);
  const report = await showingProgress((how) =>
    session.client.call('check-indexes', { store, repair }, how),
  );
  const { entries, found, repaired, problems } = report;
  const lines = problems.map(describe);
  lines.push(
    `checked ${entries} index entries of ${store}: ${found} problems, ${repaired} repaired`,
  );
  if (found > 0 && !repair) lines.push('repeat the command with --repair');
  await session.print({ name: store, ...report }, linesOf(...lines));
  if (found > repaired) process.exitCode = 1;
}

function describe(problem: WireIndexReport['problems'][number]): string {
  const { index, kind, key, indexKey, isRepaired } = problem;
  const entry = `${JSON.stringify(indexKey)} of ${showKey(fromBase64(key))}`;
  const remedy = kind === 'duplicate' ? '; change or delete one of the records' : '';
  return `index '${index}': ${kind} entry ${entry}${isRepaired ? ', repaired' : remedy}`;
}
