// The tests that read a data set from outside the repository. With `DS_DATA=none` they may be
// skipped even in CI, where any other skipped test is a failure.

/** The starts of their paths. */
export const DATA_TESTS = [
  'packages/cache/test/unit/traces.',
  'packages/clock/test/known/',
  'packages/crdt/test/ot/text-type.',
  'packages/crdt/test/text/traces.',
  'packages/hashring/test/unit/hashes.',
  'packages/hashring/test/unit/known-',
  'packages/index/test/known/known-answers.',
  'packages/kv/test/avro/known-answers.',
  'packages/raft/test/known/',
  'packages/sim/test/unit/check-transactions.',
  'packages/sim/test/unit/known-',
  'packages/streams/test/unit/recorded',
  'packages/txn/test/known/recorded.',
];

/** @param {string} file */
export function readsData(file) {
  return DATA_TESTS.some((start) => file.startsWith(start));
}

/** @param {string} file the path of a test file, from the root of the repository */
export function lacksData(file) {
  return process.env.DS_DATA === 'none' && readsData(file);
}
