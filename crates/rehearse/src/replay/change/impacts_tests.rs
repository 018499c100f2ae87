//! What follows from each kind of edit, without an audit log, with one that shows no use, and with one that
//! does.

use super::evidence::Evidence;
use super::logged_use::{LoggedUse, Use};
use super::object::{Object, Subject};
use super::store::Change;
use crate::replay::client_identity::Client;
use crate::replay::engine_requests::Objects;
use crate::replay::policy_parser::rules;
use crate::replay::policy_requests::Rules;
use crate::replay::read_access_config::{Mount, Policy, Role, Survey};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use vaultquake_model::rehearsal::ImpactKind::{
    self, Gained, Inferred, Lost, MayGain, Tried, Undecided, Unused,
};

const ROLE: &str = "auth/approle/role/shop";

/// A side that is null does not exist.
fn object(subject: Subject, path: &str, sides: [Value; 2]) -> Object {
    let exists = sides.each_ref().map(|side| !side.is_null());
    Object { subject, path: path.into(), entries: Vec::new(), exists, stored: sides.clone(), returned: sides }
}

fn mount(plugin: &str, path: &str) -> Mount {
    let is_auth = path.starts_with("auth/");
    Mount {
        plugin: plugin.into(),
        path: path.into(),
        is_auth,
        default_ttl_s: 3600,
        max_ttl_s: 86_400,
        ..Mount::default()
    }
}

fn role(settings: &Value) -> Role {
    Role {
        mount: mount("approle", "auth/approle/"),
        path: ROLE.into(),
        name: "shop".into(),
        settings: settings.clone(),
    }
}

fn request_to(path: &str) -> Use {
    let mut used = Use::default();
    used.path = path.into();
    used
}

fn login() -> Use {
    let mut used = request_to("auth/approle/login");
    used.role = Some(ROLE.into());
    used.is_login = true;
    used
}

/// What is known beside the object.
#[derive(Default)]
struct Cluster {
    surveys: [Survey; 2],
    clients: Vec<Client>,
    log: Option<LoggedUse>,
    tried: BTreeSet<(&'static str, &'static str)>,
}

impl Cluster {
    fn with_log(self, requests: Vec<Use>) -> Self {
        Self { log: Some(LoggedUse::of_requests(requests)), ..self }
    }

    fn with_role(mut self, sides: &[Value; 2]) -> Self {
        for (survey, settings) in self.surveys.iter_mut().zip(sides) {
            survey.roles.insert(ROLE.into(), role(settings));
        }
        self
    }

    fn impacts(self, object: &Object) -> Vec<ImpactKind> {
        let change = Change {
            objects: Vec::new(),
            surveys: self.surveys,
            quotas: Default::default(),
            other_texts: String::new(),
            entries: 1,
        };
        let objects = Objects::default();
        let rules = Rules::new(&change.surveys[0], &change.surveys[1], &objects);
        let evidence = Evidence {
            change: &change,
            rules: &rules,
            clients: &self.clients,
            log: self.log.as_ref(),
            tried: self.tried,
        };
        evidence.edit(object).impacts.iter().map(|impact| impact.kind).collect()
    }
}

fn without_log(object: &Object) -> Vec<ImpactKind> {
    Cluster::default().impacts(object)
}

fn with_log(object: &Object, request: Use) -> Vec<ImpactKind> {
    Cluster::default().with_log(vec![request]).impacts(object)
}

fn secret(before: Value, after: Value) -> Object {
    object(Subject::Secret(mount("kv", "secret/"), "db".into()), "secret/db", [before, after])
}

#[test]
fn a_removal_is_harmless_only_if_the_log_shows_no_use() {
    let removed_secret = secret(json!({ "password": "a" }), Value::Null);
    let lost_field = secret(json!({ "password": "a", "user": "b" }), json!({ "password": "a" }));
    let paths = [Some("secret/".to_owned()), None];
    let removed_mount =
        object(Subject::Mount(paths), "sys/mounts/secret", [json!({ "type": "kv" }), Value::Null]);
    for removed in [removed_secret, lost_field, removed_mount] {
        assert_eq!(without_log(&removed), [Undecided]);
        assert_eq!(with_log(&removed, request_to("other/db")), [Unused]);
        assert_eq!(with_log(&removed, request_to("secret/db")), [Lost]);
    }
}

#[test]
fn a_new_value_of_a_secret_must_have_the_shape_of_the_old_one() {
    let changed_to =
        |value: Value| without_log(&secret(json!({ "password": "a" }), json!({ "password": value })));
    assert_eq!(changed_to(json!("b")), [Inferred]);
    for other_shape in [json!(" "), json!(7), json!(["a"])] {
        assert_eq!(changed_to(other_shape), [Undecided]);
    }
}

#[test]
fn an_entry_that_nothing_is_known_about_is_undecided() {
    let mut unread = object(Subject::Role, ROLE, [json!({ "token_ttl": 60 }), json!({ "token_ttl": 60 })]);
    unread.stored[1] = Value::Null;
    assert_eq!(without_log(&unread), [Undecided]);
    assert_eq!(
        without_log(&object(Subject::Other(None), "core/new", [Value::Null, json!("e30=")])),
        [Undecided]
    );
}

