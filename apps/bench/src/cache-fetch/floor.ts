/**
 * A baseline for hits: only a lookup in a `Map`, and the one clock reading without which an expired
 * value could be served. It has no bound, and records no access.
 */
import { runContender } from '../contender.ts';
import { measurements, PACE, TTL_MS, type User } from './load.ts';

const entries = new Map<string, { readonly value: User; readonly expiresAtMs: number }>();

function get(key: string): User | undefined {
  const entry = entries.get(key);
  return entry !== undefined && performance.now() < entry.expiresAtMs ? entry.value : undefined;
}

function set(key: string, value: User): User {
  entries.set(key, { value, expiresAtMs: performance.now() + TTL_MS });
  return value;
}

const all = await measurements({ get, set }, (key) =>
  Promise.resolve(get(key) ?? set(key, { id: key })),
);

await runContender(
  { name: 'floor', version: process.version, configuration: 'Map.get and performance.now()' },
  { 'fetch: hit': all['fetch: hit']!, 'get: hit': all['get: hit']! },
  PACE,
);
