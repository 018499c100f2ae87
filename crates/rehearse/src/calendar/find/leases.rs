//! The dates of tokens and leases, and whether their clients depend on them.

use super::search::Search;
use crate::calendar::habits::{Coverage, Habits, Supply, is_left_behind, last_use};
use crate::calendar::lease::{Lease, Life, Renewal, Token};
use crate::calendar::subject::{BATCH_TOKENS, Found, Subject};
use crate::calendar::time::{DAY, HOUR, MINUTE, after};
use jiff::{SignedDuration, Timestamp};
use std::collections::HashSet;
use vaultquake_auditlog::Fingerprint;
use vaultquake_model::EndingKind;
use vaultquake_model::rehearsal::EndingUsage::{
    Ambiguous, InUse, Interactive, Reissued, Renewed, ShortLived, Unknown, Unused,
};
use vaultquake_model::rehearsal::{EndingCause, EndingUsage};

/// Returns the paths of the roles whose tokens are in use.
pub fn find(search: &Search, leases: Vec<Lease>) -> HashSet<String> {
    let history = &search.history;
    let mut roles_in_use = HashSet::new();
    let log_end = history.requests.last;
    let [mut tokens, mut secrets] =
        [&history.tokens, &history.leases].map(|all| Habits::new(all.values(), log_end));
    for lease in leases.iter().filter(|lease| lease.logged.is_none() && lease.last_renewal.is_none()) {
        if lease.token.is_some() { &mut tokens } else { &mut secrets }.add_abandoned(holder(lease));
    }
    let clients = Clients { search, tokens, secrets };
    for life in Life::of_all(leases, search.snapshot, log_end) {
        let lease = &life.lease;
        if life.is_renewed || lease.logged.is_some() {
            roles_in_use.insert(lease.path.clone());
        }
        let used = lease.token.as_ref().zip(lease.logged.as_ref());
        let used_up = used.and_then(|(token, used)| last_use(token.uses_left, &used.uses, search.snapshot));
        let end =
            life.end.clone().into_iter().chain(used_up).min().filter(|(at, _)| *at <= search.plan.until);
        let usage = end.as_ref().map_or(Renewed, |(at, _)| clients.usage(&life, *at));
        if let Some((at, EndingCause::MaxTtl { .. })) = &end
            && usage == Reissued
            && at.duration_since(lease.issued) > history.requests.span().max(DAY + MINUTE)
        {
            let reason = "Its clients get new credentials, but the log is shorter than their max TTL. A client \
                       that does so only when it restarts still stops at that limit.";
            search.uncovered(&lease.path, reason);
        }
        let kind = if lease.token.is_some() { EndingKind::Token } else { EndingKind::Lease };
        let client = lease.token.as_ref().or(lease.parent.as_ref()).map(|token| token.client_name.clone());
        let found = Found::new(kind, &lease.path, end.unwrap_or((lease.expires, EndingCause::Ttl)), usage);
        search.add(found.used_by(client).created_at(lease.issued).provable(Subject::Lease(life)));
    }
    clients.find_batch_tokens();
    roles_in_use
}

/// The path that made a lease, without the namespace.
fn source(lease: &Lease) -> &str {
    lease.id.rsplit_once('/').map_or("", |(source, _)| source)
}

fn holder(lease: &Lease) -> Fingerprint {
    let of_secret =
        || Fingerprint::new((lease.parent.as_ref().map(|it| it.client).unwrap_or_default(), source(lease)));
    lease.token.as_ref().map_or_else(of_secret, |token| token.client)
}

fn supply(lease: &Lease) -> Supply {
    if lease.id.starts_with("auth/token/") { Supply::Delivered } else { Supply::Fetched }
}

struct Clients<'c> {
    search: &'c Search<'c>,
    tokens: Habits,
    secrets: Habits,
}

