//! Writes the mix of an audit log as a scenario for a fresh cluster. Each kind of request becomes the
//! workload that does the same there, so the text names no secret, role or client of the log.

use super::lifetimes::Lifetimes;
use super::log_account;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use vaultquake_auditlog::{LoggedOutcome, Operation, Request, Traffic};
use vaultquake_model::error::Result;

const STEADY_S: f64 = 60.0;
/// A slower load would send nothing during the run.
const RATE_MIN: f64 = 1.0 / STEADY_S;
const COMMENTS_MAX: usize = 20;
/// Stands for the logins of methods that need a cloud or a directory.
const ANY_LOGIN: &str = "approle.login";
const CREATE_TOKEN: &str = "request, name: create-token, path: auth/token/create, as: operator";

/// Workloads that need the engines of the blueprint `workflow`.
const OF_WORKFLOW: [&str; 3] = ["transit.", "pki.", "database."];

/// The workload that stands for a request, with its keys.
pub(super) fn workload(request: &Request) -> Option<&'static str> {
    own_workload(request).or(request.is_login().then_some(ANY_LOGIN))
}

fn own_workload(request: &Request) -> Option<&'static str> {
    use Operation::{Create, Delete, List, Patch, Read, Update};
    let path = request.path.as_str();
    let has = |word: &str| path.split('/').skip(1).any(|part| part == word);
    let writes = matches!(request.operation, Create | Update | Patch);
    Some(match (engine(request), request.operation) {
        ("kv" | "generic", List) => {
            "request, name: list, method: LIST, path: \"{mount}/metadata/tenants/{tenant}\""
        }
        ("kv", Read) if has("metadata") && !has("data") => "kv2.metadata",
        ("kv" | "generic", Read) => "kv2.read",
        ("kv" | "generic", Delete) => "kv2.delete",
        ("kv", _)
            if !has("data")
                && ["metadata", "delete", "undelete", "destroy", "config"].into_iter().any(has) =>
        {
            return None;
        }
        ("kv" | "generic", _) if writes => "kv2.write",
        ("approle", _) if path.ends_with("/login") => "approle.login",
        ("userpass", _) if has("login") => "userpass.login",
        ("jwt" | "oidc", _) if path.ends_with("/login") => "jwt.login",
        ("cert", _) if path.ends_with("/login") => "cert.login",
        ("kubernetes", _) if path.ends_with("/login") => "kubernetes.login",
        ("token", _) if has("renew-self") || has("renew") => "token.renew",
        ("token", _) if has("lookup-self") => "request, name: lookup-self, path: auth/token/lookup-self",
        ("token", _) if has("create") || has("create-orphan") => CREATE_TOKEN,
        ("transit", _) if writes && has("encrypt") => "transit.encrypt",
        ("transit", _) if writes && has("decrypt") => "transit.decrypt",
        ("transit", _) if writes && has("rewrap") => "transit.rewrap",
        ("pki", _) if writes && (has("issue") || has("sign")) => "pki.issue",
        ("database", Read) if has("creds") => "database.creds",
        (_, Read) if path.starts_with("sys/internal/ui/mounts/") => {
            "request, name: find-mount, path: \"sys/internal/ui/mounts/{mount}\""
        }
        (_, Read) if path == "sys/mounts" => "request, name: mounts, path: sys/mounts, as: operator",
        _ if path == "sys/capabilities-self" => {
            "request, name: capabilities, path: sys/capabilities-self, body: { paths: \
             [\"{mount}/data/{path}\"] }"
        }
        _ => return None,
    })
}

/// Old logs do not say it. Most mounts have the name of their engine.
fn engine(request: &Request) -> &str {
    let mut parts = request.path.trim_start_matches("auth/").split('/');
    match (request.engine.as_str(), parts.next(), parts.next()) {
        ("", Some("secret"), _) | ("", _, Some("data" | "metadata")) => "kv",
        ("", first, _) => first.unwrap_or_default(),
        (engine, ..) => engine,
    }
}

