//! Reads all tokens and leases from the store. The API would not name the parent of a token, or the token of
//! a lease.

use super::search::Search;
use crate::calendar::habits::Coverage;
use crate::calendar::lease::{Lease, Token};
use crate::calendar::raw_store;
use crate::calendar::time::{MINUTE, nanoseconds, seconds, timestamp};
use crate::json::string;
use crate::replay::compared_server::for_each;
use crate::replay::networks::Networks;
use crate::replay::progress::Counter;
use crate::replay::read_access_config::{Mount, Role};
use crate::replay::request::strings;
use jiff::SignedDuration;
use serde_json::Value;
use std::collections::HashMap;
use std::rc::Rc;
use vaultquake_auditlog::{Fingerprint, Identity};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_model::EndingKind;
use vaultquake_model::rehearsal::TtlLimit;

/// The leases that were valid when the snapshot was taken, and that expire. Also gives the search the names
/// of the clients.
pub async fn read(search: &mut Search<'_>, progress: &dyn Progress) -> Vec<Lease> {
    let tokens =
        read_entries(search, "sys/token/id/", "tokens", progress, |_, _, entry| token(search, entry)).await;
    // The store has at least our own.
    if tokens.is_empty() {
        search.unread("sys/token/id/");
    }
    search.client_names.extend(tokens.iter().map(|token| (token.client, token.client_name.clone())));
    search.log_has_stored_tokens = tokens.iter().any(|token| token.logged_as.is_some());
    if search.coverage != Coverage::NoLog && !search.log_has_stored_tokens {
        search.coverage = Coverage::Partial;
        let mut clients = search.history.clients.values();
        if !clients.any(|client| search.survey.entities.contains_key(&client.entity_id)) {
            search.undecided(
                "--audit-log#cluster",
                "It has no token or entity of the snapshot. Is it from another cluster?",
            );
        }
    }
    let reader = Reader::new(search, tokens).await;
    let lease = |namespace: &str, key: &str, entry: &Value| reader.lease(namespace, key, entry);
    read_entries(search, "sys/expire/id/", "leases", progress, lease).await.into_iter().flatten().collect()
}

/// Reads a folder of every namespace. `parse` gets the namespace, the key and the entry, and returns `None`
/// for an unknown form.
async fn read_entries<T>(
    search: &Search<'_>,
    folder: &str,
    noun: &str,
    progress: &dyn Progress,
    parse: impl Fn(&str, &str, &Value) -> Option<T>,
) -> Vec<T> {
    let mut keys = Vec::new();
    for (namespace, prefix) in &search.store_prefixes {
        let listed = raw_store::keys_below(search.server, format!("{prefix}{folder}")).await;
        keys.extend(
            search.or_unread(listed, &format!("{namespace}{folder}")).into_iter().map(|key| (namespace, key)),
        );
    }
    let counter = Counter::new(format!("read the {noun}"), keys.len(), progress);
    let read = for_each(&keys, async |(namespace, key)| {
        let entry = raw_store::read(search.server, key).await;
        counter.add(1);
        let parsed = entry.as_ref().and_then(|entry| parse(namespace, key, entry));
        if parsed.is_none() && entry != Some(Value::Null) {
            search.unread(&format!("{namespace}{folder}"));
        }
        parsed
    });
    read.await.into_iter().flatten().collect()
}

fn token(search: &Search, entry: &Value) -> Option<Token> {
    let id = entry["id"].as_str()?.to_owned();
    let names = ["role_name", "role", "cert_name", "username"].map(|name| string(&entry["meta"][name]));
    let role = names.into_iter().find(|name| !name.is_empty()).unwrap_or_default();
    let mut token_policies = strings(&entry["policies"]);
    token_policies.sort_unstable();
    let identity = Identity { entity_id: string(&entry["entity_id"]), token_policies, role, is_batch: false };
    let display_name = string(&entry["display_name"]);
    let token_role = string(&entry["role"]);
    let logged_as =
        search.logged_forms(&string(&entry["accessor"])).find(|key| search.history.tokens.contains_key(key));
    let is_created = string(&entry["path"]).starts_with("auth/token/");
    search.count(EndingKind::Token);
    Some(Token {
        id,
        parent_id: string(&entry["parent"]),
        client: logged_as.map_or_else(
            || Fingerprint::client(&display_name, &identity),
            |key| search.history.tokens[&key].holder,
        ),
        client_name: search
            .client_name(display_name.strip_prefix("token-").unwrap_or(&token_role), &identity),
        logged_as,
        uses_left: entry["num_uses"].as_i64().unwrap_or_default(),
        has_default_policy: identity.token_policies.iter().any(|name| name == "default"),
        address: Networks::common_address(Networks::parse(&entry["bound_cidrs"]).as_slice()),
        role: if is_created { token_role } else { identity.role },
    })
}

struct Reader<'r> {
    search: &'r Search<'r>,
    tokens: HashMap<String, Rc<Token>>,
    roles: HashMap<Fingerprint, &'r Role>,
    /// By the path of the mount.
    max_ttls: HashMap<&'r str, SignedDuration>,
    /// By the path that gives credentials.
    database_roles: HashMap<String, Value>,
}

