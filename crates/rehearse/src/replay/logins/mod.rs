//! Makes a credential for each role that can have one in the copy, and the logins that must pass and must
//! not.
//!
//! Nobody has the clients' own credentials. So the copy gets new secret ids and passwords, and trusts a
//! signing key, a certificate authority and a Kubernetes API of ours. The roles and their restrictions stay
//! as they are.

mod certificate;
mod jwt;

use crate::json::members;
use crate::replay::audit_replay::{Logged, Sender};
use crate::replay::compared_server::{Server, for_each};
use crate::replay::networks::Networks;
use crate::replay::read_access_config::{Mount, Role, Survey};
use crate::replay::request::{MADE_UP, Operation, Purpose, Request, first_filled, strings};
use certificate::Authority;
use jwt::Issuer;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};
use vaultquake_cluster::services::Kubernetes;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::Gap;

/// Hashing a password takes a server a tenth of a second, and each user needs nine.
const PASSWORDS_MAX: usize = 200;
/// Reserved for documentation. Requests only claim to come from it.
const FOREIGN_ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1));
const VALID_S: i64 = 7 * 24 * 3600;

pub struct Logins {
    /// By the path of the role. The first one must pass.
    pub of_role: BTreeMap<String, Vec<Request>>,
    /// By the number of a logged login: ours, with what is known of its credential and its parameters.
    pub as_logged: BTreeMap<usize, Request>,
    authority: Authority,
    /// The settings in which the copy trusts us, by their path.
    trust: Vec<(String, Value)>,
    /// Both sides ask it for as long as this value lives.
    kubernetes: Kubernetes,
}

struct Credentials<'c> {
    server: &'c Server,
    issuer: Issuer,
    authority: Authority,
    kubernetes: Kubernetes,
    trust: RefCell<Vec<(String, Value)>>,
}

impl Logins {
    pub async fn prepare(server: &Server, survey: &mut Survey) -> Result<Self> {
        let made = Credentials {
            server,
            issuer: Issuer::new()?,
            authority: Authority::new(survey)?,
            kubernetes: Kubernetes::start(None).await?,
            trust: RefCell::default(),
        };
        let mut of_role = BTreeMap::new();
        // A token role needs no credential. It is used like the role of an engine.
        for mount in survey.mounts.clone().values().filter(|mount| mount.is_auth && mount.plugin != "token") {
            let roles: Vec<Role> =
                survey.roles.values().filter(|role| role.mount.path == mount.path).cloned().collect();
            let (roles, left_out) = within_limit(mount, roles);
            left_out.iter().for_each(|role| survey.note(Gap::TooManyPasswords, &role.path));
            let config = if roles.is_empty() { None } else { made.trust(mount, &roles).await };
            let logins = for_each(&roles, async |role| made.logins(role, config.as_ref()?).await).await;
            for (role, logins) in roles.iter().zip(logins) {
                match logins {
                    Some(mut logins) => {
                        logins.push(renewal(role, &logins[0]));
                        of_role.insert(role.path.clone(), from_bound_network(role, logins));
                    }
                    None => survey.note(Gap::NoCredential, &role.path),
                }
            }
        }
        let Credentials { trust, kubernetes, authority, .. } = made;
        Ok(Self { of_role, trust: trust.into_inner(), kubernetes, authority, as_logged: BTreeMap::new() })
    }

    pub fn add_logged(&mut self, log: &[Logged], survey: &Survey) {
        let succeeded = log
            .iter()
            .filter(|logged| logged.request.outcome == vaultquake_auditlog::LoggedOutcome::Succeeded);
        self.as_logged =
            succeeded.filter_map(|logged| Some((logged.number, self.like(logged, survey)?))).collect();
    }

    /// `None` if the ordinary login of the role is as near to it.
    fn like(&self, logged: &Logged, survey: &Survey) -> Option<Request> {
        let Sender::Role(path) = &logged.sender else { return None };
        let role = &survey.roles[path];
        let alias = logged.alias(survey);
        let mut login = self.of_role.get(path)?.first()?.clone();
        match role.mount.plugin.as_str() {
            "cert" => {
                let issued = alias.and_then(|alias| self.authority.issue(role, &alias.name));
                login.certificate = issued.or(login.certificate);
                if logged.names_no_role() {
                    login = login.varied("without `name`", json!({ "name": null }));
                }
            }
            "kubernetes" => {
                let namespace = alias?.metadata["service_account_namespace"].as_str()?;
                let account = alias?.metadata["service_account_name"].as_str()?;
                login.body["jwt"] =
                    account_token(&self.kubernetes, namespace, account, audience(role))?.into();
            }
            "jwt" | "oidc" if logged.request.data["role"].is_null() => {
                login = login.varied("without `role`", json!({ "role": null }));
            }
            _ => return None,
        }
        Some(Request { purpose: Purpose::Logged, ..login })
    }

