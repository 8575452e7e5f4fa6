/**
 * A baseline for hits: only a lookup, and the one clock reading without which an expired value could
 * be served. It has no bound, and records no access.
 *
 * The lookup is in a sparse hash table of its own, because a `Map` is slower for a newly built key.
 */
import { runContender } from '../contender.ts';
import { measurements, PACE, TTL_MS, type User } from './load.ts';

interface Entry {
  readonly key: string;
  readonly value: User;
  readonly expiresAtMs: number;
}

/** Over three times the number of keys that the hits ask for. */
const SLOT_BITS = 14;
const entries = Array.from<Entry | undefined>({ length: 1 << SLOT_BITS });

/** The slot that has the key, or else the free one for it. */
function slotOf(key: string): number {
  let hash = 0;
  for (let i = 0; i < key.length; i += 1) hash = Math.imul(hash ^ key.charCodeAt(i), 0x9e3779b1);
  for (let slot = hash >>> (32 - SLOT_BITS); ; slot = (slot + 1) % entries.length) {
    const entry = entries[slot];
    if (entry === undefined || entry.key === key) return slot;
  }
}

function get(key: string): User | undefined {
  const entry = entries[slotOf(key)];
  return entry !== undefined && performance.now() < entry.expiresAtMs ? entry.value : undefined;
}

function set(key: string, value: User): User {
  entries[slotOf(key)] = { key, value, expiresAtMs: performance.now() + TTL_MS };
  return value;
}

const all = await measurements({ get, set }, (key) =>
  Promise.resolve(get(key) ?? set(key, { id: key })),
);

await runContender(
  {
    name: 'floor',
    version: process.version,
    configuration: 'a bare hash table, and performance.now()',
  },
  { 'fetch: hit': all['fetch: hit']!, 'get: hit': all['get: hit']! },
  PACE,
);