impl Clients<'_> {
    fn usage(&self, life: &Life, end: Timestamp) -> EndingUsage {
        let lease = &life.lease;
        let coverage = self.search.coverage;
        let supply = supply(lease);
        let logged = match &lease.token {
            Some(token) => self.tokens.usage(token.client, lease.logged.as_ref(), supply),
            None => self.usage_of_secret(lease),
        };
        let short = if supply == Supply::Fetched { DAY } else { HOUR };
        let log_end = self.search.history.requests.last;
        let is_login = lease.token.is_some() && supply == Supply::Fetched;
        let is_left = is_login
            && !life.is_renewed
            && lease.logged.as_ref().is_some_and(|used| is_left_behind(used, log_end));
        let role = self.search.survey.roles.get(&lease.path);
        let lacks_next_login = role.is_some_and(|role| role.settings["secret_id_num_uses"] == 1)
            && matches!(coverage, Coverage::Week(_));
        match logged {
            None | Some(InUse | Ambiguous) if is_left => Unused,
            Some(InUse) if lacks_next_login => InUse,
            _ if end.duration_since(lease.issued) <= short + MINUTE => {
                logged.filter(|it| it.is_routine()).unwrap_or(ShortLived)
            }
            _ if source(lease).ends_with("/oidc/callback") => Interactive,
            // Something renews it that the log does not show.
            _ if life.is_renewed && lease.logged.is_none() && coverage != Coverage::NoLog => Unknown,
            Some(InUse)
                if life.own_end == Some(end)
                    && lease.renewal(self.search.snapshot, log_end) == Renewal::Once =>
            {
                Unknown
            }
            Some(Reissued) if lease.token.is_some() && !self.search.log_has_stored_tokens => Unknown,
            Some(usage) => usage,
            None if coverage == Coverage::NoLog && supply == Supply::Fetched => Unknown,
            None => coverage.unseen(lease.issued),
        }
    }

    /// A secret is used outside the cluster. So it counts as in use as long as its token is.
    fn usage_of_secret(&self, lease: &Lease) -> Option<EndingUsage> {
        let history = &self.search.history;
        let usage = self.secrets.usage(holder(lease), lease.logged.as_ref(), Supply::Fetched);
        let Some(Token { client, logged_as, .. }) = lease.parent.as_deref() else {
            return usage.or(Some(Unknown));
        };
        let of_token =
            self.tokens.usage(*client, logged_as.map(|key| &history.tokens[&key]), Supply::Fetched);
        let fetches =
            logged_as.and_then(|token| history.fetches.get(&Fingerprint::new((token, source(lease)))));
        // Two pools that start together do not fetch again.
        let pause = MINUTE.min(history.requests.span() / 4);
        let fetches_again =
            fetches.is_some_and(|it| it.last.duration_since(it.first.min(lease.issued)) > pause);
        match of_token {
            _ if fetches_again => usage.or(Some(Reissued)),
            Some(InUse) => Some(InUse),
            _ => usage.or(Some(Unknown)),
        }
    }

    /// No store has them, so only the log knows them.
    fn find_batch_tokens(&self) {
        let search = self.search;
        for (key, ttl_s) in &search.history.batch_ttls_s {
            let used = &search.history.tokens[key];
            let ttl = SignedDuration::from_secs(ttl_s.cast_signed());
            if used.issued.is_none() && ttl > DAY {
                search.undecided(BATCH_TOKENS, "The log does not say when some batch tokens were issued.");
            }
            let end = used.issued.map(|issued| after(issued, ttl)).filter(|end| *end > search.snapshot);
            let Some(end) = end else { continue };
            // Every login has an entity.
            let is_login =
                search.history.clients.get(&used.holder).is_some_and(|it| !it.entity_id.is_empty());
            let (supply, short) = if is_login { (Supply::Fetched, DAY) } else { (Supply::Delivered, HOUR) };
            let logged = self.tokens.usage(used.holder, Some(used), supply);
            let usage = if ttl <= short { ShortLived } else { logged.unwrap_or(Unknown) };
            let found = Found::new(EndingKind::Token, BATCH_TOKENS, (end, EndingCause::Ttl), usage)
                .created_at(after(end, -ttl))
                .used_by(search.logged_name(Some(used.holder)));
            search.add_counted(found.computed("no store has a batch token"));
        }
    }
}
