// The configuration of the tests in Stryker's copy of a package. It starts a thread for each mutant.
const conditions = ['@ds/source', 'node'];

export default {
  resolve: { conditions },
  ssr: { resolve: { conditions } },
  test: {
    root: process.cwd(),
    include: JSON.parse(process.env.DS_MUTATE_TESTS),
    // Stryker ends a mutant that runs much longer than the sound code.
    testTimeout: 0,
    hookTimeout: 0,
    isolate: false,
    env: { DS_SEEDS: '0.1', DS_FIRST_SEED: '0' },
    experimental: { viteModuleRunner: false, nodeLoader: false },
    sequence: { setupFiles: 'list' },
    setupFiles: ['scripts/testing/register-typescript.mjs', 'scripts/testing/setup.ts'],
  },
};
