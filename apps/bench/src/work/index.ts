/**
 * A transaction that stores an order, with and without a job, against pg-boss in a PostgreSQL
 * transaction. `--export` reads a large bank from a snapshot during transfers. The load is
 * described in workload.ts and export.ts.
 */
import type { Bench } from '../bench.ts';
import { runProgram } from '../rounds.ts';
import { findPrograms } from '../saga/postgres.ts';
import { COST, PLAIN, WITH_JOB } from './names.ts';

const perSecond = { unit: 'transactions/s', better: 'higher' } as const;

export const bench: Bench = {
  package: 'work',
  ours: 'ours',
  peers: findPrograms() === undefined ? [] : ['pg-boss'],
  measures: [
    { name: PLAIN, ...perSecond },
    { name: WITH_JOB, ...perSecond, target: 'ratio >= 1' },
    { name: COST, unit: 'x', better: 'lower', target: 'ours <= 1.5' },
  ],
  settings: { members: '1', keys: '1000000' },
  keepsData: true,
  instead: {
    async export({ folder, settings }) {
      const given = [`--members=${settings.members}`, `--keys=${settings.keys}`];
      return JSON.parse(await runProgram([process.execPath, `${folder}/export.js`, ...given]));
    },
  },
};
