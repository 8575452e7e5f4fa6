import { Adaptive } from './adaptive-tinylfu.ts';
import { Arc } from './arc.ts';
import { Lfu } from './lfu.ts';
import { Fifo, Lru, Random } from './lru-fifo-random.ts';
import type { Policy, PolicyContext } from './policy.ts';
import { S3Fifo } from './s3-fifo.ts';
import { Sieve } from './sieve.ts';

/** An eviction policy. `'adaptive'` is W-TinyLFU with an adaptive window. */
export type PolicyName =
  'adaptive' | 'lru' | 'fifo' | 'lfu' | 'arc' | 'sieve' | 's3-fifo' | 'random';

const POLICIES: Readonly<Record<PolicyName, new <K>(context: PolicyContext) => Policy<K>>> = {
  adaptive: Adaptive,
  lru: Lru,
  fifo: Fifo,
  lfu: Lfu,
  arc: Arc,
  sieve: Sieve,
  's3-fifo': S3Fifo,
  random: Random,
};

export const POLICY_NAMES: readonly PolicyName[] = Object.keys(POLICIES) as PolicyName[];

export function createPolicy<K>(name: PolicyName, context: PolicyContext): Policy<K> {
  return new POLICIES[name]<K>(context);
}
