/**
 * Compares a memory tier over Redis with Redis alone: 100,000 records, Zipf-distributed requests,
 * and memory for a tenth of the records. Each program starts its own `redis-server`.
 */
import type { Bench } from '../bench.ts';

export const bench: Bench = {
  package: 'cache-redis',
  ours: 'ours',
  peers: ['ioredis'],
  measures: [
    { name: 'gets, 64 callers', unit: 'gets/s', better: 'higher', target: 'ratio >= 1' },
    { name: 'gets, 1 caller', unit: 'gets/s', better: 'higher', target: 'ratio >= 1' },
  ],
};
