name: Long tests

on:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    name: ${{ matrix.script }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        script:
          # The two parts of test:long. Together, they could exceed the time limit.
          - test:sim -- --long --jobs 4
          - test:long-files
          - test:mutants
          - test:old-programs -- -t 078fb78
          - test:old-programs -- -t 13e678f
          - test:old-programs -- -t 264c26f
          - test:old-programs -- -t b6c138e
          - test:old-programs -- -t afcfc12
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: '20.20'
          cache: npm
      - name: Install SeaweedFS, Redis, Bun, Deno and strace
        run: |
          "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/servers" --override-channels --channel conda-forge seaweedfs=4.18 redis-server
          echo "$RUNNER_TEMP/servers/bin" >> "$GITHUB_PATH"
          npm install --global bun@1.5 deno@2.9
          sudo apt-get update && sudo apt-get install --yes strace
      # The tests make the same calls, and skip themselves if one fails.
      - name: Fail if one of them is missing
        run: |
          weed version
          redis-server --version
          bun --version
          deno --version
          strace -o /dev/null true
      - run: npm ci
      - run: npm run ${{ matrix.script }}
