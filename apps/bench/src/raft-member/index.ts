/** What `execute` costs beside `apply`: the CPU time of three members per command, in one process. */
import type { Bench } from '../bench.ts';

const CPU = { unit: 'µs CPU/command', better: 'lower' } as const;

export const bench: Bench = {
  package: 'raft-member',
  ours: 'execute',
  peers: ['apply'],
  measures: [
    { name: '1 in flight', ...CPU },
    { name: '256 in flight', ...CPU },
  ],
};
