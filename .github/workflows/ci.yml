name: CI

on:
  pull_request:
  # The release workflow runs these jobs for each push to main.
  workflow_call:

permissions:
  contents: read

env:
  # With CI=true, a test fails without its data set, and those are not in the repository.
  CI: "false"

jobs:
  quick:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    strategy:
      matrix:
        node: ["20.19", "24"]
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
          node-version: "24"
          package-manager-cache: false
      - run: npm run demo -- --headless
      - run: npm run pack -- cluster
      - run: npx vitest run packages/storage/test/unit/other-systems packages/storage/test/conformance/node
      - run: npm pack

  full:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    # .ci/run installs Debian's servers and browser, as root.
    container:
      image: node:20-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests take earlier releases from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run
        env:
          DS_EXTENDED: "1"
