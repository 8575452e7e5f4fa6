/**
 * Moves a third of the keys under load, compared with `redis-cli --cluster reshard` if Redis is on
 * the PATH. Afterwards: the router's CPU per request, and the mover's memory.
 */
import { spawnSync } from 'node:child_process';
import type { Bench } from '../bench.ts';
import { measureCpu } from './cpu.ts';
import { MOVE } from './load.ts';
import { measureMemory } from './memory.ts';

export const bench: Bench = {
  package: 'shard',
  ours: 'ours',
  peers: spawnSync('redis-server', ['--version']).status === 0 ? ['redis'] : [],
  settings: { keys: '60000', 'piece-kib': '1024', pipeline: '10', megabytes: '8' },
  measures: [
    { name: MOVE, unit: 'keys/s', better: 'higher', target: 'ratio >= 1' },
    { name: `${MOVE}: requests served`, unit: '/s', better: 'higher' },
    { name: `${MOVE}: client errors`, unit: 'errors', better: 'lower', target: 'ours <= 0' },
    { name: `${MOVE}: quiet p99`, unit: 'ms', better: 'lower' },
    { name: `${MOVE}: p99`, unit: 'ms', better: 'lower' },
    { name: `${MOVE}: p99 / quiet p99`, unit: 'x', better: 'lower', target: 'ours <= 3' },
    { name: `${MOVE}: slowest request`, unit: 'ms', better: 'lower' },
  ],
  once: {
    name: 'cost',
    measure: async (context) => [...(await measureCpu(context)), ...(await measureMemory(context))],
  },
};
