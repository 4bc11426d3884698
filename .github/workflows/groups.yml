# Runs groups of .ci/run side by side, for the other workflows.
name: Groups

on:
  workflow_call:
    inputs:
      groups:
        description: The groups, as a list in JSON
        type: string
        required: true
      cache:
        description: Whether to keep Go's build cache between runs
        type: boolean
        required: true

permissions:
  contents: read

jobs:
  group:
    strategy:
      fail-fast: false
      matrix:
        group: ${{ fromJSON(inputs.groups) }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:bookworm
      # The tests make network namespaces. The init process reaps the servers that they stop.
      options: --privileged --init
    env:
      GOCACHE: /var/cache/go-build
      GOMODCACHE: /var/cache/go-mod
    steps:
      - name: Install git and make
        run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates curl git make xz-utils zstd
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # tests build earlier releases
          persist-credentials: false
      - name: Trust the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version-file: deploy/go-version
          cache: false # the groups would share one key, but compile different things
      - name: Find the week
        id: week
        run: date +week=%G-%V >>"$GITHUB_OUTPUT"
      - name: Keep Go's build cache
        if: inputs.cache
        uses: actions/cache@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: |
            ${{ env.GOCACHE }}
            ${{ env.GOMODCACHE }}
          # A cache that went on from run to run would grow by gigabytes a day, so each week starts a new one.
          key: go-${{ matrix.group }}-${{ steps.week.outputs.week }}-${{ hashFiles('go.sum', 'deploy/go-version', 'deploy/goflags') }}
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - name: Install micromamba, with which .ci/run installs what Debian lacks
        uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with:
          init-shell: none
      - name: Fetch the results of the other groups
        if: matrix.group == 'complete'
        uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with:
          pattern: results-*
          merge-multiple: true
          path: bin/ci
      - run: bash .ci/run "$GROUP"
        env:
          GROUP: ${{ matrix.group }}
      - name: Look for known vulnerabilities
        if: matrix.group == 'lint'
        run: go run golang.org/x/vuln/cmd/govulncheck@latest ./...
      - name: Keep the results and logs
        if: ${{ !cancelled() && matrix.group != 'complete' }}
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: results-${{ matrix.group }}
          path: bin/ci
          overwrite: true
