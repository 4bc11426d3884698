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
  gate:
    uses: ./.github/workflows/groups.yml
    with:
      groups: '["quick", "lint", "ui", "black-box", "race"]'
      cache: true

  # One result for the rules that protect a branch.
  ci:
    needs: gate
    if: always()
    runs-on: ubuntu-latest
    steps:
      - run: test '${{ needs.gate.result }}' = success
