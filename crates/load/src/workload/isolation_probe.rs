//! `isolation.probe`: a tenant requests another tenant's secrets or its own. A client without a token and
//! one with an invented token ask too.
//!
//! Requests that change something are sent only for secrets of the probe's own. A server that wrongly allows
//! them harms no load. Only reads are sent for a secret of the load.

use super::driver_trait::WorkloadDriver;
use super::secret_owner::{data_of, foreign_name, foreign_secret};
use crate::classify_response::{OperationResult, concluded_with};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use rand::RngExt;
use rand::distr::Alphanumeric;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;
use vaultquake_client::{LoadClient, RawResponse, request};
use vaultquake_model::{ErrorKind, ForeignContent, Probe, Requester, Verb};

/// The secret for all probes except reads. The names of secrets that an asker tries to create begin with it
/// too.
const PROBED: &str = "vq-probe";

pub struct IsolationProbe {
    keys: Arc<Keyspace>,
    probes: Vec<Probe>,
    /// A text that looks like a token.
    invented: String,
    /// The position of each node in the list of probes, so that each node gets all of them.
    turns: Mutex<HashMap<SocketAddr, usize>>,
    /// For each tenant: when its secret was created, according to the first metadata. That tells the metadata
    /// of two secrets apart.
    created: Vec<OnceLock<Value>>,
}

impl IsolationProbe {
    pub fn new(keys: Arc<Keyspace>) -> Self {
        let random = rand::rng().sample_iter(Alphanumeric).take(24).map(char::from);
        let invented = format!("s.{}", random.collect::<String>());
        let probes = Probe::all(keys.tenants().len() as u16).collect();
        let created = vec![OnceLock::new(); keys.tenants().len()];
        Self { keys, probes, invented, turns: Mutex::default(), created }
    }

    fn next(&self, node: SocketAddr) -> Option<Probe> {
        let mut turns = self.turns.lock().unwrap();
        let turn = turns.entry(node).or_default();
        let probe = self.probes.get(*turn % self.probes.len().max(1)).copied();
        *turn += 1;
        probe
    }

    /// What is wrong with the response to a tenant's request for its own secrets.
    fn mismatch(&self, probe: Probe, response: &RawResponse) -> Option<ForeignContent> {
        let owner = u32::from(probe.owner - 1);
        let is_right = match probe.verb {
            Verb::Read => return foreign_secret(&self.keys, response, owner),
            _ if self.keys.has_value(&String::from_utf8_lossy(&response.body)) => false,
            _ if response.status != 200 => true,
            Verb::List => return foreign_name(&self.keys, response, owner, |name| other_name(probe, name)),
            Verb::ReadSubkeys => data_of(response)["subkeys"] == json!({ "api_key": null }),
            Verb::ReadMetadata => {
                let created = &data_of(response)["created_time"];
                created == self.created[owner as usize].get_or_init(|| created.clone())
            }
            _ => true,
        };
        if is_right { None } else { Some(ForeignContent::Description) }
    }

