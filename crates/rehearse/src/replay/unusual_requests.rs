//! Quirks in the requests of some clients, which neither a policy nor a log shows. Servers clean a path, and
//! respond at some, before they audit.

use super::compared_server::{Server, for_each};
use super::engine_requests::{Objects, kind_of};
use super::read_access_config::Survey;
use super::request::{MADE_UP, Operation, Purpose, Request};
use super::request_order::secret_of;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use vaultquake_auditlog::{self as auditlog, Traffic};

/// No audit log has these.
const OF_MONITORING: [&str; 3] = ["sys/health", "sys/seal-status", "sys/leader"];
/// The plan has a step for these.
const OF_EMERGENCIES: [&str; 2] = ["sys/rekey/init", "sys/generate-root/attempt"];
const DOUBLED_SLASH: &str = "with a doubled slash";
const DOTS: &str = "with `..` in the path";
const LARGE_VALUE: &str = "with a value of 1.2 MB";
const LONG_LIST: &str = "with a list of 20,000 items";
const LARGE_SECRET_BYTES: usize = 1_000_000;

/// What audit logs say about the unusual requests.
#[derive(Default)]
pub struct Usage {
    /// Such as `pki/sign-verbatim`; `None` without logs, or with damaged ones.
    endpoints: Option<BTreeSet<String>>,
    /// A log hashes values, so only the store shows their size. A secret that cannot be read may be large.
    writes_large_secrets: bool,
}

fn endpoint<'p>(path: &'p str, survey: &Survey) -> &'p str {
    if is_policy(path) { "sys/policies" } else { kind_of(path, survey).trim_end_matches('/') }
}

fn is_policy(path: &str) -> bool {
    path.contains("sys/policies/acl/") || path.contains("sys/policy/")
}

fn full_path(logged: &auditlog::Request) -> String {
    format!("{}{}", logged.namespace, logged.path)
}

fn used_endpoints(traffic: &Traffic, survey: &Survey) -> Option<BTreeSet<String>> {
    let endpoints = traffic.requests.iter().map(|logged| endpoint(&full_path(logged), survey).to_owned());
    if traffic.damaged_files.is_empty() && traffic.damaged_lines == 0 {
        Some(endpoints.collect())
    } else {
        None
    }
}

impl Usage {
    pub async fn new(traffic: &Traffic, server: &Server, survey: &Survey) -> Self {
        use auditlog::Operation::{Create, Patch, Update};

        let writes =
            traffic.requests.iter().filter(|logged| matches!(logged.operation, Create | Update | Patch));
        let secrets: BTreeSet<_> =
            writes.map(full_path).filter(|path| secret_of(path, survey).is_some()).collect();
        let is_large = async |path: String| {
            server.read(&path).await.is_none_or(|secret| secret.to_string().len() > LARGE_SECRET_BYTES)
        };

        Self {
            endpoints: used_endpoints(traffic, survey),
            writes_large_secrets: for_each(secrets, &is_large).await.contains(&true),
        }
    }

    /// See [`vaultquake_model::rehearsal::Difference::is_unused`].
    pub fn lacks(&self, request: &Request, survey: &Survey) -> bool {
        let path = &&*request.path;
        match (&*request.variant, &self.endpoints) {
            _ if request.purpose != Purpose::Habit => false,
            (DOUBLED_SLASH | DOTS, _) => true,
            _ if OF_EMERGENCIES.contains(path) => true,
            _ if OF_MONITORING.contains(path) || request.namespace_header.is_some() => false,
            (_, None) => false,
            (LARGE_VALUE, _) => !self.writes_large_secrets,
            // The lists of a log are replayed with their length.
            (LONG_LIST, _) => true,
            (_, Some(used)) => !used.contains(endpoint(path, survey)),
        }
    }
}

fn habit(operation: Operation, path: impl Into<String>, variant: &str, body: Value) -> Request {
    Request { purpose: Purpose::Habit, variant: variant.to_owned(), ..Request::new(operation, path, body) }
}

