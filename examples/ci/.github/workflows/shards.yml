# All scenarios of the nightly suite, shared among six jobs. See examples/ci/README.md.
name: shards
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  shard:
    runs-on: ubuntu-latest
    # Each shard ends within an hour.
    timeout-minutes: 75
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6]
    steps:
      - uses: actions/checkout@v7
      # Replace OWNER/REPOSITORY with the repository of Vaultquake, here and below.
      - name: Run the shard
        uses: OWNER/REPOSITORY@v0.1.0
        with:
          arguments: run nightly --shard ${{ matrix.shard }}/${{ strategy.job-total }}
          artifact: shard-${{ matrix.shard }}
          evidence: true
          allow-inconclusive: true

  index:
    needs: shard
    if: always()
    runs-on: ubuntu-latest
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: shard-*
          path: shards
      - name: Merge the shards
        uses: OWNER/REPOSITORY@v0.1.0
        with:
          # Exit code 2 fails this job, because it may mean that a shard is missing.
          arguments: trend shards
      - name: Show the summary
        if: always()
        run: cat shards/summary.md >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: all-shards
          path: shards
