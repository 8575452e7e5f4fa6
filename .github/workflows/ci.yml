name: CI

on:
  pull_request:
  # The release workflow runs these jobs for each push to main, and the nightly one with fresh seeds.
  workflow_call:
    inputs:
      first-seed:
        description: DS_FIRST_SEED of the full suite
        type: string
        default: ""
      seeds:
        description: DS_SEEDS of the full suite
        type: string
        default: ""

permissions:
  contents: read

env:
  # A test fails without its browser or server, instead of being skipped.
  CI: "true"
  # The data sets are not in the repository, so only the tests that read one are skipped.
  DS_DATA: none

jobs:
  quick:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    strategy:
      matrix:
        node: ["26", "latest"]
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
      - run: npm test

  # A newcomer's first commands, and the tests of the code that differs between systems.
  systems:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        # PowerShell would consume the `--` that separates npm's arguments from the script's.
        shell: bash
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
          package-manager-cache: false
      - run: npm run demo -- --headless
      - run: npm run pack -- cluster
      - run: npx vitest run packages/storage/test/unit/other-systems packages/storage/test/conformance/node
      - run: npm pack

  full:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6]
    runs-on: ubuntu-latest
    timeout-minutes: 180
    # .ci/run installs Debian's servers and browser, as root.
    container:
      image: node:26-bookworm
      # The tests of locks and of network faults create namespaces.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests take earlier releases from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run --all --shard ${{ matrix.shard }}/${{ strategy.job-total }}
        env:
          DS_FIRST_SEED: ${{ inputs.first-seed }}
          DS_SEEDS: ${{ inputs.seeds }}