    /// A new certificate role competes with the old ones of the same authority, so it has to trust the same
    /// stand-in.
    pub async fn trust_new_roles(&self, server: &Server, old: &Survey, new: &Survey) {
        for role in new.roles.values().filter(|role| !old.roles.contains_key(&role.path)) {
            if let Some(ours) = self.authority.stand_in(role) {
                server
                    .write(&role.path, with_trust(&role.settings, &json!({ "certificate": ours.pem() })))
                    .await;
            }
        }
    }

    /// A change that writes a role or a configuration puts the cluster's own keys back. The inventories show
    /// whether it replaced them.
    pub async fn trust_again(&self, server: &Server) {
        for_each(&self.trust, async |(path, ours)| {
            let now = server.read(path).await.filter(|now| !now.is_null())?;
            let is_replaced =
                ["certificate", "jwt_validation_pubkeys", "kubernetes_host"].iter().any(|name| {
                    !ours[name].is_null()
                        && strings(&now[name]).concat().trim() != strings(&ours[name]).concat().trim()
                });
            if is_replaced {
                server.write(path, with_trust(&now, ours)).await;
            }
            Some(())
        })
        .await;
    }

    /// The logins of a role whose networks a change alters come from an address that both sides admit. The
    /// audit log decides about all other addresses.
    pub fn follow_networks(&mut self, old: &Survey, new: &Survey) {
        for (path, logins) in &mut self.of_role {
            let [mut before, after] =
                [old, new].map(|side| side.roles.get(path).map(bound_networks).unwrap_or_default());
            if before != after {
                before.extend(after);
                if let Some(inside) = Networks::common_address(&before) {
                    logins.retain(|login| login.forwarded_for != Some(FOREIGN_ADDRESS));
                    send_from(logins, inside);
                }
            }
        }
    }
}

/// The settings with ours in place of their own. Servers reset what a write leaves out.
fn with_trust(settings: &Value, ours: &Value) -> Value {
    let kept = members(settings).filter(|(name, value)| {
        !value.is_null()
            && (!ours["certificate"].is_null() || ["bound_issuer", "default_role"].contains(&name.as_str()))
    });
    kept.chain(members(ours)).map(|(name, value)| (name.clone(), value.clone())).collect()
}

/// Users with settings that no other has come first.
fn within_limit(mount: &Mount, mut roles: Vec<Role>) -> (Vec<Role>, Vec<Role>) {
    if mount.plugin != "userpass" || roles.len() <= PASSWORDS_MAX {
        return (roles, Vec::new());
    }
    let mut seen = BTreeSet::new();
    roles.sort_by_cached_key(|role| !seen.insert(role.settings.to_string()));
    let left_out = roles.split_off(PASSWORDS_MAX);
    (roles, left_out)
}

fn bound_networks(role: &Role) -> Vec<Networks> {
    let settings = ["secret_id_bound_cidrs", "token_bound_cidrs"].map(|key| &role.settings[key]);
    settings.into_iter().filter_map(Networks::parse).collect()
}

fn send_from(logins: &mut [Request], address: IpAddr) {
    for login in logins {
        login.forwarded_for = Some(address);
        login.before.iter_mut().for_each(|before| before.forwarded_for = Some(address));
    }
}

/// Lets the logins come from a network that the role is bound to, and adds one from elsewhere.
fn from_bound_network(role: &Role, mut logins: Vec<Request>) -> Vec<Request> {
    let bound = bound_networks(role);
    // A secret id may be used in one network, and its token in another.
    let inside = Networks::common_address(&bound).or_else(|| Networks::common_address(bound.get(..1)?));
    let Some(inside) = inside else { return logins };
    send_from(&mut logins, inside);
    let outside = logins[0].varied("from another network", Value::Null);
    logins.push(Request { forwarded_for: Some(FOREIGN_ADDRESS), ..outside });
    logins
}

fn renewal(role: &Role, login: &Request) -> Request {
    Request {
        operation: Operation::Update,
        path: format!("{}auth/token/renew-self", role.mount.namespace),
        body: json!({}),
        before: Some(Box::new(login.clone())),
        ..login.varied("after a login", Value::Null)
    }
}

fn audience(role: &Role) -> Option<&str> {
    role.settings["audience"].as_str().filter(|audience| !audience.is_empty())
}

