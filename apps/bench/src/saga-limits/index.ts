/**
 * Jobs of one empty step under a limit of 2 for each of three tenants, against DBOS's partitioned queue.
 * A web process enqueues them, and two workers run them, on a private PostgreSQL.
 * `--costs` counts our queries behind a backlog and with five workers instead. `--paid` times paid
 * jobs behind a backlog (paid.ts), `--listing` times `find` and `watch` (listing.ts), `--throttled`
 * measures a throttle (throttled.ts), and `--backlog` drains `--jobs` sagas in a small heap (backlog.ts).
 * `--flood` counts how long a small tenant waits behind a large one, here and in DBOS (flood.ts).
 */
import type { Bench } from '../bench.ts';
import { runProgram } from '../rounds.ts';
import { measureBacklog } from './backlog.ts';
import { ROWS } from './deployment.ts';

export const bench: Bench = {
  package: 'saga-limits',
  ours: 'ours',
  peers: ['dbos'],
  measures: [
    { name: ROWS.rate, unit: '1/s', better: 'higher', target: 'ratio >= 1.5' },
    { name: ROWS.queries, unit: 'queries', better: 'lower', target: 'ours <= 6' },
    { name: ROWS.priorities, unit: '1/s', better: 'higher', target: 'ratio >= 1' },
  ],
  settings: { jobs: '200000' },
  instead: {
    backlog: measureBacklog,
    costs: async ({ folder }) =>
      JSON.parse(await runProgram([process.execPath, `${folder}/ours.js`, '--costs'])),
    async flood({ folder }) {
      const rows: Record<string, number> = {};
      for (const [title, program] of Object.entries({ ours: 'ours', DBOS: 'dbos' })) {
        const output = await runProgram([process.execPath, `${folder}/${program}.js`, '--flood']);
        for (const [name, figure] of Object.entries<number>(JSON.parse(output)))
          rows[`${title}: ${name}`] = figure;
      }
      return rows;
    },
    paid: async ({ folder }) =>
      JSON.parse(await runProgram([process.execPath, `${folder}/paid.js`])),
    throttled: async ({ folder }) =>
      JSON.parse(await runProgram([process.execPath, `${folder}/throttled.js`])),
    listing: async ({ folder }) =>
      JSON.parse(await runProgram([process.execPath, `${folder}/listing.js`])),
  },
};