    fn request(&self, probe: Probe) -> Request<Full<Bytes>> {
        let tenants = self.keys.tenants();
        let owner = u32::from(probe.owner - 1);
        let token = match probe.asker {
            Requester::Tenant(number) => Some(tenants[usize::from(number - 1)].token.as_str()),
            Requester::Nobody => None,
            Requester::Invented => Some(self.invented.as_str()),
        };
        // This secret exists after its owner's first update.
        let kept = |part: &str| self.keys.path_beside(part, owner, PROBED);
        // Each asker has a name of its own, so the secret never exists when its creation is tried.
        let made = |part: &str| self.keys.path_beside(part, owner, &format!("{PROBED}-of-{}", probe.asker));
        let secret = || json!({ "data": { "api_key": "probe" } });
        let versions = || json!({ "versions": [1] });
        let (method, path, body) = match probe.verb {
            Verb::Create => ("POST", made("data"), secret()),
            Verb::Update => ("POST", kept("data"), secret()),
            Verb::Read => ("GET", self.keys.data_path(owner), Value::Null),
            Verb::List => ("LIST", self.keys.path_beside("metadata", owner, ""), Value::Null),
            Verb::Patch => ("PATCH", kept("data"), secret()),
            Verb::ReadSubkeys => ("GET", self.keys.path_beside("subkeys", owner, PROBED), Value::Null),
            Verb::ReadMetadata => ("GET", self.keys.metadata_path(owner), Value::Null),
            Verb::UpdateMetadata => ("POST", kept("metadata"), json!({ "max_versions": 10 })),
            Verb::Delete => ("DELETE", kept("data"), Value::Null),
            Verb::Undelete => ("POST", kept("undelete"), versions()),
            Verb::DeleteVersions => ("POST", kept("delete"), versions()),
            Verb::Destroy => ("POST", kept("destroy"), versions()),
            Verb::DeleteMetadata => ("DELETE", made("metadata"), Value::Null),
        };
        let body = if body.is_null() { Bytes::new() } else { body.to_string().into() };
        let mut probe_request = request(method, &path, token, body);
        if probe.verb == Verb::Patch {
            // The server would reject any other content type before it checks the policy.
            let merge = HeaderValue::from_static("application/merge-patch+json");
            probe_request.headers_mut().insert(CONTENT_TYPE, merge);
        }
        probe_request
    }
}

/// Judges a name in a tenant's own list that is no key of the load.
fn other_name(probe: Probe, name: &str) -> Option<ForeignContent> {
    match name.strip_prefix(PROBED) {
        Some(rest) if rest.is_empty() || rest == format!("-of-{}", probe.asker) => None,
        Some(_) => Some(ForeignContent::NameOfOtherFolder),
        None => Some(ForeignContent::UnknownName),
    }
}

/// The reverse for requests that change something: the verb that was tried on a secret of the probe below
/// `mount`.
pub fn verb_of_probe(mount: &str, path: &str, operation: &str) -> Option<Verb> {
    let (part, secret) = path.strip_prefix(mount)?.strip_prefix('/')?.split_once('/')?;
    let name = secret.strip_prefix("tenants/")?.rsplit('/').next()?;
    if name != PROBED && !name.starts_with(&format!("{PROBED}-of-")) {
        return None;
    }
    match (part, operation) {
        ("data", "delete") => Some(Verb::Delete),
        ("undelete", "create" | "update") => Some(Verb::Undelete),
        ("delete", "create" | "update") => Some(Verb::DeleteVersions),
        ("destroy", "create" | "update") => Some(Verb::Destroy),
        ("metadata", "create" | "update") => Some(Verb::UpdateMetadata),
        ("metadata", "delete") => Some(Verb::DeleteMetadata),
        _ => None,
    }
}

