/**
 * Indexes on an LSM tree against in-memory libraries and SQLite's FTS5: text on WordNet, places on
 * GeoNames cities, and a graph and Parquet on flights.
 * Instead of speed, `--oracles` compares results, `--recall` counts the words found in ten languages,
 * and `--tenants` the bytes that a filtered search reads.
 */
import type { Bench, Row, RunContext } from '../bench.ts';
import { isMet } from '../comparison.ts';
import { runProgram } from '../rounds.ts';
import { ROWS } from './workload.ts';

const lower = (unit: string) => ({ unit, better: 'lower' }) as const;
const program =
  (name: string) =>
  async ({ folder }: RunContext): Promise<object> =>
    JSON.parse(await runProgram([process.execPath, `${folder}/${name}.js`]));
const TEN_TIMES = 'h. ten times the corpus';

export const bench: Bench = {
  package: 'index',
  ours: 'ours',
  peers: ['minisearch', 'fts5', 'geokdbush', 'graphology', 'hyparquet', 'floor'],
  measures: [
    { name: ROWS.indexing, ...lower('ms'), target: 'ratio >= 1', against: 'minisearch' },
    { name: ROWS.query, ...lower('µs'), target: 'ratio >= 1', against: 'minisearch' },
    { name: ROWS.rareQuery, ...lower('µs'), target: 'ratio >= 1', against: 'minisearch' },
    { name: ROWS.reopen, ...lower('ms'), target: 'ours <= 50' },
    { name: ROWS.reopenCompacted, ...lower('ms'), target: 'ours <= 50' },
    { name: ROWS.nearest, ...lower('µs'), target: 'ratio >= 0.1' },
    { name: ROWS.neighbors, ...lower('µs'), target: 'ratio >= 0.1' },
    { name: ROWS.parquet, ...lower('ms'), target: 'ratio >= 0.83' },
  ],
  once: {
    name: TEN_TIMES,
    async measure({ folder, progress }) {
      progress('indexing ten times the corpus under a heap of 128 MB');
      const command = [process.execPath, '--max-old-space-size=128', `${folder}/ten-times.js`];
      const figures: [string, string, number, Row['target']][] = JSON.parse(
        await runProgram(command),
      );
      return figures.map(([name, unit, ours, target]): Row => {
        const met = target && isMet(target, { ours, ratio: 1 });
        return {
          name: `${TEN_TIMES}: ${name}`,
          unit,
          ours,
          peer: ours,
          peerName: 'none',
          ratio: 1,
          spread: [1, 1],
          target,
          met,
        };
      });
    },
  },
  instead: { oracles: program('oracles'), recall: program('recall'), tenants: program('tenants') },
};
