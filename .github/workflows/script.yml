# Runs one script of .ci for the workflows change, night and week.
name: script
on:
  workflow_call:
    inputs:
      script: { type: string, required: true }
      part: { type: string, default: "" }
      minutes: { type: number, required: true }

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
      - name: Allow user namespaces, which Ubuntu restricts
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - name: Install the balancer and the firewall of the nightly scenarios
        if: inputs.script == 'nightly'
        run: .ci/install haproxy nftables
      - uses: actions/cache/restore@v6
        if: inputs.script == 'nightly'
        with:
          path: reports/nightly/nights.json
          key: nights-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: nights-
      # Loop devices, nftables and the local Kubernetes need root, which has no Rust of its own.
      - name: .ci/${{ inputs.script }} ${{ inputs.part }}
        timeout-minutes: ${{ inputs.minutes }}
        env:
          SCRIPT: ${{ inputs.script }}
          PART: ${{ inputs.part }}
        run: sudo env "PATH=$PATH" "RUSTUP_HOME=$HOME/.rustup" ".ci/$SCRIPT" ${PART:+"$PART"}
      - uses: actions/cache/save@v6
        if: ${{ !cancelled() && inputs.script == 'nightly' }}
        with:
          path: reports/nightly/nights.json
          key: nights-${{ github.run_id }}-${{ github.run_attempt }}
      - name: Pack the reports, without the nodes' data in private/
        if: ${{ !cancelled() && inputs.script != 'run' }}
        run: sudo tar --exclude=private -czf reports.tar.gz reports
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() && inputs.script != 'run' }}
        with:
          name: reports-${{ inputs.part || inputs.script }}
          path: reports.tar.gz
          retention-days: 14
