/**
 * Compares the time to detect a killed process with Serf's, if it is on the PATH (Debian: `apt
 * install serf`). `--mesh` measures the cost of a full mesh of WebSockets instead.
 */
import { execFileSync } from 'node:child_process';
import type { Bench } from '../bench.ts';
import { ALL, FIRST, serfVersion } from './load.ts';

export const bench: Bench = {
  package: 'gossip',
  ours: 'ours',
  peers: serfVersion() === undefined ? [] : ['serf'],
  measures: [FIRST, ALL].map((name) => ({ name, unit: 'ms', better: 'lower' })),
  instead: {
    mesh: async ({ folder }) =>
      [16, 48].map((size) => {
        const args = ['--expose-gc', `${folder}/mesh.js`, String(size)];
        return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
      }),
  },
};
