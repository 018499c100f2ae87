# docs/ci.md describes this action. Inputs reach the scripts only through `env`, so they stay text.
name: Vaultquake
description: Tests a HashiCorp Vault or OpenBao cluster with a release of Vaultquake, and publishes the report.

inputs:
  arguments:
    description: What follows `vaultquake`, without --out. Quotes group words; nothing is expanded.
    default: run leader-kill
  release:
    description: URL of the folder with the files of a release. By default, the release that this action belongs to.
    default: ""
  sha256:
    description: SHA-256 that the archive must have. By default, the one in the release's SHA256SUMS.
    default: ""
  artifact:
    description: Name of the artifact with the reports. It must be unique in the workflow run.
    default: vaultquake-reports
  evidence:
    description: With `true`, the artifact also has the journal, the history and the servers' logs, but not the nodes' data.
    default: "false"
  allow-inconclusive:
    description: With `true`, exit code 2 is a warning and does not fail the step.
    default: "false"

outputs:
  exit-code:
    description: The exit code of Vaultquake.
    value: ${{ steps.run.outputs.code }}
  reports:
    description: The folder with the published files.
    value: ${{ steps.collect.outputs.reports }}
  summary:
    description: A Markdown file with the summary, if there is one.
    value: ${{ steps.collect.outputs.summary }}

