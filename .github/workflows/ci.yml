name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  group:
    strategy:
      fail-fast: false
      matrix:
        group: [quick, lint, ui, black-box, race, slow]
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:bookworm
      # The tests make network namespaces. The init process reaps the servers that they stop.
      options: --privileged --init
    steps:
      - name: Install git and make
        run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates curl git make xz-utils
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
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 22
      - name: Install micromamba, with which .ci/run installs OpenTofu and Helm
        if: matrix.group == 'black-box' || matrix.group == 'slow'
        uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with:
          init-shell: none
      - run: bash .ci/run ${{ matrix.group }}
      - name: Look for known vulnerabilities
        if: matrix.group == 'lint'
        run: go run golang.org/x/vuln/cmd/govulncheck@latest ./...

  # One result for the rules that protect a branch.
  ci:
    needs: group
    if: always()
    runs-on: ubuntu-latest
    steps:
      - run: test '${{ needs.group.result }}' = success
