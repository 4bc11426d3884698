# Runs what `.ci/run all` runs, with a machine for each group. It keeps no cache, because a release depends on it.
name: All tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  groups:
    uses: ./.github/workflows/groups.yml
    with:
      groups: >-
        ["lint", "slow", "slow-race", "raced-program", "fuzz", "stories", "e2e", "dns", "manual", "recipes", "deploy",
        "faults", "faults-oceans", "upgrades", "upgrades-oceans", "mixed", "mixed-oceans"]
      cache: false

  complete:
    needs: groups
    if: ${{ !cancelled() }}
    uses: ./.github/workflows/groups.yml
    with:
      groups: '["complete"]'
      cache: false
