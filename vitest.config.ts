// Tests come in two tiers, selected by DS_TIER: `quick` for `npm test`, `release` for
// `npm run test:release`. Without DS_TIER, as in `npx vitest packages/raft`, every test runs.
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Release tier only. Without a tier, too, each file gets its own process. */
const SLOW = [
  '**/*.slow.test.ts',
  '**/planted*.test.ts',
  '**/test/{browser,release}/**/*.test.ts',
  // Tests that start outside servers or whole applications.
  '**/test/{nats,redis,postgres}/**/*.test.ts',
  '**/compat/test/{servers/*,stored/goldens}.test.ts',
  '**/gateway/test/gateway/*.test.ts',
  '**/kv-store/test/{cli,demo,http}/*.test.ts',
  // This compiles the API of every package.
  '**/compat/test/api/api.test.ts',
  // These open many clusters on real disks and sockets.
  '**/cluster/test/unit/{client,cluster,operations,tls,validation}.test.ts',
  // These observe the memory, threads or network of their process.
  '**/crdt/test/rooms/memory.test.ts',
  '**/storage-lsm/test/process/worker.test.ts',
  '**/transport-ws/test/unit/{network-environment,slow-consumer}.test.ts',
];

/** Release tier only, because each file computes for seconds. */
const HEAVY = [
  // The longer simulations.
  '{crdt,eventstore,journal,ratelimit,replication,saga,shard}/test/simulation/*',
  '{kv-store,sim,storage,storage-btree,storage-lsm}/test/simulation/*',
  '{cache,replication}/test/*/simulation',
  '{broker/test/simulation/broker,kv/test/simulation/single-node}',
  'cluster/test/simulation/{journal,recovery}',
  'raft/test/simulation/{coordination,kv,raft}',
  // Scripted runs, which both tiers would otherwise repeat.
  '{cache,txn}/test/simulation/{reports,write-behind-bugs}',
  // The longer property tests.
  '{raft,storage-lsm}/test/property/*',
  'clock/test/property/malformed-input',
  'crdt/test/{classic/hostile,classic/laws,document/cached-value,document/prosemirror,text/prune}',
  'hashring/test/property/{movement,plan,preference-list,shares}',
  'index/test/{property/columns,property/text,simulation/crashes}',
  'ratelimit/test/property/exact',
  'sim/test/property/consistency',
  'transport-nats/test/property/faults',
  'transport-ws/test/property/{one-connection,plain-round-trip}',
  // Further runs of a conformance suite that the quick tier also runs.
  'journal/test/{conformance/replicated,remote/remote}',
  '{storage-btree,storage-hash}/test/conformance/key-value-store',
  'storage-level/test/conformance/broken-databases',
  'replication/test/conformance/{chain,multi-leader,single-leader}',
  'storage/test/conformance/{broken-stores,crashable}',
  'transport-ws/test/conformance/clients',
  // Large inputs, fault sweeps and command lines.
  'cache/test/unit/{policies,simulate}',
  'crdt/test/{document/app,text/cost,unit/size,unit/sync-growth}',
  'hashring/test/unit/{peer-regressions,validation,views}',
  'journal/test/unit/{cli,stream-filter}',
  'kv-store/test/unit/{certificate,one-directory,tokens}',
  'migrate/test/{raft/conversion,unit/engines}',
  'replication/test/{chain/chain,multi-leader/multi-leader,unit/validation}',
  'raft/test/unit/{buffer-ownership,file-log,growth,validation}',
  'shard/test/unit/{indexes,next-step}',
  'sim/test/unit/{chaos,known-verdicts,shrink}',
  'storage/test/unit/inspect',
  'storage-btree/test/unit/{copies,eager-writer,full-disk,log-buffer,opening,resource-exhaustion}',
  'storage-level/test/unit/queues',
  'storage-lsm/test/unit/{abandoned-jobs,background,failing-disk,log-buffer,maintenance}',
  'storage-lsm/test/unit/{opening,recycled-logs,structures}',
  'txn/test/unit/distributed',
].map((files) => `{packages,apps}/${files}.test.ts`);

/**
 * Only with DS_EXTENDED, so that `.ci/run` ends within an hour on two cores. These are long, and
 * repeat at a larger scale, or through an app, what the packages' other tests check.
 */
const EXTENDED = [
  '{checkout,flights,lab}/test/demo.slow',
  'gateway/test/demo/demo.slow',
  'notes/test/demo/pages.slow',
  'kv-store/test/{demo/clean-up,demo/dashboard,process/dskv,process/operators-day}.slow',
  '{kv-store/test/planted,topologies/test/operator}/planted',
  'kv-store/test/demo/headless',
  'topologies/test/{matrix/nats-failover,shards/conformance}.slow',
  'compat/test/{servers/postgres-failover,upgrade/multi-leader.slow}',
  'cluster/test/{conformance/journal,drill/drill}.slow',
  '{cache/test/unit,crdt/test/text}/traces.slow',
  '{replication/test,replication/test/multi-leader,shard/test/unit}/metadata-size.slow',
  '{storage-btree,storage-lsm}/test/simulation/endurance.slow',
  'storage-btree/test/simulation/corruption.slow',
].map((files) => `{packages,apps}/${files}.test.ts`);

