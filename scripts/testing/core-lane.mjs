// The part of the release tier that `.ci/run` runs. `.ci/run --all` runs the whole tier.

/** The nine, and the packages that they stand on or are tested with. All others are extras. */
export const CORE_PACKAGES = [
  ...['clock', 'crdt', 'raft', 'storage-lsm', 'storage-btree', 'hashring', 'saga', 'cache'],
  ...['ratelimit', 'storage', 'transport', 'transport-ws', 'journal', 'kv', 'resilience'],
  ...['sim', 'internal'],
];

/** The lane's folders, each with a trailing slash, and its single files. */
export const CORE_LANE = [
  ...CORE_PACKAGES.map((name) => `packages/${name}/`),
  'apps/compose/test/demo.slow.test.ts',
  'scripts/test/release/lanes.test.ts',
  // In this lane, these install only one package, and open only the last release's data.
  'scripts/test/release/packages.test.ts',
  'apps/compat/test/stored/goldens.slow.test.ts',
  'apps/compat/test/servers/postgres.slow.test.ts',
  'apps/compat/test/servers/redis.slow.test.ts',
];

/**
 * @param {string} folder a workspace member or `scripts`, from the root and with a trailing slash
 * @returns {string[]} the lane's paths in it
 */
export function coreLaneIn(folder) {
  return CORE_LANE.filter((path) => path.startsWith(folder));
}