fn account_token(api: &Kubernetes, namespace: &str, account: &str, audience: Option<&str>) -> Option<String> {
    api.add_account(namespace, account);
    api.token_for(audience, namespace, account, VALID_S).ok()
}

fn login(role: &Role, body: Value) -> Request {
    Request::using(Operation::Login, format!("{}login", role.mount.path), body)
}

impl Credentials<'_> {
    /// Makes the auth method accept our credentials. Returns its configuration, or `None` if it cannot.
    async fn trust(&self, mount: &Mount, roles: &[Role]) -> Option<Value> {
        let path = format!("{}config", mount.path);
        let config = match mount.plugin.as_str() {
            "approle" | "userpass" | "cert" => return Some(Value::Null),
            "jwt" | "oidc" if roles.iter().any(|role| role.settings["role_type"] == "jwt") => {
                self.issuer.trusted()
            }
            "kubernetes" => json!({
                "kubernetes_host": self.kubernetes.url,
                "kubernetes_ca_cert": self.kubernetes.ca_pem,
                "token_reviewer_jwt": self.kubernetes.token("vault", "vault", VALID_S).ok()?,
                "disable_local_ca_jwt": true,
                "disable_iss_validation": true,
            }),
            _ => return None,
        };
        let now = self.server.read(&path).await?;
        self.write_trust(path, &now, config).await.map(|()| now)
    }

    async fn write_trust(&self, path: String, settings: &Value, ours: Value) -> Option<()> {
        self.server.write(&path, with_trust(settings, &ours)).await?;
        self.trust.borrow_mut().push((path, ours));
        Some(())
    }

    async fn logins(&self, role: &Role, config: &Value) -> Option<Vec<Request>> {
        match role.mount.plugin.as_str() {
            "approle" => self.approle(role).await,
            "userpass" => self.userpass(role).await,
            "cert" => {
                let (certificate, logins) = self.authority.logins(role)?;
                self.write_trust(role.path.clone(), &role.settings, json!({ "certificate": certificate }))
                    .await?;
                Some(logins)
            }
            "kubernetes" => self.kubernetes(role),
            _ => self.issuer.logins(role, config),
        }
    }

    async fn approle(&self, role: &Role) -> Option<Vec<Request>> {
        let role_id = self.server.read(&format!("{}/role-id", role.path)).await?["role_id"].clone();
        if role.settings["bind_secret_id"] == false {
            return Some(vec![login(role, json!({ "role_id": role_id }))]);
        }
        // A secret id that expires between the two logins would look like lost access.
        let lasting = json!({ "secret_id_ttl": 0, "secret_id_num_uses": 0 });
        if role.settings["secret_id_ttl"] != 0 || role.settings["secret_id_num_uses"] != 0 {
            self.server.write(&role.path, lasting).await?;
        }
        let made = self.server.write(&format!("{}/secret-id", role.path), json!({})).await?;
        let right = login(role, json!({ "role_id": role_id, "secret_id": made["data"]["secret_id"] }));
        let wrong = right.varied("with a wrong secret id", json!({ "secret_id": MADE_UP }));
        let without = right.varied("without a secret id", json!({ "secret_id": null }));
        Some(vec![right, wrong, without])
    }

    async fn userpass(&self, role: &Role) -> Option<Vec<Request>> {
        let password = json!({ "password": format!("{:032x}", rand::random::<u128>()) });
        self.server.write(&format!("{}/password", role.path), password.clone()).await?;
        let right =
            Request::using(Operation::Login, format!("{}login/{}", role.mount.path, role.name), password);
        let wrong = right.varied("with a wrong password", json!({ "password": MADE_UP }));
        Some(vec![right, wrong])
    }

    fn kubernetes(&self, role: &Role) -> Option<Vec<Request>> {
        let namespace = first_filled(&role.settings["bound_service_account_namespaces"])?;
        let account = first_filled(&role.settings["bound_service_account_names"])?;
        let audience = audience(role);
        let jwt = |namespace: &str, account: &str, audience| {
            Some(json!({ "jwt": account_token(&self.kubernetes, namespace, account, audience)? }))
        };
        let right =
            login(role, json!({ "role": role.name })).varied("", jwt(&namespace, &account, audience)?);
        let other = format!("{MADE_UP}-other");
        Some(vec![
            Request { purpose: Purpose::Use, ..right.clone() },
            right.varied("as another service account", jwt(&namespace, &other, audience)?),
            right.varied("from another namespace", jwt(&other, &account, audience)?),
            right.varied("with the default audience", jwt(&namespace, &account, None)?),
        ])
    }
}
