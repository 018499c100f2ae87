//! Logins, pollers and jobs, several at once on one node, with TTLs of a few seconds.

use super::HEAD;
use super::known_bugs::{self, summary_of};
use crate::harness::{Running, finish, place, result, vaultquake};
use libtest_mimic::Failed;
use std::fs;
use std::path::Path;
use vaultquake_client::certificates::RunCa;
use vaultquake_model::RunResult;

const LOAD: &str = "nodes: 1\nload: [{ workload: kv2.write, route: leader, rate: 10/s }]\n";
const FUNCTIONS: &str = r#"
api() { path=$1; shift; curl -fsS -m 3 -H "X-Vault-Token: $token" "$VAULT_ADDR/v1/$path" "$@"; }
log_in() { token=; response=$(api "$@") && token=$(echo "$response" | jq -r .auth.client_token); }
approle() { log_in auth/approle/login -d "{\"role_id\": \"$VAULT_ROLE_ID\", \"secret_id\": \"$VAULT_SECRET_ID\"}"; }
with_jwt() { log_in "auth/$1/login" -d "{\"role\": \"shop\", \"jwt\": \"$2\"}"; }
read_secret() { api secret/data/shop -o /dev/null; }
log_out() { api auth/token/revoke-self -X POST; }
"#;

fn write_scripts(directory: &Path, scripts: &[(&str, &str)]) -> Result<(), Failed> {
    fs::write(directory.join("kv.yaml"), "secret/data/shop: { api_key: test, pin: 0123, country: NO }")?;
    for (name, script) in scripts {
        fs::write(directory.join(format!("{name}.sh")), format!("{FUNCTIONS}{script}\n"))?;
    }
    Ok(())
}

/// Each of these applications has a violation with these words, and no other application has one.
#[track_caller]
fn expect_violations(result: &RunResult, expected: &[(&str, &str)]) {
    let found = result.invariants.iter().flat_map(|row| &row.violations);
    let found: Vec<_> = found.filter_map(|it| it.summary.split_once(' ')).collect();
    for (application, words) in expected {
        assert!(found.iter().any(|it| it.0 == *application && it.1.contains(words)), "{words}: {found:#?}");
    }
    assert!(
        found.iter().all(|it| expected.iter().any(|(application, _)| it.0 == *application)),
        "{found:#?}"
    );
}

pub fn logins() -> Result<(), Failed> {
    let directory = place("logins");
    let own = RunCa::create(&directory.join("own"))?.identity(&["host".into()])?;
    fs::write(directory.join("host.pem"), own.certificate + &own.key)?;
    fs::write(
        directory.join("sign.yaml"),
        "pki/sign/web: {}\nssh/sign/web: {}\nsigning/sign/web: {}\nsigning/verify/web:",
    )?;
    let in_pod = r#"cat /var/run/secrets/kubernetes.io/serviceaccount/token || cat "$VQ_JWT_FILE""#;
    let pod = format!(
        r#"cp "$REQUESTS_CA_BUNDLE" bundle.pem
        while :; do with_jwt k8s "$({in_pod})" && api secret/data/shop -o secret.json; log_out; sleep 1; done"#
    );
    let stale =
        r#"jwt=$(cat "$JWT"); while :; do with_jwt jwt "$jwt" && read_secret && log_out; sleep 1; done"#;
    let host = r#"while :; do
        log_in auth/cert/login -X POST --cert host.pem && read_secret
        api auth/token/renew-self -X POST -o /dev/null; log_out; sleep 1; done"#;
    let signer = r#"openssl req -new -newkey rsa:2048 -nodes -keyout key.pem -subj /CN=web -out web.csr
        approle && api ssh/sign/web -o ssh.json -d '{"valid_principals": "deploy",
          "public_key": "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINdamAGCsQq31Uv+08lkBzoO4XLz2qYjJa8CGmj3B1Ea"}'
        api signing/sign/web -o transit.json -d '{"input": "aGk="}'
        api pki/sign/web -o /dev/null -d "$(jq -Rs '{csr: .}' web.csr)"; sleep 600"#;
    write_scripts(&directory, &[("pod", &pod), ("stale", stale), ("host", host), ("signer", signer)])?;
    let scenario = r#"
lease_ttl: 6s
applications:
  - { id: pod, command: [sh, pod.sh], secrets: kv.yaml, login: { kubernetes: shop, mount: k8s, account_ttl: 9s } }
  - id: stale
    command: [sh, stale.sh]
    secrets: kv.yaml
    login: { jwt: shop, token_file_in: JWT, account_ttl: 9s }
    recovers_within: 3s
  - { id: host, command: [sh, host.sh], secrets: kv.yaml, login: { cert: host.pem } }
  - { id: signer, command: [sh, signer.sh], secrets: sign.yaml, recovers_within: 1s }