pub fn without_token() -> impl Iterator<Item = Request> {
    OF_MONITORING.into_iter().chain(OF_EMERGENCIES).map(|path| habit(Operation::Read, path, "", Value::Null))
}

pub fn with_token(survey: &Survey, objects: &Objects) -> Vec<Request> {
    let stores = || survey.mounts.values().filter(|mount| mount.is_kv());
    let secret = stores().find_map(|mount| objects.starting_with(&mount.path).next()).unwrap_or("sys/mounts");
    let (first, rest) = secret.split_once('/').unwrap_or_default();
    let read = |path: String, variant| habit(Operation::Read, path, variant, Value::Null);
    let hash = |variant, body| habit(Operation::Update, "sys/tools/hash", variant, body);
    let wrapped = Request { wrap_ttl_s: 60, ..Request::bare(Operation::Read, secret) };
    let unwrap = Request::using(Operation::Update, "sys/wrapping/unwrap", json!({}));
    let mut habits = vec![
        read(format!("{first}//{rest}"), DOUBLED_SLASH),
        read(format!("{first}/{MADE_UP}/../{rest}"), DOTS),
        Request {
            namespace_header: Some(MADE_UP),
            ..read(secret.to_owned(), "with the header of a namespace that does not exist")
        },
        hash(LARGE_VALUE, json!({ "input": "A".repeat(1_200_000) })),
        hash(LONG_LIST, json!({ "input": "", "batch_input": vec!["a"; 20_000] })),
        Request { before: Some(Box::new(wrapped)), ..unwrap },
    ];
    for mount in survey.mounts.values().filter(|mount| !mount.is_auth) {
        let uses = objects.starting_with(&mount.path).flat_map(|path| objects.uses(path).first());
        if let Some(used) = uses.into_iter().find(|used| used.operation == Operation::Update) {
            habits.push(Request {
                path: format!("{}/", used.path),
                ..used.habit("with a slash at the end", Value::Null)
            });
        }
    }
    if let Some(mount) = stores().max_by_key(|mount| objects.starting_with(&mount.path).count()) {
        let folder = format!("{}{}", mount.path, if mount.is_versioned { "metadata/" } else { "" });
        habits.push(habit(Operation::List, folder, "with a limit", json!({ "limit": 1 })));
    }
    habits
}

/// The upload of a policy by a client that may write it.
pub fn of_policies(path: &str) -> Option<Request> {
    let text = format!("path \"{MADE_UP}\" {{\n  capabilities = [\"read\"]\n  capabilities = [\"list\"]\n}}");
    if !is_policy(path) {
        return None;
    }
    Some(habit(Operation::Update, path, "with a repeated attribute", json!({ "policy": text })))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_requests_of_an_emergency_are_probes_even_without_a_log() {
        let unused = without_token().filter(|request| Usage::default().lacks(request, &Survey::default()));
        assert_eq!(
            unused.map(|request| request.path).collect::<Vec<_>>(),
            ["sys/rekey/init", "sys/generate-root/attempt"]
        );
    }

    #[test]
    fn a_log_speaks_only_for_what_it_could_show() {
        let unused = |usage: Usage| {
            [("pki/sign", ""), ("pki/sign-verbatim", ""), ("sys/health", ""), ("sys/tools/hash", LARGE_VALUE)]
                .map(|(path, variant)| {
                    usage.lacks(&habit(Operation::Update, path, variant, Value::Null), &Survey::default())
                })
        };
        let logged = |writes_large_secrets| Usage {
            endpoints: Some(["pki/sign".into()].into()),
            writes_large_secrets,
        };
        assert_eq!(unused(Usage::default()), [false; 4]);
        assert_eq!(unused(logged(false)), [false, true, false, true]);
        assert_eq!(unused(logged(true)), [false, true, false, false]);
    }

    #[test]
    fn a_damaged_log_proves_no_endpoint_unused() {
        let used = |damaged_lines| {
            used_endpoints(&Traffic { damaged_lines, ..Traffic::default() }, &Survey::default())
        };
        assert_eq!([used(0), used(1)], [Some(BTreeSet::new()), None]);
    }
}
