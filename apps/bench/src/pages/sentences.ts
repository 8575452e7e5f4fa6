/**
 * What the READMEs say about speed, for a reader who has not seen the benchmark's page.
 *
 * A sentence belongs to the row of that name, and gets its `{ours}`, `{theirs}`, `{peer}` and `{ratio}`.
 * It must stay true whichever side wins. A figure comes with its unit, but a rate is a plain number.
 */

export interface Sentences {
  readonly title: string;
  /** The package's main use. The first table that has this row is meant. */
  readonly main: readonly [row: string, sentence: string];
  /** The rows that may be the weakest. Only the one with the lowest ratio is shown. */
  readonly weak: Readonly<Record<string, string>>;
}

const PEAK_MEMORY =
  'Loading and reading 100,000 objects takes {ours} of memory at its peak, against {theirs} with {peer}';
const SHORT_RUN =
  'A program that only opens a store and reads one key takes {ours} of CPU time, against {theirs} with {peer}';
const IMPORT = 'Importing the package takes {ours} of CPU time, against {theirs} for {peer}';
const IDLE_CLIENTS =
  'With 200 idle clients, three Raft nodes together use {ours}, against {theirs} for {peer}';

export const SENTENCES: Readonly<Record<string, Sentences>> = {
  raft: {
    title: 'Raft',
    main: [
      'object: puts, 64 callers',
      'Three Raft nodes commit {ours} writes a second from 64 callers, {ratio} times as many as {peer}',
    ],
    weak: {
      'idle nodes with 200 ring clients': IDLE_CLIENTS,
      'idle nodes with 200 rings, caches and watches': IDLE_CLIENTS,
    },
  },
  saga: {
    title: 'Sagas',
    main: [
      'one process: orders, 64 in flight',
      'On PostgreSQL, one process completes {ours} sagas of four steps a second, {ratio} times as many as {peer}',
    ],
    weak: {
      'one process: a lone order, p50':
        'A saga that runs alone on PostgreSQL takes {ours}, against {theirs} with {peer}',
      'jobs, a third of them with a priority':
        'Under a concurrency limit with priorities, two workers finish {ours} jobs a second, against {theirs} with {peer}',
    },
  },
  crdt: {
    title: 'CRDTs',
    main: [
      'text, local edit',
      'A keystroke in a shared text takes {ours}, against {theirs} in {peer}',
    ],
    weak: {
      'shapes, remote edit':
        'Applying a remote edit to a shared map of 1,000 entries, and reading the whole map, takes {ours}, against {theirs} in {peer}',
      'shapes, remote edit, cold':
        'In a new process, applying a remote edit to a shared map of 1,000 entries, and reading the whole map, takes {ours}, against {theirs} in {peer}',
      'shapes, local edit':
        'Editing a shared map of 1,000 entries, and reading the whole map, takes {ours}, against {theirs} in {peer}',
    },
  },
  cache: {
    title: 'Cache',
    main: [
      'misses, mean of all traces',
      'On recorded workloads, the cache misses {ours} of the requests, against {theirs} for {peer}',
    ],
    weak: {
      'cache: import': IMPORT,
      'get: hit': 'A hit takes {ours} of CPU time, against {theirs} in {peer}',
    },
  },
  ratelimit: {
    title: 'Rate limiter',
    main: [
      'Express: added to a request, draft-8 headers',
      'The middleware adds {ours} of CPU time to a request in Express, against {theirs} for {peer}',
    ],
    weak: {
      'a decision, awaited':
        'An awaited decision in memory takes {ours} of CPU time, against {theirs} in {peer}',
      'one caller, 10,000 keys':
        'On PostgreSQL, a single caller gets {ours} decisions a second, against {theirs} with {peer}',
    },
  },
  'storage-lsm': {
    title: 'LSM tree',
    main: [
      'durable put',
      'The LSM tree makes {ours} durable writes a second for a single caller, against {theirs} for {peer}',
    ],
    weak: {
      'LSM tree: run': SHORT_RUN,
      'LSM tree: read-only run': SHORT_RUN,
      'peak memory': PEAK_MEMORY,
    },
  },
  'storage-btree': {
    title: 'B+tree',
    main: ['get', 'The B+tree reads {ours} objects a second by key, against {theirs} for {peer}'],
    weak: {
      'B+tree: run': SHORT_RUN,
      'B+tree: read-only run': SHORT_RUN,
      'peak memory': PEAK_MEMORY,
    },
  },
  hashring: {
    title: 'Hash ring',
    main: [
      'the owner among 3 nodes',
      "Finding a key's owner among three nodes takes {ours}, against {theirs} in {peer}",
    ],
    weak: {
      'a fourth node joins': 'Adding a fourth node takes {ours}, against {theirs} in {peer}',
      'the owner of a Cyrillic key among 3 nodes':
        'Finding the owner of a Cyrillic key takes {ours}, against {theirs} in {peer}',
      'one of 1,000 nodes leaves a ring':
        'Removing one of 1,000 nodes takes {ours}, against {theirs} in {peer}',
    },
  },
  clock: {
    title: 'Clocks',
    main: [
      'issue a timestamp as text',
      'A hybrid clock issues {ours} timestamps a second as text, {ratio} times as many as {peer}',
    ],
    weak: {
      'hybrid timestamp, real clock':
        'Without the text form, it issues {ours} a second, against {theirs} for {peer}',
    },
  },
};

/** The packages whose main use, and whose weakest row, the top README shows. */
export const OVERVIEW: Readonly<Record<'main' | 'weakest', readonly string[]>> = {
  main: ['raft', 'saga', 'storage-lsm'],
  weakest: ['raft', 'crdt'],
};

/** The names under which readers know the peers, where the benchmark has another. */
export const PEER_NAMES: Readonly<Record<string, string>> = {
  yjs: 'Yjs',
  loro: 'Loro',
  lmdb: 'LMDB',
  'node:sqlite': 'SQLite',
};
