name: Release tests

on:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 330
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          # The version on which a release is proved.
          node-version: '26'
          check-latest: true
          cache: npm
      - name: Install the tools that the runner lacks
        run: |
          "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/servers" --override-channels --channel conda-forge seaweedfs=4.18 redis-server \
            etcd kubernetes-server=1.34 kubernetes-client=1.34
          "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/prometheus" --override-channels --channel conda-forge prometheus
          echo "$RUNNER_TEMP/servers/bin" >> "$GITHUB_PATH"
          npm install --global bun@1.5 deno@2.9
          sudo apt-get update && sudo apt-get install --yes haproxy nftables nginx prometheus strace wrk
      - run: npm ci
      # Some tests change their user, which only root may do.
      - run: |
          sudo git config --system safe.directory '*'
          sudo env "PATH=$PATH" "PROMETHEUS_BIN=$RUNNER_TEMP/prometheus/bin/prometheus" npm run test:release
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: .release/
          include-hidden-files: true
