/**
 * The order of @ds/saga's README (a start, two signals, four steps and the result) against DBOS, each
 * on a private PostgreSQL. It runs in one process, and in a web process with two workers.
 */
import type { Bench, Measure, Target } from '../bench.ts';
import { type Deployment, rowsOf } from './deployments.ts';

function measuresOf(deployment: Deployment, rate: Target, latency: Target): Measure[] {
  const rows = rowsOf(deployment);
  return [
    { name: rows.rate, unit: '1/s', better: 'higher', target: rate },
    { name: rows.latency, unit: 'ms', better: 'lower', target: latency },
    { name: rows.cpu, unit: 'ms', better: 'lower' },
    { name: rows.queries, unit: 'queries', better: 'lower' },
  ];
}

export const bench: Bench = {
  package: 'saga-orders',
  ours: 'ours',
  peers: ['dbos'],
  measures: [
    ...measuresOf('one process', 'ratio >= 10', 'ratio >= 1.5'),
    ...measuresOf('web and two workers', 'ratio >= 5', 'ratio >= 1'),
  ],
};