const RELEASE_ONLY = [...SLOW, ...HEAVY];

/** The slow tests that only compute. */
const LONG_SIMULATIONS = [
  '**/planted*.test.ts',
  '**/*simulation.slow.test.ts',
  '**/test/simulation/**/*.slow.test.ts',
];

/**
 * Quick tests that change or observe global state, and so get their own process. All other quick
 * tests share a few, which saves more than a second per file.
 */
const QUICK_ISOLATED = [
  'apps/compat/test/wire/*.test.ts',
  'packages/crdt/test/{prosemirror,rooms}/*.test.ts',
];

/** The share of each simulation's seeds that fits the time budget of a tier. */
const TIER_SEEDS = '0.1';

const { DS_TIER: tier, DS_SEEDS, DS_FIRST_SEED, DS_EXTENDED } = process.env;
const anywhere = (patterns: string[]) => patterns.map((each) => `{packages,apps,scripts}/${each}`);
const exclude = [
  '**/{node_modules,dist,.ds}/**',
  ...(tier === 'quick' ? RELEASE_ONLY : []),
  ...(tier === 'release' && !DS_EXTENDED ? EXTENDED : []),
];
const isolated = [...anywhere(SLOW), ...(tier === 'release' ? [] : QUICK_ISOLATED)];
const computing = tier === 'release' ? anywhere(LONG_SIMULATIONS) : [];
const shared = tier === 'release' ? HEAVY : anywhere(['**/*.test.ts']);

// Packages are tested from their sources, so no build has to come first.
const conditions = ['@ds/source', 'node'];

/** These mock or reload modules, which only Vite's module runner can do on Node 20. */
const MOCKING = [
  'apps/notes/test/unit/note-cache.test.ts',
  'packages/saga/test/unit/definitions.test.ts',
];

// The projects' own value would override this flag.
const hasWorkersFlag = process.argv.some((argument) => /^--max-?workers/i.test(argument));

/** These fill the time in which others wait for I/O or, in the release tier, for real timeouts. */
const spareWorkers = tier === 'release' ? 2 : 1;

const SETUP = 'scripts/testing/setup.ts';

/** Simulations allocate fast, and most of it is garbage by the next collection. */
const LARGE_NURSERY = '--max-semi-space-size=32';

/**
 * Most code in a test ends before optimizing it has paid off, and no core is idle for the compiler.
 * With its defaults, V8 spends a quarter of a quick worker's time there. The budget is a flag of Node 20.
 */
const LATE_OPTIMIZATION = [
  '--max-inlined-bytecode-size-cumulative=200',
  ...(process.version.startsWith('v20.') ? ['--interrupt-budget=500000'] : []),
];

/** Node imports the modules itself, which loads and runs them faster than Vite's module runner. */
const nativeImports = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  setupFiles: ['scripts/testing/register-typescript.mjs', SETUP],
};

/**
 * Keeps a member's files together, so that its result is known early. Within a project the
 * order depends only on the paths, so a run is repeatable. The longest files are in `scripts` and
 * `apps`, which therefore come first.
 */
class ByMember extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const keyOf = ({ project, moduleId }: TestSpecification): string => {
      const path = moduleId.slice(this.ctx.config.root.length);
      // Tests that compute fill the time in which their neighbours wait.
      const group = project.name === 'computing' ? 'isolated' : project.name;
      return `${group} ${path.startsWith('/scripts/') ? 0 : 1} ${path}`;
    };
    return files.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  }
}

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions } },
  test: {
    // Timeouts only catch hangs. They are generous because the machine may be busy.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    env: {
      DS_SEEDS: DS_SEEDS || (tier ? TIER_SEEDS : '1'),
      DS_FIRST_SEED: DS_FIRST_SEED || '0',
    },
    ...(tier && !hasWorkersFlag && { maxWorkers: availableParallelism() + spareWorkers }),
    sequence: { setupFiles: 'list', sequencer: ByMember },
    projects: [
      {
        extends: true,
        test: {
          ...nativeImports,
          name: 'shared',
          isolate: false,
          execArgv: [LARGE_NURSERY, ...(tier ? LATE_OPTIMIZATION : [])],
          include: shared,
          exclude: [...exclude, ...isolated, ...MOCKING],
        },
      },
      {
        extends: true,
        test: {
          ...nativeImports,
          name: 'isolated',
          // The programs that release tests start would inherit `execArgv`. The setup file sets these.
          env: { DS_V8_FLAGS: tier ? LATE_OPTIMIZATION.join(' ') : '' },
          include: isolated,
          exclude: [...exclude, ...computing],
        },
      },
      {
        extends: true,
        test: {
          ...nativeImports,
          name: 'computing',
          execArgv: [LARGE_NURSERY, ...LATE_OPTIMIZATION],
          include: computing,
          exclude,
        },
      },
      {
        extends: true,
        test: { name: 'mocking', setupFiles: [SETUP], include: tier === 'release' ? [] : MOCKING },
      },
    ],
  },
});
