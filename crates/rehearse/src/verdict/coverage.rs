//! What the requests of the clients did not reach, and whether that rules out a GO.

use super::accepted::{Acceptances, api_path};
use super::findings::{Findings, listed};
use super::redact::Names;
use super::untested::not_tested;
use vaultquake_model::Verdict::Inconclusive;
use vaultquake_model::rehearsal::{
    ClientFacts, ClientReport, Gap, LogFate, LogShare, NotTested, Seen, ThingRow, UpgradeReport,
};
use vaultquake_model::{Inventory, ResourceKind, counted, thousands};

/// The places of the rows whose mount a client used.
pub(super) fn things_used(
    facts: &ClientFacts,
    rows: &[ThingRow],
    old: Option<&Inventory>,
    names: &Names,
) -> Vec<usize> {
    let resources = old.into_iter().flat_map(|old| &old.things);
    let used = resources.filter(|resource| matches!(resource.kind, ResourceKind::Mount | ResourceKind::Auth));
    let used = used.filter(|resource| facts.used.contains(&format!("{}/", api_path(resource))));
    let used: Vec<(ResourceKind, String)> =
        used.map(|resource| (resource.kind, names.path(&resource.full_path()))).collect();
    let is_used = |row: &ThingRow| {
        row.after == Seen::Works && used.iter().any(|(kind, path)| (*kind, path) == (row.kind, &row.path))
    };
    (0..rows.len()).filter(|index| is_used(&rows[*index])).collect()
}

pub(super) fn judge(
    facts: &ClientFacts,
    clients: &ClientReport,
    report: &mut UpgradeReport,
    accepted: &mut Acceptances,
    names: &Names,
    found: &mut Findings,
) {
    let mut untested = Vec::new();
    let mut add = |what: &str, used_by: Vec<String>, reason: &str, advice: &str| {
        untested.push(NotTested { used_by, ..not_tested(what, reason, advice) });
    };
    let loaded = report.things.iter().enumerate().filter(|(index, row)| {
        row.after == Seen::Works
            && matches!(row.kind, ResourceKind::Mount | ResourceKind::Auth)
            && !clients.things_used.contains(index)
    });
    let is_named = |row: &ThingRow| row.kind == ResourceKind::Auth && !names.are_hidden();
    let loaded: Vec<String> =
        loaded.map(|(_, row)| format!("{}{}", if is_named(row) { "auth/" } else { "" }, row.path)).collect();
    if !loaded.is_empty() {
        add(
            "Mounts and auth methods that load, but were not used",
            loaded,
            "No request made them do their job.",
            OWN_SCRIPT,
        );
    }
    for (gap, concerned) in &facts.gaps {
        let concerned = concerned.iter().filter(|path| {
            !matches!(gap, Gap::NotRead | Gap::SealedNamespace) || !accepted.may_be_gone(path, None)
        });
        let concerned: Vec<String> = concerned.map(|name| names.path(name)).collect();
        let (decides, what, advice) = wording(*gap);
        match decides {
            _ if concerned.is_empty() => {}
            true => found.add(Inconclusive, format!("{what}: {}.", listed(&concerned)), advice),
            false => add(what, concerned, "Nothing is known about their responses.", advice),
        }
    }
    match &facts.log {
        Some(log) => judge_log(log, found),
        None => add(
            "What your clients really send",
            Vec::new(),
            "The requests were derived from policies, roles and keys.",
            "Add --audit-log FILE.",
        ),
    }
    report.not_tested.splice(..0, untested);
}

const OWN_SCRIPT: &str = "Use them in a script of your own with --check, or on a test cluster.";

/// Whether the gap rules out a GO, what it concerns, and what to do.
fn wording(gap: Gap) -> (bool, &'static str, &'static str) {
    const AGAIN: &str = "Rehearse again on a quiet machine.";
    match gap {
        Gap::NotRead => (
            true,
            "The old version did not return these, so their clients were not asked",
            "Read them in your cluster to see whether only the copy fails. To go on without them, accept \
             them as `gone`.",
        ),
        Gap::SealedNamespace => (
            true,
            "These namespaces have a seal of their own and stay sealed in the copy, so nothing in them was \
             compared",
            "Pass their key shares with `--namespace-keys NAMESPACE=FILE`. To go on without them, accept \
             them as `gone`.",
        ),
        Gap::TooManyTokens => {
            (false, "Further issued tokens; the policies of the first were tried", OWN_SCRIPT)
        }
        Gap::NotParsed => (
            true,
            "Vaultquake cannot parse these policies, so their rules were not tried",
            "Rewrite them with `policy fmt`.",
        ),
        Gap::NoToken => {
            (true, "No token could be made for these clients", "Check that they can log in today.")
        }
        Gap::NoResponseAfter => (true, "Only the new side did not respond in time to requests for", AGAIN),
        Gap::NoResponseBefore => (false, "Requests to which the old version did not respond in time", AGAIN),
        Gap::NoCredential => (
            false,
            "Logins that need another machine; the policies that they give were tried",
            "Log in on a test cluster.",
        ),
        Gap::NoTemplateValue => {
            (false, "Policies with templates for which no entity has a value", OWN_SCRIPT)
        }
        Gap::TooManyPasswords => (false, "Passwords of further users; their policies were tried", OWN_SCRIPT),
        _ => (
            false,
            "Roles and keys that refused what Vaultquake could make up, on the old version too",
            OWN_SCRIPT,
        ),
    }
}

fn judge_log(log: &LogShare, found: &mut Findings) {
    let compared = log.count(LogFate::Replayed) + log.count(LogFate::PermissionOnly);
    let foreign = log.count(LogFate::NotAsInProduction) + log.count(LogFate::UnknownClient);
    if compared == 0 || compared < foreign {
        let fitting = thousands(compared);
        let all = counted(log.requests, "request");
        let what = format!("Only {fitting} of {all} in the audit logs fit the copy.");
        found.add(Inconclusive, what, "Pass logs of the same cluster, from the time before the snapshot.");
    }
    if log.count(LogFate::OverLimit) > 0 {
        let requests = counted(log.count(LogFate::OverLimit), "request");
        let what = format!("{requests} of the audit logs were not replayed, because too many are distinct.");
        found.add(Inconclusive, what, "Rehearse with a part of the logs at a time.");
    }
}
