# Other runs use a tenth of the fixed seeds, so that a commit always gets the same result. This one
# searches for new failures. Each failure prints the command that replays it.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  fresh-seeds:
    uses: ./.github/workflows/ci.yml
    with:
      # The run's number times 100,000, so that no two nights share a seed.
      first-seed: ${{ github.run_number }}00000
      seeds: "1"

  # Fails if a main call does over 3% more work than in the last release.
  work-counts:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq valgrind
      - run: npm run compare

  # Fails if a concurrent path keeps its finished calls alive until a full garbage collection.
  promoted-bytes:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq postgresql redis-server
      - run: npm run build -- --filter=@ds/bench
      - run: node apps/bench/dist/promoted-bytes/main.js
