// The one configuration of all tests. The scripts of a package or app pass it with `--config`, and vitest
// then runs only the tests of that member.
//
// Tests come in two tiers, selected by `--mode`: `quick` for `npm test`, `release` for
// `npm run test:release`. Without it, as in `npx vitest packages/raft`, every test runs.
// A file's name or folder selects its tier and its process: see "Tiers" in docs/testing.md.
import { join, relative } from 'node:path';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

type Tier = 'quick' | 'release';

const ROOT = import.meta.dirname;

/** The workspace member in whose folder vitest was started, such as `packages/raft`. */
const MEMBER = /^(packages|apps)[\\/][^\\/]+/.exec(relative(ROOT, process.cwd()))?.[0];

/** Release tier. Each file gets its own process. */
const SLOW = [
  '**/*.{slow,extended}.test.ts',
  '**/planted*.test.ts',
  '**/test/{browser,release,nats,redis,postgres}/**/*.test.ts',
];

/** Release tier. These only compute, and share processes, which saves them seconds of warm-up. */
const HEAVY = ['**/*.heavy.test.ts'];

/** Release tier, and only with DS_EXTENDED, as in `.ci/run --all`. */
const EXTENDED = ['**/*.extended.test.ts'];

const RELEASE_ONLY = [...SLOW, ...HEAVY];

/** The slow tests that only compute. */
const LONG_SIMULATIONS = [
  '**/planted*.test.ts',
  '**/*simulation.slow.test.ts',
  '**/test/simulation/**/*.{slow,extended}.test.ts',
];

/**
 * Quick tests that change or observe global state, and so get their own process. All other quick
 * tests share a few, which saves more than a second per file.
 */
const QUICK_ISOLATED = ['**/*.isolated.test.ts'];

/** The share of each simulation's seeds that fits the time budget of a tier. */
const TIER_SEEDS = '0.1';

const { DS_SEEDS, DS_FIRST_SEED, DS_EXTENDED } = process.env;

const anywhere = (patterns: string[]): string[] =>
  MEMBER ? patterns : patterns.map((each) => `{packages,apps,scripts}/${each}`);

// Packages are tested from their sources, so no build has to come first.
const conditions = ['@ds/source', 'node'];

/** These mock or reload modules, which only Vite's module runner can do. */
const MOCKING = anywhere(['**/*.mocked.test.ts']);

const SETUP = 'scripts/testing/setup.ts';

/** Simulations allocate fast, and most of it is garbage by the next collection. */
const LARGE_NURSERY = '--max-semi-space-size=32';

/**
 * No core is idle for the collector's helper threads, and a heap that starts small is collected
 * many times while it grows. A collection would also discard bytecode that a later file needs.
 */
const LESS_COLLECTING = [
  LARGE_NURSERY,
  '--single-threaded-gc',
  '--min-semi-space-size=32',
  '--initial-old-space-size=256',
  '--no-flush-bytecode',
];

/**
 * Most code in a test ends before optimizing it has paid off, and no core is idle for the compiler.
 * A high count is a loss for a simulation that runs for more than about ten seconds.
 */
const lateOptimization = (invocations: number) => [
  '--max-inlined-bytecode-size-cumulative=200',
  `--invocation-count-for-turbofan=${invocations}`,
];
const LATE_OPTIMIZATION = lateOptimization(20_000);

/** For the heavy files and simulations of the release tier: between that and V8's default. */
const LONG_RUN_OPTIMIZATION = lateOptimization(7_000);

/** Node imports the modules itself, which loads and runs them faster than Vite's module runner. */
const nativeImports = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  setupFiles: ['scripts/testing/register-typescript.mjs', SETUP],
};

/**
 * In the release tier, tests that only compute use the time in which the others wait (see
 * vitest-task.mjs). They yield the processor to those, and so may take several times as long.
 */
const BACKGROUND = { env: { DS_BACKGROUND: '1' }, testTimeout: 1_800_000, hookTimeout: 1_800_000 };

/**
 * Keeps a member's files together, so that its result is known early. Within a project the
 * order depends only on the paths, so a run is repeatable. The longest files are in `scripts` and
 * `apps`, and in the project `computing`, which therefore come first.
 */
class ByMember extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const keyOf = ({ project, moduleId }: TestSpecification): string => {
      const path = moduleId.slice(this.ctx.config.root.length);
      return `${project.name} ${path.startsWith('/scripts/') ? 0 : 1} ${path}`;
    };
    return files.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  }
}

/** Divides a tier's files by the kind of process that they need. */
function projectsOf(tier: Tier | undefined): TestProjectInlineConfiguration[] {
  const exclude = [
    '**/{node_modules,dist,.ds}/**',
    ...(tier === 'quick' ? RELEASE_ONLY : []),
    ...(tier === 'release' && !DS_EXTENDED ? EXTENDED : []),
  ];
  const isolated = anywhere([...SLOW, ...(tier === 'release' ? [] : QUICK_ISOLATED)]);
  const computing = tier === 'release' ? anywhere(LONG_SIMULATIONS) : [];
  const shared = anywhere(tier === 'release' ? HEAVY : ['**/*.test.ts']);

  const background = tier === 'release' ? BACKGROUND : {};
  const sharedOptimization = tier === 'release' ? LONG_RUN_OPTIMIZATION : LATE_OPTIMIZATION;

  return [
    {
      extends: true,
      test: {
        ...nativeImports,
        ...background,
        name: 'shared',
        isolate: false,
        execArgv: [...LESS_COLLECTING, ...(tier ? sharedOptimization : [])],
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
        ...background,
        name: 'computing',
        execArgv: [...LESS_COLLECTING, ...LONG_RUN_OPTIMIZATION],
        include: computing,
        exclude,
      },
    },
    {
      extends: true,
      test: { name: 'mocking', setupFiles: [SETUP], include: tier === 'release' ? [] : MOCKING },
    },
  ];
}

export default defineConfig(({ mode }) => {
  const tier = mode === 'quick' || mode === 'release' ? mode : undefined;
  // Timeouts only catch hangs, and leave room for a busy machine. A quick file needs a few seconds
  // of CPU, unless DS_SEEDS multiplies its work.
  const timeoutMs = tier === 'quick' && !DS_SEEDS ? 60_000 : 600_000;

  return {
    root: ROOT,
    resolve: { conditions },
    ssr: { resolve: { conditions } },
    test: {
      dir: join(ROOT, MEMBER ?? ''),
      testTimeout: timeoutMs,
      hookTimeout: timeoutMs,
      env: {
        DS_TIER: tier ?? '',
        DS_SEEDS: DS_SEEDS || (tier ? TIER_SEEDS : '1'),
        DS_FIRST_SEED: DS_FIRST_SEED || '0',
        DS_REQUIRE_EVIDENCE: '1',
      },
      sequence: { setupFiles: 'list', sequencer: ByMember },
      // vitest loads this file again for each project, in the mode `test` unless that names another.
      projects: projectsOf(tier).map((project) => ({ ...project, mode })),
    },
  };
});
