//! The headline for the person who decides.

use super::findings::listed;
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_model::rehearsal::{
    ClientReport, Proof, RehearsalReport, Rehearsed, Seen, UpgradePlan, UpgradeReport,
};
use vaultquake_model::{ResourceKind, Verdict, counted, thousands};

pub(super) fn headline(report: &RehearsalReport) -> String {
    let copy = &report.copy;
    let versions = if copy.from.product == copy.to.product {
        format!("{} {} to {}", copy.to.product, copy.from.version, copy.to.version)
    } else {
        format!("{} {} to {} {}", copy.from.product, copy.from.version, copy.to.product, copy.to.version)
    };
    let step = match report.rehearsed {
        Rehearsed::Upgrade => format!("the upgrade from {versions}"),
        Rehearsed::Change => "the change".to_owned(),
        Rehearsed::Nothing => "a restart".to_owned(),
    };
    let broken = broken(copy).map(|parts| format!("After {step}, {parts} of this cluster would not work."));
    let against: Vec<String> = report.clients.as_ref().and_then(affected).into_iter().chain(broken).collect();
    let undecided = match &report.change {
        Some(change) => change.account.undecided_clause("edit").map(|clause| format!("{clause}.")),
        None => {
            if report.undecided > 0 {
                Some(format!(
                    "{} may hit a client and could not be decided.",
                    counted(report.undecided, "difference")
                ))
            } else {
                None
            }
        }
    };
    if let Some(through) = let_through(report) {
        return through;
    }
    let verdict = match (copy.verdict, copy.findings.first()) {
        (Verdict::Pass, _) => passed(report, &step) + &report.plan.as_ref().map(proof).unwrap_or_default(),
        (Verdict::Fail, _) if !against.is_empty() => against.join(" "),
        (_, Some(first)) => first.what.clone(),
        (_, None) => format!("Nothing is known about {step}."),
    };
    match undecided {
        Some(undecided) if copy.verdict == Verdict::Inconclusive => format!("{undecided} {verdict}"),
        Some(undecided) => format!("{verdict} {undecided}"),
        None => verdict,
    }
}

/// Begins with a blank, because it follows another sentence.
fn proof(plan: &UpgradePlan) -> String {
    let has_step = plan.cluster.nodes.len() > 1 && !matches!(plan.cluster.platform, Some(Platform::Other(_)));
    match &plan.proof {
        Some(Proof::Platform(trial)) => {
            format!(" The steps and the rollback ran on a copy of {}.", trial.platform)
        }
        Some(Proof::OnTheDay { .. }) if has_step => {
            " Your platform was not run, so a step proves on the day that \
            the upgraded nodes can lead, before the leader is touched."
                .to_owned()
        }
        Some(Proof::OnTheDay { .. }) => " Your platform was not run.".to_owned(),
        None => String::new(),
    }
}

/// A GO that is owed to `--fail-on` does not say that the change is harmless.
fn let_through(report: &RehearsalReport) -> Option<String> {
    if report.copy.verdict != Verdict::Pass {
        return None;
    }
    let lists = &report.change.as_ref()?.lists;
    let all = [(&lists.breaks, "break"), (&lists.gains, "grant"), (&lists.undecided, "undecided edit")];
    let filled = all.iter().filter(|(list, _)| !list.is_empty());
    let counts: Vec<String> = filled.map(|(list, noun)| counted(list.len() as u64, noun)).collect();
    if counts.is_empty() {
        return None;
    }
    Some(format!("--fail-on lets {} through, which somebody must review.", listed(&counts)))
}

fn affected(report: &ClientReport) -> Option<String> {
    let [losing, gaining] = [&report.losing, &report.gaining].map(|clients| thousands(clients.len() as u64));
    let all = counted(report.clients, "client");
    match (report.losing.len(), report.gaining.len()) {
        (0, 0) => None,
        (_, 0) => Some(format!("{losing} of {all} would be refused.")),
        (0, _) => Some(format!("{gaining} of {all} would gain access.")),
        _ => Some(format!("{losing} of {all} would be refused, and {gaining} would gain access.")),
    }
}

fn broken(report: &UpgradeReport) -> Option<String> {
    let of_kind = |kind: ResourceKind| {
        let broken =
            report.things.iter().filter(|row| row.verdict == Verdict::Fail && row.kind == kind).count();
        if broken > 0 { Some(counted(broken as u64, kind.words())) } else { None }
    };
    let kinds = [ResourceKind::Mount, ResourceKind::Auth, ResourceKind::Audit, ResourceKind::Connection];
    let parts: Vec<String> = kinds.into_iter().filter_map(of_kind).collect();
    if parts.is_empty() { None } else { Some(listed(&parts)) }
}

fn passed(report: &RehearsalReport, step: &str) -> String {
    if report.plan.is_some() && report.clients.is_none() {
        return format!(
            "With made-up data, {step} works. Without a snapshot, nobody knows whether your mounts, \
             plugins, policies and clients survive it."
        );
    }
    let data = if report.copy.secrets.iter().any(|row| row.is_cut) {
        "all data that was compared"
    } else {
        "all of its data"
    };
    let loaded = report.copy.things.iter().filter(|row| row.after == Seen::Works).count() as u64;
    let Some(clients) = &report.clients else {
        return format!(
            "This copy of your cluster has {data} after {step}, and loads {}.",
            counted(loaded, "part")
        );
    };
    let mut edits = report.change.iter().flat_map(|change| &change.edits);
    let is_accepted = edits.any(|row| row.accepted.is_some());
    let but = if is_accepted || clients.differences.iter().any(|row| row.accepted.is_some()) {
        ", apart from what you accepted"
    } else {
        ""
    };
    match report.change.as_ref().map(|change| change.account.total()) {
        Some(0) => {
            return "The command wrote nothing to the store. If it should have, check that it uses \
                    VAULT_ADDR and VAULT_TOKEN."
                .to_owned();
        }
        Some(edits) => {
            let edits = counted(edits, "edit");
            let all = counted(clients.clients, "client");
            return format!("The change makes {edits}. No harm to any of {all} was found{but}.");
        }
        None => {}
    }
    format!(
        "After {step}, all {} have the same access in {}{but}, and the copy has {data}. Clients used {} of \
         its {}.",
        counted(clients.clients, "client"),
        counted(clients.requests, "request"),
        clients.things_used.len(),
        counted(loaded, "part"),
    )
}
