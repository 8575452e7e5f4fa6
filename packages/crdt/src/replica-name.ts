/** Lets a node's name stand for a replica id, which is an integer in every format. */
import { argument, type Validator, validator } from '@ds/internal';

export const replicaOrName: Validator<number | string> = /* @__PURE__ */ validator(
  'an integer from 0 to 4294967295, or a name',
  (value) =>
    typeof value === 'string' ? value !== '' : typeof value === 'number' && value >>> 0 === value,
  'number',
);

/**
 * Returns the replica id for a name, such as `transport.self`: its 32-bit FNV-1a hash, and never 0,
 * which rooms reserve. An integer is returned unchanged. The constructors call this themselves; the
 * mutators of state-based types need it.
 */
export function replicaIdOf(replica: number | string): number {
  argument('a replica', replica, replicaOrName);
  if (typeof replica === 'number') return replica;
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(replica)) hash = Math.imul(hash ^ byte, 0x1000193);
  return hash >>> 0 || 1;
}
