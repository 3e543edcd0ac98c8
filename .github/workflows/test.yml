name: Tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    name: npm test on Node 20, test:risks on Node 24
    runs-on: ubuntu-latest
    # The script may take 45 minutes.
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade test builds the last release.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          # The oldest version that "engines" in package.json allows.
          node-version: '20.20'
          cache: npm
      # The script gets Node 24 with the runner's conda.
      - run: PATH="$PATH:$CONDA/bin" .ci/run

  test:
    name: npm test on Node ${{ matrix.node }}
    runs-on: ubuntu-latest
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        # The later versions with long-term support.
        node: ['22', '24', '26']
    steps:
      - uses: actions/checkout@v5
        with:
          # Tests that read earlier releases are skipped in a shallow clone.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npm test