#[test]
fn a_lease_may_be_renewed_but_not_ended() {
    let ending = |year: u16| json!({ "expire_time": format!("{year}-01-01T00:00:00Z") });
    let lease = |sides| without_log(&object(Subject::Lease, "database/creds/shop", sides));
    assert_eq!(lease([ending(2200), ending(2201)]), [Inferred]);
    assert_eq!(lease([ending(2001), Value::Null]), [Inferred]);
    assert_eq!(lease([ending(2200), Value::Null]), [Lost]);
    assert_eq!(lease([ending(2200), ending(2199)]), [Undecided]);
}

#[test]
fn a_new_token_is_a_gain_unless_it_can_do_nothing() {
    let added = |policies: Value| {
        without_log(&object(Subject::Token, "auth/token", [Value::Null, json!({ "policies": policies })]))
    };
    assert_eq!(added(json!(["default"])), [Inferred]);
    assert_eq!(added(json!(["admin", "default"])), [Gained]);
}

#[test]
fn the_last_secret_id_of_a_role_in_use_is_a_loss() {
    let removed = |is_last: bool| {
        let secret_id = object(Subject::SecretId(ROLE.into(), is_last), ROLE, [json!({}), Value::Null]);
        Cluster::default().with_role(&[json!({}), json!({})]).with_log(vec![login()]).impacts(&secret_id)
    };
    assert_eq!(removed(true), [Lost]);
    assert_eq!(removed(false), [Undecided]);
}

fn role_changed(before: Value, after: Value) -> Vec<ImpactKind> {
    let sides = [before, after];
    Cluster::default().with_role(&sides).impacts(&object(Subject::Role, ROLE, sides))
}

#[test]
fn shorter_tokens_need_a_log_and_endless_ones_are_a_gain() {
    assert_eq!(role_changed(json!({ "token_ttl": 600 }), json!({ "token_ttl": 60 })), [Undecided]);
    assert_eq!(role_changed(json!({ "token_ttl": 60 }), json!({ "token_ttl": 600 })), [Inferred]);
    assert_eq!(role_changed(json!({ "token_period": 0 }), json!({ "token_period": 3600 })), [Gained]);
}

#[test]
fn other_networks_can_lose_and_gain_at_once() {
    let bound_to = |network: &str| json!({ "token_bound_cidrs": [network] });
    let from_a_subnet_to = |network| role_changed(bound_to("10.1.0.0/16"), bound_to(network));
    assert_eq!(from_a_subnet_to("10.0.0.0/8"), [Gained]);
    assert_eq!(from_a_subnet_to("10.1.1.0/24"), [Undecided]);
    assert_eq!(from_a_subnet_to("10.2.0.0/16"), [Undecided, Gained]);
}

#[test]
fn a_rotated_key_is_undecided_where_clients_compute_with_it() {
    let sides = [json!({ "keys": { "1": "a" } }), json!({ "keys": { "1": "a", "2": "b" } })];
    let key = object(
        Subject::InEngine(mount("transit", "transit/"), "orders".into()),
        "transit/keys/orders",
        sides,
    );
    assert_eq!(with_log(&key, request_to("transit/encrypt/orders")), [Inferred]);
    for endpoint in ["hmac", "sign", "export/encryption-key"] {
        assert_eq!(
            with_log(&key, request_to(&format!("transit/{endpoint}/orders"))),
            [Undecided],
            "{endpoint}"
        );
    }
}

/// The policy `app` with one rule on each side, and a role that has it.
fn with_policy(capabilities: [&str; 2]) -> (Cluster, Object) {
    let settings = json!({ "token_policies": ["app"] });
    let mut cluster = Cluster::default().with_role(&[settings.clone(), settings.clone()]);
    cluster.clients.push(Client::of_role(&role(&settings)));
    let texts = capabilities.map(|list| format!("path \"secret/*\" {{ capabilities = [{list}] }}"));
    for (survey, text) in cluster.surveys.iter_mut().zip(&texts) {
        let policy = Policy { namespace: String::new(), text: text.clone(), rules: rules(text).unwrap() };
        survey.policies.insert("app".into(), policy);
    }
    let sides = texts.map(|text| json!({ "Raw": text }));
    (cluster, object(Subject::Policy("app".into()), "sys/policies/acl/app", sides))
}

#[test]
fn a_changed_rule_that_no_request_tries_is_no_proof() {
    let narrower = [r#""read", "list""#, r#""read""#];
    let (cluster, policy) = with_policy(narrower);
    assert_eq!(cluster.impacts(&policy), [Tried, Undecided]);

    let (cluster, policy) = with_policy([narrower[1], narrower[0]]);
    assert_eq!(cluster.impacts(&policy), [Tried, MayGain]);

    let (cluster, policy) = with_policy(narrower);
    assert_eq!(Cluster { tried: [("app", "secret/*")].into(), ..cluster }.impacts(&policy), [Tried]);

    let (cluster, policy) = with_policy(narrower);
    assert_eq!(Cluster { clients: Vec::new(), ..cluster }.impacts(&policy), [Inferred]);
}
