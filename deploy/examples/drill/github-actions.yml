# Runs drill.sh every Tuesday at 09:00 UTC. Save this in .github/workflows, and the script at the top of the repository.
# The runner must be able to reach Meridian's API.
name: Weekly drill
on:
  schedule: [{cron: "0 9 * * 2"}]
  workflow_dispatch:
concurrency: drill
jobs:
  drill:
    runs-on: self-hosted
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - run: sh drill.sh weekly
        env:
          MERIDIAN_ADDR: https://gtm.example.com
          MERIDIAN_TOKEN: ${{ secrets.MERIDIAN_TOKEN }}
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        if: always()
        with: {name: drill-report, path: drill.xml}