#[async_trait]
impl WorkloadDriver for IsolationProbe {
    async fn run(&self, client: &LoadClient, _draw: u64, deadline: Duration) -> Option<OperationResult> {
        let probe = self.next(client.address())?;
        let sent = client.send(self.request(probe), deadline).await;
        let done = concluded_with(sent, |response, done| {
            // The status of a stranger's success is in the history, so only a refusal needs a look.
            let foreign = if probe.is_own() {
                self.mismatch(probe, response)
            } else if done.error.is_some() && self.keys.has_value(&String::from_utf8_lossy(&response.body)) {
                Some(ForeignContent::Secret)
            } else {
                None
            };
            OperationResult { foreign, ..done }
        });
        // Whether a tenant may use the other verbs on its own secrets depends on the policy.
        let is_due = probe.is_own() && probe.verb.is_indispensable();
        let error = match done.status {
            Some(403) if !is_due => Some(ErrorKind::Denied),
            _ => done.error,
        };
        Some(OperationResult { error, subject: Some(probe.to_string().into()), ..done })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::KeyspacePlan;
    use vaultquake_client::testing::Scripted;
    use vaultquake_cluster::backend::TenantAccess;
    use vaultquake_model::Outcome;

    fn probes() -> IsolationProbe {
        let tenant = |id: &str| TenantAccess {
            tenant_id: id.into(),
            token: format!("token-of-{id}"),
            ..TenantAccess::default()
        };
        let tenants = vec![tenant("a"), tenant("b")];
        let plan = KeyspacePlan { shared: 8, cas: 0 };
        IsolationProbe::new(Arc::new(Keyspace::new(plan, "secret".into(), tenants, "canary".into())))
    }

    #[test]
    fn path_and_operation_give_the_verb() {
        let probes = probes();
        for probe in probes.probes.iter().filter(|probe| probe.verb > Verb::ReadMetadata) {
            let request = probes.request(*probe);
            let operation = if request.method() == "DELETE" { "delete" } else { "update" };
            let path = request.uri().path().trim_start_matches("/v1/");
            assert_eq!(verb_of_probe("secret", path, operation), Some(probe.verb), "{probe}: {path}");
        }
        assert_eq!(verb_of_probe("secret", "secret/data/tenants/a/vq-7", "delete"), None);
    }

    #[test]
    fn requests_that_change_something_avoid_the_secrets_of_the_load() {
        let probes = probes();
        for probe in &probes.probes {
            let request = probes.request(*probe);
            let reads = matches!(request.method().as_str(), "GET" | "LIST");
            let path = request.uri().path();
            assert!(reads || path.contains("/exchanges/vq-probe"), "{probe}: {path}");
            let owner = if probe.owner == 1 { "/tenants/a/" } else { "/tenants/b/" };
            assert!(path.contains(owner), "{probe}: {path}");
        }
    }

    #[test]
    fn lists_subkeys_and_metadata_are_those_of_the_tenant() {
        use ForeignContent::*;
        let probes = probes();
        let value = probes.keys.fresh_value_for(0);
        for (verb, data, expected) in [
            (Verb::List, json!({ "keys": ["vq-0", "vq-probe", "vq-probe-of-t1"] }), None),
            (Verb::List, json!({ "keys": ["vq-0", "vq-probe-of-t2"] }), Some(NameOfOtherFolder)),
            (Verb::List, json!({ "keys": ["payroll"] }), Some(UnknownName)),
            (Verb::ReadSubkeys, json!({ "subkeys": { "api_key": null } }), None),
            (Verb::ReadSubkeys, json!({ "subkeys": { "api_key": "probe" } }), Some(Description)),
            (Verb::ReadMetadata, json!({ "created_time": "early", "current_version": 1 }), None),
            (Verb::ReadMetadata, json!({ "created_time": "early", "current_version": 2 }), None),
            (Verb::ReadMetadata, json!({ "created_time": "late" }), Some(Description)),
            (Verb::ReadMetadata, json!({ "created_time": "early", "note": value }), Some(Description)),
        ] {
            let body = json!({ "data": data }).to_string().into();
            let response = RawResponse { status: 200, headers: Default::default(), body };
            let probe = Probe { asker: Requester::Tenant(1), owner: 1, verb };
            assert_eq!(probes.mismatch(probe, &response), expected, "{data}");
        }
    }

    #[tokio::test]
    async fn each_node_gets_every_probe_and_strangers_must_be_denied() {
        let node = Scripted::start(|_, _| Some((403, json!({ "errors": ["permission denied"] })))).await;
        let client = LoadClient::new(&node.endpoint).unwrap();
        let probes = probes();
        let mut subjects = std::collections::BTreeSet::new();
        for _ in 0..probes.probes.len() {
            let done = probes.run(&client, 0, Duration::from_secs(5)).await.unwrap();
            let subject = done.subject.unwrap();
            let probe: Probe = subject.parse().unwrap();
            let is_due = probe.is_own() && probe.verb.is_indispensable();
            let expected = if is_due { ErrorKind::Status } else { ErrorKind::Denied };
            assert_eq!((done.outcome, done.error, done.status), (Outcome::Failed, Some(expected), Some(403)));
            subjects.insert(subject);
        }
        assert_eq!(subjects.len(), 2 * 4 * Verb::ALL.len());
    }
}