/// A kind of request without a workload: its operation and the beginning of its path, which names no object.
fn kind(request: &Request) -> String {
    let parts: Vec<&str> = request.path.split('/').collect();
    let kept = if matches!(engine(request), "kv" | "generic" | "cubbyhole") { 1 } else { 2 };
    let kept = parts.len().min(kept + usize::from(parts[0] == "auth"));
    let path = parts[..kept].join("/") + if kept < parts.len() { "/…" } else { "" };
    let path: String = path.chars().take(80).flat_map(char::escape_debug).collect();
    format!("{:?}", request.operation).to_lowercase() + " " + &path
}

/// The rate with three digits.
fn rounded(rate: f64) -> f64 {
    format!("{rate:.2e}").parse().unwrap_or(rate)
}

pub(super) fn scenario(traffic: &Traffic, speed: f64) -> Result<String> {
    let rate_of_one = log_account::rate_of_one(traffic)? * speed;
    let mut lines = BTreeMap::<&str, u64>::new();
    let mut others = BTreeMap::<String, u64>::new();
    let mut failed = 0;
    for request in &traffic.requests {
        match workload(request) {
            _ if matches!(request.outcome, LoggedOutcome::Denied | LoggedOutcome::Failed) => {
                failed += request.times
            }
            Some(workload) => *lines.entry(workload).or_default() += request.times,
            None => *others.entry(kind(request)).or_default() += request.times,
        }
    }
    let rate = |times: u64| rounded(times as f64 * rate_of_one);
    let (mut lines, rare): (Vec<_>, Vec<_>) =
        lines.into_iter().partition(|(_, times)| rate(*times) >= RATE_MIN);
    if lines.is_empty() {
        return Err("no kind of request that has a workload comes once a minute; raise --speed, or send \
                    the log's own requests with `vaultquake run SCENARIO --snapshot FILE --keys FILE \
                    --audit-log LOG`"
            .into());
    }
    lines.sort_by_key(|(_, times)| Reverse(*times));
    let mut text = head(traffic, speed, &lines, failed);
    for &(line, times) in &lines {
        let is_of_line = |request: &Request| workload(request) == Some(line);
        let lifetimes = Lifetimes::new(traffic, is_of_line);
        let replaced =
            traffic.requests.iter().filter(|request| is_of_line(request) && own_workload(request).is_none());
        for kind in replaced.map(kind).collect::<BTreeSet<_>>().iter().take(COMMENTS_MAX) {
            let _ = writeln!(text, "  # This also stands for `{kind}`, whose method has no workload.");
        }
        let creates = line == CREATE_TOKEN;
        if creates || line.ends_with(".login") {
            let noun = if creates { "new tokens" } else { "logins" };
            lifetimes.comments(noun, rate(times), times).iter().for_each(|it| text += &format!("  # {it}\n"));
        } else if line == "database.creds" || line == "pki.issue" {
            text += "  # An audit log does not show how long these live, so the blueprint's TTL applies.\n";
        }
        let ttl = match lifetimes.ttl() {
            ttl if creates => {
                format!(", body: {{ policies: [default], ttl: {} }}", ttl.as_deref().unwrap_or("1h"))
            }
            Some(ttl) => format!(", token_ttl: {ttl}"),
            None => String::new(),
        };
        let rate = rate(times);
        let _ =
            writeln!(text, "  - {{ workload: {line}{ttl}, route: any, rate: {rate}/s, arrivals: poisson }}");
    }
    let rare = rare.into_iter().map(|(workload, times)| (workload.to_owned(), times));
    let mut others: Vec<_> = others.into_iter().chain(rare).collect();
    others.sort_by_key(|(_, times)| Reverse(*times));
    if !others.is_empty() {
        text += "  # Left out, because they are rare or no workload does the same. `workload: request` \
                 sends any request.\n";
    }
    for (kind, times) in others.iter().take(COMMENTS_MAX) {
        let _ = writeln!(text, "  #   {}/s  {kind}", rate(*times));
    }
    if let Some(more) = others.get(COMMENTS_MAX..).filter(|more| !more.is_empty()) {
        let times = more.iter().map(|(_, times)| times).sum();
        let _ = writeln!(text, "  #   {}/s  {} more kinds", rate(times), more.len());
    }
    let writes = lines.iter().any(|(workload, times)| *workload == "kv2.write" && rate(*times) >= 1.0);
    let _ = writeln!(
        text,
        "steady: {STEADY_S}s\n# timeline: [{{ at: 0s, kill: leader, heal_after: 30s }}]\nexpect: \
         [server-sound{}]",
        if writes { ", no-lost-writes" } else { "" }
    );
    Ok(text)
}