impl<'r> Reader<'r> {
    async fn new(search: &'r Search<'r>, tokens: Vec<Token>) -> Self {
        let tokens = tokens.into_iter().map(|token| (token.id.clone(), Rc::new(token))).collect();
        let roles = search
            .survey
            .roles
            .values()
            .map(|role| (Fingerprint::role(&role.mount.path, &role.name), role))
            .collect();
        let mounts = search.survey.mounts.values();
        let max_ttls =
            for_each(mounts, async |mount| Some((mount.path.as_str(), search.mount_ttls(mount).await?[1])))
                .await;
        let mut database_roles = HashMap::new();
        for Mount { path, .. } in search.mounts(&["database"]) {
            let roles = search.read_all(&format!("{path}roles")).await;
            database_roles
                .extend(roles.into_iter().map(|(name, role)| (format!("{path}creds/{name}"), role)));
        }
        Self { search, tokens, roles, max_ttls: max_ttls.into_iter().flatten().collect(), database_roles }
    }

    /// The inner `None` is for a lease that is over, or that never expires.
    fn lease(&self, namespace: &str, key: &str, entry: &Value) -> Option<Option<Lease>> {
        let search = self.search;
        let is_token = entry["auth"].is_object();
        let id = entry["lease_id"].as_str()?;
        let issued = timestamp(&entry["issue_time"])?;
        let expires = entry["expire_time"].as_str()?.parse().ok()?;
        let owner = self.tokens.get(entry["client_token"].as_str()?).cloned();
        if expires <= search.snapshot || is_token && owner.is_none() {
            return Some(None);
        }
        let path = format!("{namespace}{}", entry["path"].as_str()?);
        let (mount, _) =
            search.survey.mount_of(&path).filter(|(mount, _)| self.max_ttls.contains_key(&*mount.path))?;
        let mut lease = Lease {
            store_key: key.to_owned(),
            namespace: namespace.to_owned(),
            id: id.to_owned(),
            path,
            issued,
            expires,
            last_renewal: timestamp(&entry["last_renewal_time"]),
            ..Lease::default()
        };
        match owner {
            Some(token) if is_token => self.complete_token(&mut lease, token, mount, &entry["auth"]),
            owner => {
                search.count(EndingKind::Lease);
                let role = self.database_roles.get(&lease.path);
                let of_role =
                    role.map_or(nanoseconds(&entry["secret"]["max_ttl"]), |role| seconds(&role["max_ttl"]));
                lease.max_ttl = Some(self.max_ttl(mount, of_role));
                lease.parent = owner;
                lease.logged = search.history.leases.get(&Fingerprint::new(id)).cloned();
            }
        }
        if let Some((max_ttl, TtlLimit::System)) = lease.max_ttl
            && search.plan.listeners.is_none()
            && lease.last_renewal.is_some()
            && expires.duration_since(issued) > max_ttl + MINUTE
        {
            let reason = "Leases live longer than the default max_lease_ttl allows, so the dates at which \
                       renewals end are wrong. Pass the configuration of your servers.";
            search.undecided("--config", reason);
        }
        Some(Some(lease))
    }

    /// A renewal applies what the role says then, not what it said when the token was made.
    fn complete_token(&self, lease: &mut Lease, token: Rc<Token>, mount: &Mount, auth: &Value) {
        let role = self.roles.get(&Fingerprint::role(&mount.path, &token.role));
        let current = |name: &str| match role.and_then(|role| role.settings.get(format!("token_{name}"))) {
            Some(setting) => seconds(setting),
            None => nanoseconds(&auth[name]),
        };
        let explicit = if mount.plugin == "token" { current("explicit_max_ttl") } else { None };
        let explicit =
            explicit.or(nanoseconds(&auth["explicit_max_ttl"])).map(|ttl| (ttl, TtlLimit::Explicit));
        let needs_role =
            matches!(&*mount.plugin, "approle" | "cert" | "jwt" | "kubernetes" | "token" | "userpass");
        lease.has_lost_role = needs_role && !token.role.is_empty() && role.is_none();
        lease.is_periodic = current("period").is_some();
        let usual = if lease.is_periodic { None } else { Some(self.max_ttl(mount, current("max_ttl"))) };
        lease.max_ttl = explicit.into_iter().chain(usual).min();
        if let Some(role) = role {
            lease.path.clone_from(&role.path);
        }
        lease.logged = token.logged_as.map(|key| self.search.history.tokens[&key].clone());
        lease.parent = self.tokens.get(&token.parent_id).cloned();
        lease.token = Some(token);
    }

    fn max_ttl(&self, mount: &Mount, of_role: Option<SignedDuration>) -> (SignedDuration, TtlLimit) {
        let of_mount = self.max_ttls[mount.path.as_str()];
        match of_role {
            Some(of_role) if of_role <= of_mount => (of_role, TtlLimit::Role),
            // That mount cannot be tuned.
            _ if self.max_ttls.get("cubbyhole/") == Some(&of_mount) => (of_mount, TtlLimit::System),
            _ => (of_mount, TtlLimit::Mount),
        }
    }
}
