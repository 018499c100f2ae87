# The nightly suite. See examples/ci/README.md.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  pull_request:
    types: [labeled]

permissions:
  contents: read
  pull-requests: write

jobs:
  suite:
    if: github.event_name != 'pull_request' || github.event.label.name == 'nightly'
    runs-on: ubuntu-latest
    # The suite ends within an hour.
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v7
        with:
          # With `--like`, a night compares your files with those of an earlier commit.
          fetch-depth: 0
      - name: Run the suite
        id: vaultquake
        # Replace OWNER/REPOSITORY with the repository of Vaultquake.
        uses: OWNER/REPOSITORY@v0.1.0
        with:
          # Add `--server vault@1.21.1` to test HashiCorp Vault instead of OpenBao.
          arguments: run nightly
          evidence: true
          allow-inconclusive: true
      - name: Comment on the pull request
        # For a pull request from a fork, the token is read-only.
        if: >-
          always() && steps.vaultquake.outputs.summary != '' && github.event_name == 'pull_request' &&
          github.event.pull_request.head.repo.full_name == github.repository
        env:
          GH_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.pull_request.number }}
          SUMMARY: ${{ steps.vaultquake.outputs.summary }}
        run: gh pr comment "$NUMBER" --body-file "$SUMMARY"
