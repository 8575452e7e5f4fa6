# While changesets are pending, this keeps a pull request open that turns them into a version. Once
# that is merged, it publishes the version. It needs npm's trusted publishing, which can be set up only
# after a first release from a terminal; see docs/publishing.md.
name: Release

on:
  push:
    branches: [main]

concurrency: release

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  release:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
      pull-requests: write
      id-token: write
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          # Trusted publishing needs npm 11.5.1 or later.
          node-version: "26"
          package-manager-cache: false
      - run: npx --yes "$(node -p "require('./package.json').packageManager")" install --frozen-lockfile
      - uses: changesets/action@v2
        with:
          version-script: npm run bump
          publish-script: npm run release
        env:
          DS_REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
