# A job that extends `.vaultquake` runs a release of Vaultquake and publishes the report. docs/ci.md describes its variables.
.vaultquake:
  image: debian:stable-slim
  variables:
    # Only the servers are cached: the rest of this folder can contain keys.
    VAULTQUAKE_CACHE: $CI_PROJECT_DIR/.vaultquake/cache
    # Without this, some runners report every failure as exit code 1.
    FF_USE_NEW_BASH_EVAL_STRATEGY: "true"
  cache:
    - { key: vaultquake-servers, paths: [.vaultquake/cache/servers], when: always }
    - { key: vaultquake-nights-$CI_COMMIT_REF_SLUG-$CI_JOB_NAME_SLUG, paths: [.vaultquake/nights], when: always }
  script:
    - |
      fail() { echo "vaultquake: $1" >&2; exit "${2:-3}"; }
      [ -n "${VAULTQUAKE_RELEASE:-}" ] || fail 'set VAULTQUAKE_RELEASE to the URL of the folder with the files of a release' 64
      if ! command -v curl > /dev/null; then
        apt-get update -qq
        apt-get install -qq --no-install-recommends ca-certificates curl python3-pip > /dev/null
      fi
      folder=$CI_PROJECT_DIR/.vaultquake/job-$CI_JOB_ID
      archive=vaultquake-$(uname -m)-unknown-linux-musl.tar.gz
      mkdir -p "$folder"
      get() {
        curl --fail --silent --show-error --location --globoff --retry 3 --output "$folder/$1" --url "${VAULTQUAKE_RELEASE%/}/$1" ||
          fail "cannot download $1; VAULTQUAKE_RELEASE must be the URL of the folder that contains it"
      }
      expected=${VAULTQUAKE_SHA256:-}
      if [ -z "$expected" ]; then
        get SHA256SUMS
        expected=$(awk -v name="$archive" '$2 == name { print $1 }' "$folder/SHA256SUMS")
      fi
      get "$archive"
      got=$(sha256sum < "$folder/$archive" | cut -d ' ' -f 1)
      [ "$got" = "${expected,,}" ] || fail "$archive has the SHA-256 $got, which is not the expected one; it was not unpacked"
      tar -xzf "$folder/$archive" -C "$folder"
      export PATH=$folder/vaultquake/bin:$PATH
    - |
      # Quotes group words; nothing is expanded.
      printf '%s' "${VAULTQUAKE_ARGUMENTS:-run leader-kill}" | xargs --no-run-if-empty printf '%s\0' > "$folder/arguments" ||
        fail 'VAULTQUAKE_ARGUMENTS has a quote that is not closed' 64
      mapfile -d '' words < "$folder/arguments"
      # The packages start services, so a runner that outlives the job does not get them.
      install_programs() {
        [ "${CI_DISPOSABLE_ENVIRONMENT:-}" = true ] || return 0
        { apt-get update -qq &&
          DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends git haproxy libnginx-mod-stream nftables nginx prometheus
        } > /dev/null || echo 'vaultquake: HAProxy, nginx and Prometheus could not be installed; their files cannot run' >&2
      }
      for word in "${words[@]}"; do
        case $word in
          -v* | --verbose) continue ;;
          run | rehearse | conform) words+=(--out "$folder/runs") ;;
          assess) words+=(--out "$folder/runs"); install_programs ;;
        esac
        break
      done
      [[ " ${words[*]}" != *" --like"* ]] || install_programs
    - |
      nights=$CI_PROJECT_DIR/.vaultquake/nights/nights.json
      [ ! -f "$nights" ] || install -D -m 644 "$nights" "$folder/runs/nights.json"
      # `after_script` may run in a new container, and needs the record from which a cluster is healed.
      XDG_STATE_HOME=$folder/state vaultquake "${words[@]}" &
      run=$!
      # GitLab skips `after_script` when a job times out, and faults would stay. So the command is interrupted in time to
      # heal, and killed in time for `after_script`. RUNNER_SCRIPT_TIMEOUT could not follow each job's own timeout.
      if [ -n "${CI_JOB_TIMEOUT:-}" ]; then
        end=$(($(date -d "${CI_JOB_STARTED_AT:-now}" +%s) + CI_JOB_TIMEOUT))
        reserve=$((CI_JOB_TIMEOUT < 2400 ? CI_JOB_TIMEOUT / 4 : 600))
        for signal in TERM KILL; do
          while kill -0 "$run" 2> /dev/null && [ "$(date +%s)" -lt $((end - reserve)) ]; do sleep 1; done
          kill -s "$signal" "$run" 2> /dev/null || break
          echo "vaultquake: sent SIG$signal, because the job times out in $reserve s; give the job a longer timeout" >&2
          reserve=$((reserve / 2))
        done
      fi
      wait "$run" || exit $?
  after_script:
    - |
      folder=$CI_PROJECT_DIR/.vaultquake/job-$CI_JOB_ID reports=$CI_PROJECT_DIR/vaultquake-reports
      rm -rf "$reports"
      mkdir "$reports"
      if [ -d "$folder/runs" ]; then
        # Undoes what a killed run has left behind.
        XDG_STATE_HOME=$folder/state "$folder/vaultquake/bin/vaultquake" clean "$folder/runs" ||
          echo 'vaultquake: not everything could be cleaned up' >&2
        [ ! -f "$folder/runs/nights.json" ] ||
          install -D -m 644 "$folder/runs/nights.json" "$CI_PROJECT_DIR/.vaultquake/nights/nights.json"
        wanted=(-name '*.html' -o -name '*.md' -o -name junit.xml -o -name result.json -o -name copy.json -o -name to-accept.yaml)
        wanted+=(-o -name 'suite*.json' -o -name assessment.json -o -name fixes.patch -o -path './*/drills/*')
        wanted+=(-o -name slo.json -o -name nights.json -o -name restore.json -o -name migration.json -o -name assessment.sarif)
        [ "${VAULTQUAKE_EVIDENCE:-}" != true ] || wanted=(-true)
        (cd "$folder/runs" && find . -name private -prune -o -type f \( "${wanted[@]}" \) -exec cp --parents -t "$reports" {} +)
        # The file of a suite says what decides the job. Those of its runs would show known and flaky failures too.
        [ ! -f "$reports/junit.xml" ] || find "$reports" -mindepth 2 -name junit.xml -delete
      fi
  artifacts:
    when: always
    expire_in: 30 days
    expose_as: vaultquake
    # Without the last slash, the merge request shows no link.
    paths: [vaultquake-reports/]
    reports:
      junit: [vaultquake-reports/junit.xml, vaultquake-reports/*/junit.xml]
