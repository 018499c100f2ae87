//! The dates of AppRole secret ids.
//!
//! The store and the log hash a secret id with different keys. So they can be matched only if the log has its
//! creation. Otherwise the numbers decide: if clients log in with as many as the role has, all are in use.

use super::search::Search;
use crate::calendar::habits::{Habits, Supply, has_stopped, last_use};
use crate::calendar::raw_store;
use crate::calendar::subject::{Found, Subject};
use crate::calendar::time::{HOUR, MINUTE, timestamp};
use crate::json::string;
use crate::replay::audit_replay::hex_hmac;
use crate::replay::compared_server::for_each;
use crate::replay::progress::Counter;
use crate::replay::read_access_config::Role;
use jiff::Timestamp;
use ring::hmac;
use serde_json::Value;
use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};
use std::rc::Rc;
use vaultquake_auditlog::{CredentialUse, Fingerprint};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_model::EndingKind;
use vaultquake_model::rehearsal::EndingCause;
use vaultquake_model::rehearsal::EndingUsage::{Ambiguous, InUse, Presumed, ShortLived, Unknown, Unused};

struct SecretId<'l> {
    store_key: String,
    created: Timestamp,
    expires: Timestamp,
    uses_left: i64,
    logged: Option<&'l CredentialUse>,
}

pub async fn find(search: &Search<'_>, roles_in_use: &HashSet<String>, progress: &dyn Progress) {
    let all = search.history.secret_ids.values();
    let log_end = search.history.requests.last;
    let habits = Habits::new(all.clone(), log_end);
    let mut unmatched = HashMap::<_, Vec<_>>::new();
    for used in all.filter(|used| !used.is_issue_logged) {
        if habits.usage(used.holder, Some(used), Supply::Delivered).is_some_and(|usage| !usage.is_routine()) {
            unmatched.entry(used.holder).or_default().push(used);
        }
    }
    let needs_one = |role: &&Role| role.mount.plugin == "approle" && role.settings["bind_secret_id"] != false;
    let roles: Vec<_> = search.survey.roles.values().filter(needs_one).collect();
    let counter = Counter::new("read the secret ids of roles", roles.len(), progress);
    for role in roles {
        let holder = Fingerprint::role(&role.mount.path, &role.name);
        let (stored_role, ids) =
            search.or_unread(read(search, role).await, &format!("{}/secret-id", role.path));
        let in_use = unmatched.remove(&holder).unwrap_or_default();
        let active = in_use.iter().filter(|used| !has_stopped(&used.uses, log_end)).count();
        let candidates = ids.iter().filter(|id| id.logged.is_none()).count();
        let mut outlived_by = 0;
        for id in ids {
            let is_candidate = id.logged.is_none() && !in_use.is_empty();
            let usage = match habits.usage(holder, id.logged, Supply::Delivered) {
                _ if id.expires.duration_since(id.created) <= HOUR + MINUTE => ShortLived,
                // Too few outlive it for all clients.
                _ if is_candidate && outlived_by < active.max(1) => InUse,
                _ if is_candidate => Ambiguous,
                Some(usage) => usage,
                None => match search.coverage.unseen(id.created) {
                    // A client that renews its token needs the secret id at its next start.
                    Unused
                        if outlived_by == 0 && id.logged.is_none() && roles_in_use.contains(&role.path) =>
                    {
                        Unknown
                    }
                    Presumed if candidates > 1 => Unknown,
                    usage => usage,
                },
            };
            outlived_by += usize::from(id.logged.is_none());
            let used = id.logged.or(in_use.iter().copied().max_by_key(|used| used.renewals.count));
            let used_up = used.and_then(|used| last_use(id.uses_left, &used.renewals, search.snapshot));
            let end = used_up.filter(|(at, _)| *at < id.expires).unwrap_or((id.expires, EndingCause::Ttl));
            let mount = role.mount.path.clone();
            let stored_role = stored_role.clone();
            let found = Found::new(EndingKind::SecretId, &role.path, end, usage)
                .created_at(id.created)
                .used_by([role.name.clone()]);
            let subject = Subject::SecretId { mount, store_key: id.store_key, stored_role };
            search.add_counted(found.provable(subject));
        }
        counter.add(1);
    }
}

/// The role as it is stored, and its secret ids. The one that lives longest is first.
async fn read<'s>(search: &'s Search<'_>, role: &Role) -> Option<(Rc<Value>, Vec<SecretId<'s>>)> {
    let server = search.server;
    let history = &search.history;
    let folder = search.store_folder(&role.mount);
    let stored = raw_store::read(server, &format!("{folder}role/{}", role.name)).await?;
    let key = hmac::Key::new(hmac::HMAC_SHA256, stored["hmac_key"].as_str()?.as_bytes());
    let prefix =
        stored["secret_id_prefix"].as_str().filter(|prefix| !prefix.is_empty()).unwrap_or("secret_id/");
    let keys =
        raw_store::keys_below(server, format!("{folder}{prefix}{}/", hex_hmac(&key, &role.name))).await?;
    let ids = for_each(keys, async |store_key| {
        let entry = raw_store::read(server, &store_key).await?;
        if entry.is_null() {
            return Some(None);
        }
        let accessor = string(&entry["secret_id_accessor"]);
        let logged =
            search.logged_forms(&accessor).find_map(|form| history.secret_ids_by_accessor.get(&form));
        Some(Some(SecretId {
            store_key,
            created: timestamp(&entry["creation_time"])?,
            expires: timestamp(entry.get("expiration_time")?).unwrap_or(Timestamp::MAX),
            uses_left: entry["secret_id_num_uses"].as_i64().unwrap_or_default(),
            logged: logged.map(|key| &history.secret_ids[key]),
        }))
    });
    let ids: Vec<_> = ids.await.into_iter().collect::<Option<_>>()?;
    let mut ids: Vec<_> = ids.into_iter().flatten().filter(|id| id.expires > search.snapshot).collect();
    ids.sort_by_key(|id| Reverse(id.expires));
    Some((Rc::new(stored), ids))
}