steady: 18s
recovery: { hold: 1s }
expect: [app-recovers]
"#;
    fs::write(directory.join("scenario.yaml"), format!("{HEAD}{LOAD}{scenario}"))?;
    let mut command = vaultquake();
    command.current_dir(&directory).args(["run", "scenario.yaml", "--out", "out"]);
    let run =
        finish(Running::start(&directory, command.env("REQUESTS_CA_BUNDLE", directory.join("own/ca.pem"))));
    run.ended.expect_code(1);
    expect_violations(
        &result(&run.folder),
        &[
            ("stale", "because its JWT had expired"),
            ("host", "because it showed no client certificate"),
            ("signer", "The certificate expired"),
        ],
    );
    let secret = fs::read_to_string(directory.join("secret.json"))?;
    assert!(secret.contains(r#""pin":"0123""#) && secret.contains(r#""country":"NO""#), "{secret}");
    assert!(fs::read_to_string(directory.join("ssh.json"))?.contains("signed_key"));
    assert!(fs::read_to_string(directory.join("transit.json"))?.contains("signature"));
    assert!(fs::read_to_string(directory.join("bundle.pem"))?.contains(&own.ca));
    let log = fs::read_to_string(run.folder.private().join("clients/pod/log"))?;
    assert!(!log.contains("No such file"), "the token is not where a pod has it: {log}");
    Ok(())
}

/// With a TTL of a few seconds, all of these pollers look alike. The token of `trusts` expires between
/// its reads.
pub fn long_lived_tokens() -> Result<(), Failed> {
    let directory = place("long-lived-tokens");
    let by_the_clock = |on_error: &str| {
        format!(
            r#"until=0; while :; do
            [ $(date +%s) -lt $until ] || {{ approle && until=$(($(date +%s) + $(echo "$response" | jq .auth.lease_duration) - 2)); }}
            read_secret || {on_error}; sleep 3; done"#
        )
    };
    let leaks = "while :; do approle && sleep 2.5 && read_secret; sleep 0.5; done";
    let fetches =
        "token=$VAULT_TOKEN; while :; do api database/creds/workflow-readonly -o /dev/null; sleep 3; done";
    write_scripts(
        &directory,
        &[
            ("leaks", leaks),
            ("fetches", fetches),
            ("reuses", &by_the_clock("until=0")),
            ("trusts", &by_the_clock(":")),
        ],
    )?;
    let scenario = r#"
lease_ttl: 4s
applications:
  - { id: leaks, command: [sh, leaks.sh], secrets: kv.yaml, approle: { token_ttl: 4s }, recovers_within: 8s }
  - { id: reuses, command: [sh, reuses.sh], secrets: kv.yaml, approle: { token_ttl: 4s }, recovers_within: 8s }
  - { id: trusts, command: [sh, trusts.sh], secrets: kv.yaml, approle: { token_ttl: 3s }, recovers_within: 8s }
  - { id: fetches, command: [sh, fetches.sh], token_period: 1h }
steady: 14s
timeline: [{ at: 0s, revoke-logins: all }]
recovery: { hold: 12s }
expect: [app-no-pile-up]
"#;
    let run = finish(Running::scenario(&directory, &format!("{HEAD}{LOAD}{scenario}")));
    run.ended.expect_code(1);
    let result = result(&run.folder);
    expect_violations(
        &result,
        &[
            ("leaks", "a new login for each read"),
            ("trusts", "did not log in again"),
            ("fetches", "got a new lease"),
        ],
    );
    assert!(summary_of(&result, "reuses").contains("needs the cluster every"), "{}", run.ended.all());
    Ok(())
}

pub fn jobs() -> Result<(), Failed> {
    let directory = place("jobs");
    let locks = "mkdir lock && approle && read_secret && rmdir lock";
    write_scripts(
        &directory,
        &[
            ("sound", "approle && read_secret"),
            ("prints", "approle && read_secret && echo $token"),
            ("hides", "approle; read_secret; :"),
            ("locks", locks),
        ],
    )?;
    let logs = known_bugs::folder().join("startup-reader-logs-request-headers.py");
    let scenario = format!(
        r#"
applications:
  - {{ id: sound, command: [sh, sound.sh], secrets: kv.yaml }}
  - {{ id: prints, command: [sh, prints.sh], secrets: kv.yaml }}
  - {{ id: may-print, command: [sh, prints.sh], secrets: kv.yaml, prints_token: true }}
  - {{ id: hides, command: [sh, hides.sh], secrets: kv.yaml }}
  - {{ id: locks, command: [sh, locks.sh], secrets: kv.yaml, kind: job }}
  - {{ id: logs, command: [python3, {logs:?}], secrets: kv.yaml, token_period: 1h }}
steady: 8s
timeline: [{{ at: 0s, seal: all, heal_after: 6s, aim: start }}]
recovery: {{ hold: 8s }}
expect: [app-recovers]
"#
    );
    let run = finish(Running::scenario(&directory, &format!("{HEAD}{LOAD}{scenario}")));
    run.ended.expect_code(1);
    let result = result(&run.folder);
    let expected = [
        ("hides", "ended with exit code 0"),
        ("locks", "3 runs in a row"),
        ("logs", "printed a token"),
        ("prints", "on a healthy cluster"),
    ];
    expect_violations(&result, &expected);
    assert!(summary_of(&result, "sound").contains("its scheduler has to repeat it"), "{}", run.ended.all());
    Ok(())
}
