# The nightly suite. See examples/ci/README.md. Create a schedule for it under Build > Pipeline schedules.
include:
  # A file of each release. Copy it beside this one.
  - local: vaultquake.gitlab-ci.yml

nightly:
  extends: .vaultquake
  variables:
    # Set VAULTQUAKE_RELEASE here or in the project's settings: the URL of the folder with the files of a release.
    # Add `--server vault@1.21.1` to test HashiCorp Vault instead of OpenBao.
    VAULTQUAKE_ARGUMENTS: run nightly
    VAULTQUAKE_EVIDENCE: "true"
    # With `--like`, a night compares your files with those of an earlier commit.
    GIT_DEPTH: "0"
    # Five minutes less than `timeout`, so that `after_script` also runs if the script hangs.
    RUNNER_SCRIPT_TIMEOUT: 75m
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      when: manual
      allow_failure: true
  # The suite ends within an hour.
  timeout: 80 minutes
  # An inconclusive night is only a warning.
  allow_failure:
    exit_codes: [2]
  after_script:
    - !reference [.vaultquake, after_script]
    # A note needs a token with the scope `api`, in the masked variable NOTE_TOKEN.
    - |
      if [ -n "${CI_MERGE_REQUEST_IID:-}" ] && [ -n "${NOTE_TOKEN:-}" ] && [ -f vaultquake-reports/summary.md ]; then
        curl --fail --silent --show-error --output /dev/null --header "PRIVATE-TOKEN: $NOTE_TOKEN" \
          --data-urlencode "body@vaultquake-reports/summary.md" \
          "$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
      fi