/// Everything above the first line of the load.
fn head(traffic: &Traffic, speed: f64, lines: &[(&str, u64)], failed: u64) -> String {
    let total = traffic.total;
    let covered = lines.iter().map(|(_, times)| times).sum::<u64>();
    let first = traffic.first.as_deref().unwrap_or_default();
    let last = traffic.last.as_deref().unwrap_or_default();
    let mut text = format!(
        "# The log has {total} requests of {}, from {first} to {last}.\n\
         # The load stands for {covered} of them ({:.0} %), at their average rates times {speed}.\n",
        vaultquake_model::counted(traffic.identities.len() as u64, "client"),
        covered as f64 * 100.0 / total as f64
    );
    for comment in log_account::comments(traffic, failed) {
        let _ = writeln!(text, "# {comment}");
    }
    let needs_workflow =
        lines.iter().any(|(workload, _)| OF_WORKFLOW.iter().any(|it| workload.starts_with(it)));
    let blueprint = if needs_workflow { "workflow" } else { "alphapulse" };
    text + &format!(
        "name: my-traffic\nsummary: The cluster serves the mix of my audit log.\nblueprint: \
         {blueprint}\nload:\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use Operation::{Delete, List, Read, Update};

    fn traffic(requests: &[(&str, Operation, &str)]) -> Traffic {
        let request = |&(engine, operation, path): &(&str, Operation, &str)| Request {
            identity: None,
            operation,
            namespace: String::new(),
            path: path.into(),
            engine: engine.into(),
            data: Default::default(),
            longest_array: 0,
            wrap_ttl: 0,
            outcome: LoggedOutcome::Succeeded,
            times: 200,
        };
        let first = Some("2026-01-02T03:00:00Z".into());
        let last = Some("2026-01-02T03:01:40Z".into());
        let total = 200 * requests.len() as u64;
        let active = vaultquake_auditlog::ActiveTime { seconds: 100, requests: total };
        Traffic {
            requests: requests.iter().map(request).collect(),
            total,
            active,
            first,
            last,
            ..Traffic::default()
        }
    }

    #[test]
    fn every_kind_gives_a_valid_scenario_that_names_no_secret() {
        let requests = [
            ("kv", Read, "team/kv/data/payroll"),
            ("", Read, "secret/payroll"),
            ("kv", List, "kv/metadata/payroll/"),
            ("kv", Read, "kv/metadata/payroll"),
            ("kv", Update, "kv/data/payroll"),
            ("kv", Delete, "kv/data/payroll"),
            ("kv", Update, "kv/destroy/payroll"),
            ("userpass", Update, "auth/people/login/payroll"),
            ("", Update, "auth/kubernetes/login"),
            ("token", Update, "auth/token/renew-self"),
            ("token", Read, "auth/token/lookup-self"),
            ("token", Update, "auth/token/create/payroll"),
            ("transit", Update, "transit/decrypt/payroll"),
            ("system", Read, "sys/internal/ui/mounts/kv/payroll"),
            ("system", Read, "sys/mounts"),
            ("system", Update, "sys/capabilities-self"),
            ("ssh", Update, "ssh\nname: x/sign/payroll"),
        ];
        let text = scenario(&traffic(&requests), 3.0).unwrap();
        let parsed = vaultquake_scenario::scenario_from_text("mix.yaml".as_ref(), &text);
        assert_eq!(parsed.unwrap_or_else(|errors| panic!("{errors}\n{text}")).load.len(), 14, "{text}");
        assert!(
            text.contains("workload: kv2.read, route: any, rate: 12/s") && !text.contains("payroll"),
            "{text}"
        );
        assert!(text.contains("stands for 3000 of them (88 %)") && text.contains("x/sign/…"), "{text}");
    }

    #[test]
    fn a_log_without_a_rate_or_without_a_workload_is_refused() {
        let unknown = traffic(&[("ssh", Update, "ssh/sign/a")]);
        assert!(scenario(&unknown, 1.0).unwrap_err().to_string().contains("--audit-log LOG"));
        assert!(
            scenario(&Traffic { last: None, ..unknown }, 1.0)
                .unwrap_err()
                .to_string()
                .contains("less than a second")
        );
    }
}