runs:
  using: composite
  steps:
    - name: Install the release
      id: install
      shell: bash
      env:
        RELEASE: ${{ inputs.release }}
        SHA256: ${{ inputs.sha256 }}
        REPOSITORY: ${{ github.action_repository || github.repository }}
      run: |
        fail() { echo "::error::$1"; exit 3; }
        [ "$(uname -s)" = Linux ] || fail 'Vaultquake needs a Linux runner'
        version=$(sed -n 's/^version = "\(.*\)"/\1/p' "$GITHUB_ACTION_PATH/Cargo.toml")
        release=${RELEASE:-$GITHUB_SERVER_URL/$REPOSITORY/releases/download/v$version}
        archive=vaultquake-$(uname -m)-unknown-linux-musl.tar.gz
        cd "$(mktemp -d "$RUNNER_TEMP/vaultquake.XXXXXX")"
        get() {
          curl --fail --silent --show-error --location --globoff --retry 3 --output "$1" --url "${release%/}/$1" ||
            fail "cannot download $1; the input 'release' must be the URL of the folder that contains it"
        }
        if [ -z "$SHA256" ]; then
          get SHA256SUMS
          SHA256=$(awk -v name="$archive" '$2 == name { print $1 }' SHA256SUMS)
        fi
        get "$archive"
        got=$(sha256sum "$archive" | cut -d ' ' -f 1)
        [ "$got" = "${SHA256,,}" ] || fail "$archive has the SHA-256 $got, which is not the expected one; it was not unpacked"
        tar -xzf "$archive"
        echo "$PWD/vaultquake/bin" >> "$GITHUB_PATH"
        {
          echo "folder=$PWD"
          # Workflows share their caches. The name of one can have a comma, which a key must not have.
          echo "workflow=$(sha256sum <<< "${GITHUB_WORKFLOW:-}" | cut -c 1-16)"
          # Only the servers: the rest of the cache can contain keys.
          echo "servers=${VAULTQUAKE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/vaultquake}/servers"
        } >> "$GITHUB_OUTPUT"

    - name: Restore the servers
      id: restore
      uses: actions/cache/restore@v6
      with:
        path: ${{ steps.install.outputs.servers }}
        key: vaultquake-servers-${{ runner.arch }}
        restore-keys: vaultquake-servers-${{ runner.arch }}-

    - name: Restore the earlier nights
      uses: actions/cache/restore@v6
      with:
        path: ${{ runner.temp }}/vaultquake-nights/${{ inputs.artifact }}
        key: vaultquake-nights:${{ steps.install.outputs.workflow }}:${{ github.job }}:${{ inputs.artifact }}:${{ github.run_id }}-${{ github.run_attempt }}
        restore-keys: "vaultquake-nights:${{ steps.install.outputs.workflow }}:${{ github.job }}:${{ inputs.artifact }}:"

    - name: Run Vaultquake
      id: run
      shell: bash
      env:
        ARGUMENTS: ${{ inputs.arguments }}
        NIGHTS: ${{ runner.temp }}/vaultquake-nights/${{ inputs.artifact }}/nights.json
        FOLDER: ${{ steps.install.outputs.folder }}
      run: |
        printf '%s' "$ARGUMENTS" | xargs --no-run-if-empty printf '%s\0' > "$FOLDER/arguments" ||
          { echo "::error::the input 'arguments' has a quote that is not closed"; exit 64; }
        mapfile -d '' words < "$FOLDER/arguments"
        # The packages start services, so a runner that outlives the job does not get them.
        install_programs() {
          [ "${RUNNER_ENVIRONMENT:-}" = github-hosted ] || return 0
          local as_root=(env DEBIAN_FRONTEND=noninteractive)
          [ "$(id -u)" = 0 ] || as_root=(sudo "${as_root[@]}")
          # Ubuntu denies an ordinary user the namespaces in which the files run.
          "${as_root[@]}" sysctl --quiet --ignore --write kernel.apparmor_restrict_unprivileged_userns=0 || true
          if "${as_root[@]}" apt-get update -qq &&
            "${as_root[@]}" apt-get install -qq --no-install-recommends haproxy libnginx-mod-stream nftables nginx prometheus > /dev/null
          then
            "${as_root[@]}" systemctl stop haproxy nginx prometheus 2> /dev/null || true
          else
            echo "::warning::HAProxy, nginx and Prometheus could not be installed; their files cannot run"
          fi
        }
        for word in "${words[@]}"; do
          case $word in
            -v* | --verbose) continue ;;
            run | rehearse | conform) words+=(--out "$FOLDER/runs") ;;
            assess) words+=(--out "$FOLDER/runs"); install_programs ;;
          esac
          break
        done
        [[ " ${words[*]}" != *" --like"* ]] || install_programs
        [ ! -f "$NIGHTS" ] || install -D -m 644 "$NIGHTS" "$FOLDER/runs/nights.json"
        code=0
        "$FOLDER/vaultquake/bin/vaultquake" "${words[@]}" &
        # A cancelled job signals only this shell. Vaultquake must learn of it, to heal the cluster.
        trap 'kill -TERM $!; wait $!; exit 130' INT TERM
        wait $! || code=$?
        echo "code=$code" >> "$GITHUB_OUTPUT"

    - name: Collect the reports
      id: collect
      if: always() && steps.install.outputs.folder != ''
      shell: bash
      env:
        FOLDER: ${{ steps.install.outputs.folder }}
        SERVERS: ${{ steps.install.outputs.servers }}
        EVIDENCE: ${{ inputs.evidence }}
        NIGHTS: ${{ runner.temp }}/vaultquake-nights/${{ inputs.artifact }}/nights.json
      run: |
        if [ -d "$SERVERS" ]; then
          programs=$(find "$SERVERS" -type f \( -name bao -o -name vault \) | sort)
          [ -z "$programs" ] || echo "servers=$(sha256sum <<< "$programs" | cut -c 1-16)" >> "$GITHUB_OUTPUT"
        fi
        [ -d "$FOLDER/runs" ] || exit 0
        # Undoes what a killed run has left behind.
        "$FOLDER/vaultquake/bin/vaultquake" clean "$FOLDER/runs" || echo "::warning::not everything could be cleaned up"
        cd "$FOLDER/runs"
        if [ -f nights.json ]; then
          install -D -m 644 nights.json "$NIGHTS"
          echo "nights=true" >> "$GITHUB_OUTPUT"
        fi
        wanted=(-name '*.html' -o -name '*.md' -o -name junit.xml -o -name result.json -o -name copy.json -o -name to-accept.yaml)
        wanted+=(-o -name 'suite*.json' -o -name assessment.json -o -name assessment.sarif -o -name fixes.patch -o -path './*/drills/*')
        wanted+=(-o -name slo.json -o -name nights.json -o -name restore.json -o -name migration.json)
        [ "$EVIDENCE" != true ] || wanted=(-true)
        mkdir ../reports
        find . -name private -prune -o -type f \( "${wanted[@]}" \) -exec cp --parents -t ../reports {} +
        cd ../reports
        echo "reports=$PWD" >> "$GITHUB_OUTPUT"
        # A suite has one summary for all its runs.
        shopt -s nullglob
        summaries=(./*/copy.md ./*/summary.md)
        [ ! -f summary.md ] || summaries=(summary.md)
        for file in "${summaries[@]}"; do cat "$file"; echo; done | tee -a "$GITHUB_STEP_SUMMARY" > ../summary.md
        [ ! -s ../summary.md ] || echo "summary=$FOLDER/summary.md" >> "$GITHUB_OUTPUT"

    - name: Publish the reports
      if: always() && steps.collect.outputs.reports != ''
      # This action does not work on GitHub Enterprise Server, where it must not decide the job.
      continue-on-error: ${{ github.server_url != 'https://github.com' }}
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ steps.collect.outputs.reports }}

    - name: Save this night
      if: always() && steps.collect.outputs.nights != ''
      uses: actions/cache/save@v6
      with:
        path: ${{ runner.temp }}/vaultquake-nights/${{ inputs.artifact }}
        key: vaultquake-nights:${{ steps.install.outputs.workflow }}:${{ github.job }}:${{ inputs.artifact }}:${{ github.run_id }}-${{ github.run_attempt }}

    - name: Save the servers
      if: >-
        always() && steps.collect.outputs.servers != '' &&
        !endsWith(steps.restore.outputs.cache-matched-key, steps.collect.outputs.servers)
      uses: actions/cache/save@v6
      with:
        path: ${{ steps.install.outputs.servers }}
        key: vaultquake-servers-${{ runner.arch }}-${{ steps.collect.outputs.servers }}

    - name: End with the exit code of Vaultquake
      shell: bash
      env:
        CODE: ${{ steps.run.outputs.code }}
        ALLOW_INCONCLUSIVE: ${{ inputs.allow-inconclusive }}
      run: |
        if [ "$CODE" = 2 ] && [ "$ALLOW_INCONCLUSIVE" = true ]; then
          echo "::warning::the result is inconclusive; the summary says why"
          exit 0
        fi
        exit "$CODE"
