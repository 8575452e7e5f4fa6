// Tests come in two tiers, selected by DS_TIER: `quick` for `npm test`, `release` for
// `npm run test:release`. Without DS_TIER, as in `npx vitest packages/raft`, every test runs.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';

const RELEASE_ONLY = [
  '**/*.slow.test.ts',
  '**/planted*.test.ts',
  '**/test/{browser,release}/**/*.test.ts',
  // Tests that start outside servers or whole applications.
  '**/test/{redis,postgres}/**/*.test.ts',
  '**/gateway/test/gateway/*.test.ts',
  '**/kv-store/test/{cli,demo,http}/*.test.ts',
  // These open many clusters on real disks and sockets.
  '**/cluster/test/unit/{operations,validation}.test.ts',
  // The longest simulations. The release tier's seeds include the quick tier's.
  '**/cache/test/cluster/simulation.test.ts',
  '**/kv-store/test/simulation/store.test.ts',
  '**/raft/test/simulation/raft.test.ts',
  '**/ratelimit/test/simulation/leases.test.ts',
  '**/saga/test/simulation/crashes.test.ts',
];
/** Unless listed above, these run in both tiers, with more seeds in the release tier. */
const SIMULATIONS = ['**/test/simulation/**/*.test.ts', '**/simulation.test.ts'];
/** These leave no global state behind, so they share a process. That saves a second per file. */
const SHARED_PROCESS = '**/test/{unit,property,conformance,known,classic,text,document}/**';

/** The share of each simulation's seeds that fits the tier's time budget. */
const SEED_FACTORS: Record<string, string> = { quick: '0.1', release: '0.3' };

const { DS_TIER: tier, DS_SEEDS, DS_FIRST_SEED } = process.env;
const include = (tier === 'release' ? [...RELEASE_ONLY, ...SIMULATIONS] : ['**/*.test.ts']).map(
  (pattern) => `{packages,apps,scripts}/${pattern}`,
);
const exclude = ['**/{node_modules,dist,.ds}/**', ...(tier === 'quick' ? RELEASE_ONLY : [])];

// Packages are tested from their sources, so no build has to come first.
const conditions = ['@ds/source', 'node'];

// vitest deletes its cache when the lockfile changes, which races between concurrent turbo tasks.
// One directory per lockfile is never deleted.
const lockfile = readFileSync(new URL('pnpm-lock.yaml', import.meta.url));
const fsModuleCachePath = `node_modules/.vitest-${createHash('sha256').update(lockfile).digest('hex').slice(0, 12)}`;

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions } },
  test: {
    // Timeouts only catch hangs. They are generous because the machine may be busy.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    maxWorkers: availableParallelism(),
    env: {
      DS_SEEDS: DS_SEEDS || SEED_FACTORS[tier ?? ''] || '1',
      DS_FIRST_SEED: DS_FIRST_SEED || '0',
    },
    setupFiles: ['scripts/testing/setup.ts'],
    experimental: { fsModuleCache: true, fsModuleCachePath },
    projects: [
      {
        extends: true,
        test: {
          name: 'shared',
          isolate: false,
          include: tier === 'release' ? [] : [`{packages,apps}/${SHARED_PROCESS}/*.test.ts`],
          exclude,
        },
      },
      {
        extends: true,
        test: {
          name: 'isolated',
          include,
          exclude: tier === 'release' ? exclude : [...exclude, SHARED_PROCESS],
        },
      },
    ],
  },
});
