//! What decides between GO and NO-GO, and what needs attention all the same.

use super::counted::Counted;
use super::inventory_changes::Loss;
use super::redact::Names;
use super::{inventory_changes, rollback, version_notes};
use Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::policy::Observation;
use vaultquake_model::rehearsal::{
    Cause, CauseEffect, ChangeLists, Consequence, CopyFacts, CopyFinding, CopyStage, ImpactKind, LogLevel,
    Proof, RehearsalFacts, Rehearsed, Seen, ThingRow, UpgradeReport,
};
use vaultquake_model::{Accepted, Excuse, Gate, Inventory, ResourceKind, Verdict, is_restriction};

/// A step without an active node for longer than this deserves a word.
const LONG_MS: f64 = 60_000.0;
/// Causes that concern one mount. The row of the mount judges them.
const OF_A_MOUNT: [&str; 7] = [
    "engine-removed",
    "engine-pending-removal",
    "plugin-missing",
    "plugin-changed",
    "plugin-file",
    "plugin-skipped",
    "mount-read-only",
];

/// What a server logs when a write to its audit devices fails. It refuses that request.
const AUDIT_REFUSED: &str = "audit-refused";

const REPEATED_MIN: u64 = 5;
/// Any version logs these while a node stops or joins.
const OF_A_FAILOVER: [&str; 9] = [
    "leadership lost",
    "leadership transfer",
    "not the leader",
    "is sealed",
    "shutting down",
    "already shutdown",
    "node not active",
    "raft challenge",
    "waiting for unseal keys",
];

/// What Vault says since 1.21 of a policy that has a key twice in one block.
const KEY_TWICE: &str = "was already set";
const REMOVE_SECOND_KEY: &str = "The policy can no longer be parsed. Remove the second key, add its values \
                                 to the first, and write the policy again before you upgrade.";

#[derive(Default)]
pub(super) struct Findings {
    pub all: Vec<CopyFinding>,
    /// Differences that may hit a client and could not be decided, each by the name that accepts it.
    pub undecided: Vec<(String, CopyFinding)>,
    /// Defects of the cluster or of its plan, named likewise.
    pub obstacles: Vec<(String, CopyFinding)>,
    /// The entries of `--accept` that would settle other findings, each with what it is about.
    pub to_accept: Vec<(Accepted, String)>,
    pub gate: Gate,
    pub lists: ChangeLists,
    /// What `--fail-on` lets through. In `all`, it only needs attention.
    pub let_through: Vec<Observation>,
}

impl Findings {
    /// Adds it to its list, and as a finding. A doubt fails each gate that the certainty would fail.
    pub fn add_consequence(&mut self, kind: ImpactKind, mut entry: Consequence) {
        let Gate { breaks, gains, undecided } = self.gate;
        let (name, list, verdict, fails) = match kind {
            ImpactKind::Lost => ("breaks", &mut self.lists.breaks, Fail, breaks),
            ImpactKind::Gained => ("gains", &mut self.lists.gains, Fail, gains),
            ImpactKind::MayGain => ("undecided", &mut self.lists.undecided, Inconclusive, undecided || gains),
            _ => ("undecided", &mut self.lists.undecided, Inconclusive, true),
        };
        entry.fails = fails;
        entry.may_break = !matches!(kind, ImpactKind::Gained | ImpactKind::MayGain);
        if !fails {
            let check = entry.path.as_ref().unwrap_or(&entry.what);
            let mut observation = Observation::judged(check, verdict);
            observation.claim(Excuse::NotGated, format!("`--fail-on` does not name `{name}`."));
            self.let_through.push(observation);
            entry.advice = format!("Review it: --fail-on lets it through. {}", entry.advice);
        }
        list.push(entry.clone());
        self.add(if fails { verdict } else { Pass }, entry.what, entry.advice);
    }

    pub fn add(&mut self, verdict: Verdict, what: impl Into<String>, advice: impl Into<String>) {
        self.all.push(CopyFinding { verdict, what: what.into(), advice: advice.into() });
    }

    pub fn add_obstacle(&mut self, name: String, what: String, advice: &str) {
        self.obstacles.push((name, CopyFinding { verdict: Inconclusive, what, advice: advice.to_owned() }));
    }

    pub fn add_undecided(&mut self, name: String, what: String, how_to_decide: &str) {
        self.undecided
            .push((name, CopyFinding { verdict: Inconclusive, what, advice: how_to_decide.to_owned() }));
    }
}

/// `report` has everything else already.
pub(super) fn findings(
    facts: &CopyFacts,
    seen: &RehearsalFacts,
    report: &UpgradeReport,
    old: Option<&Inventory>,
    names: &Names,
) -> Findings {
    let mut found = Findings::default();
    let rehearsed = seen.rehearsed;
    // A known cause explains the findings after it.
    known_causes(facts, report, &mut found);
    finished(facts, seen, names, &mut found);
    things(report, &mut found);
    dead_mounts(report, rehearsed, &mut found);
    // A change has an account of its own, entry by entry.
    if rehearsed != Rehearsed::Change {
        held(facts, report, old, names, &mut found);
        dropped(facts, old, names, &mut found);
    }
    steps(facts, report, &mut found);
    unknown_errors(report, &mut found);
    avoided(old, names, &mut found);
    found.all.extend(version_notes::findings(&facts.from, &facts.to));
    if let Some(what) = version_notes::roles_without_audience(&facts.from, &facts.to, old, names) {
        let advice =
            "Set `bound_audiences` on these roles, or see that no JWT of their clients has the claim `aud`.";
        found.add_undecided("bound_audiences".to_owned(), what, advice);
    }
    found
}

/// Whether the rehearsal itself was complete.
fn finished(facts: &CopyFacts, seen: &RehearsalFacts, names: &Names, found: &mut Findings) {
    let lacks_snapshot = seen.lacks_snapshot;
    let was_restored = facts.before.is_some() || !facts.steps.is_empty() || !facts.isolation.is_empty();
    if let (false, message) = rollback::isolation(facts)
        && was_restored
        && !lacks_snapshot
    {
        let advice = "Check whether production was touched, and do not trust this report.";
        found.add(Inconclusive, message, advice);
    }
    if let Some(end) = &facts.broken_off {
        let (verdict, what, advice) = match (end.by, end.stage) {
            (Cause::Server, CopyStage::Upgrade) => {
                (Fail, "The new version failed", "Do not upgrade before this is explained.")
            }
            (_, CopyStage::WayBack) => (Pass, "The rollback was not tested to its end", ""),
            (Cause::Server, _) => (
                Inconclusive,
                "The old version already failed in the sandbox, so nothing was upgraded",
                "Check that snapshot, keys and version belong together.",
            ),
            (Cause::Keys, _) => (
                Inconclusive,
                "The keys do not open the snapshot",
                "Pass the keys, and the seal if there is one, that its cluster had when it was taken.",
            ),
            (Cause::Other, _) => (
                Inconclusive,
                "The rehearsal did not finish, for a reason that is not the server's",
                "Remove the reason and rehearse again.",
            ),
        };
        found.add(verdict, format!("{what}: {}.", names.text(&end.why)), advice);
    }
    let proof = seen.plan.as_ref().and_then(|plan| plan.proof.as_ref());
    let has_ended_early = facts.broken_off.is_some() || proof.is_some_and(Proof::has_failed);
    if !has_ended_early && !lacks_snapshot && (facts.before.is_none() || facts.after.is_none()) {
        let what = "The cluster was not looked at both before and after the upgrade.";
        found.add(Inconclusive, what, "Rehearse again.");
    }
    if facts.before.is_some() && facts.after.is_some() && facts.control.is_none() {
        let what =
            "Without a restart on the old version, changes that every restart causes look like new ones.";
        found.add(Pass, what, "");
    }
}

/// One finding for each reason, with all things that it concerns.
fn things(report: &UpgradeReport, found: &mut Findings) {
    let mut reasons: Vec<(&ThingRow, Vec<String>)> = Vec::new();
    for row in report.things.iter().filter(|row| row.verdict == Fail) {
        let named = format!("{} {}", row.kind.words(), row.path);
        match reasons.iter_mut().find(|(first, _)| first.why == row.why && first.advice == row.advice) {
            Some((_, named_so_far)) => named_so_far.push(named),
            None => reasons.push((row, vec![named])),
        }
    }
    for (first, named) in reasons {
        let verb = if named.len() == 1 { "does" } else { "do" };
        found.add(
            Fail,
            format!("{} {verb} not work any more. {}", sentence(&named), first.why),
            first.advice.clone(),
        );
    }
    let unasked = report.things.iter().filter(|row| row.after == Seen::Unknown && row.before == Seen::Works);
    let unasked: Vec<String> = unasked.map(|row| format!("{} {}", row.kind.words(), row.path)).collect();
    if !unasked.is_empty() {
        let what = format!("Nobody knows whether {} still work: they could not be asked.", listed(&unasked));
        found.add(Inconclusive, what, "Rehearse again.");
    }
}

/// A mount that was dead before an upgrade too was not tested. A change answers only for the mounts that it
/// adds.
fn dead_mounts(report: &UpgradeReport, rehearsed: Rehearsed, found: &mut Findings) {
    let is_dead = |row: &&ThingRow| {
        matches!(row.kind, ResourceKind::Mount | ResourceKind::Auth)
            && (row.after, row.verdict) == (Seen::Stuck, Inconclusive)
            && (rehearsed == Rehearsed::Upgrade || row.before == Seen::Missing)
    };
    for row in report.things.iter().filter(is_dead) {
        let name = format!("{} {}", row.kind.words(), row.path);
        let what = format!("The {name} does not work. {}", row.why);
        found.add_obstacle(name, what, &row.advice);
    }
}

/// What the cluster must still hold: secrets, policies, roles, keys and identities.
fn held(
    facts: &CopyFacts,
    report: &UpgradeReport,
    old: Option<&Inventory>,
    names: &Names,
    found: &mut Findings,
) {
    let different: u64 = report.secrets.iter().map(|row| row.compared - row.same).sum();
    let secrets = |number: u64| if number == 1 { "1 secret".to_owned() } else { format!("{number} secrets") };
    if different > 0 {
        let first: Vec<String> = report.secrets.iter().flat_map(|row| row.different.clone()).collect();
        let what = format!("{} missing or different afterwards: {}.", secrets(different), listed(&first));
        found.add(Fail, what, "Do not go on before this is explained.");
    }
    let unread: u64 = report.secrets.iter().filter(|row| !row.is_cut).map(|row| row.not_compared).sum();
    if unread > 0 {
        let what = format!("{unread} secrets or folders of secrets could not be compared.");
        found.add(Inconclusive, what, "Rehearse again.");
    }
    for row in report.secrets.iter().filter(|row| row.is_cut) {
        let what = format!("Of {} only the first {} secrets were compared.", row.mount, row.compared);
        found.add(if row.compared == 0 { Inconclusive } else { Pass }, what, "");
    }
    let (Some(old), Some(new)) = (old, &facts.after) else { return };
    let is_partial = new.unread.some_settings;
    if is_partial && !old.unread.some_settings {
        let what = "Not all policies, roles and settings could be read after the upgrade.";
        found.add(Inconclusive, what, "Rehearse again.");
    }
    let compare = "Compare them on both versions before you upgrade.";
    for (loss, paths) in inventory_changes::lost(old, new, names) {
        // What was not read only seems to be gone.
        let verdict = if is_partial && matches!(loss, Loss::Gone(_)) { Inconclusive } else { Fail };
        let advice = match &loss {
            Loss::Unreadable(error) if error.contains(KEY_TWICE) => REMOVE_SECOND_KEY,
            _ => compare,
        };
        found.add(verdict, format!("{}: {}.", loss.heading(), listed(&paths)), advice);
    }
    for (count, row) in old.counts.iter().zip(&report.counts) {
        let is_steady = !Counted::of(count).is_some_and(Counted::falls_by_itself);
        if is_steady && row.before.is_some() && row.after.is_none() {
            let what = format!("The number of {} could not be read after the upgrade.", row.what);
            found.add(Inconclusive, what, "Rehearse again.");
        }
        if let (Some(before), Some(after)) = (row.before, row.after)
            && after < before
            && is_steady
        {
            let what = format!("The number of {} went from {before} to {after}.", row.what);
            found.add(Fail, what, compare);
        }
    }
    if report.answers_changed > 0 {
        let changed = report.answers_changed;
        let compared = report.answers_compared;
        let what = format!("Settings that are answered differently: {changed} of {compared}.");
        found.add(Pass, what, "Check that no script of yours reads them.");
    }
}

/// One finding for each setting that is gone. Only a restriction is known to matter.
fn dropped(facts: &CopyFacts, old: Option<&Inventory>, names: &Names, found: &mut Findings) {
    let (Some(old), Some(new)) = (old, &facts.after) else { return };
    for (setting, paths) in inventory_changes::dropped(facts.before.as_ref().unwrap_or(old), old, new) {
        let name = shown(setting, names);
        let paths: Vec<String> = paths.iter().map(|path| names.path(path)).collect();
        let gone = format!("is gone: `{name}` of {}.", listed(&paths));
        if is_restriction(setting) {
            let advice = "Restrict access in another way first, or accept it with `gone` and `setting`.";
            found.add(Fail, format!("A restriction that was set {gone}"), advice);
        } else {
            let advice = "Look up what it does, and whether a client relies on that.";
            found.add_undecided(setting.to_owned(), format!("A setting that had a value {gone}"), advice);
        }
    }
}

/// The parts of a setting can be named after paths.
fn shown<'s>(setting: &'s str, names: &Names) -> &'s str {
    if names.are_hidden() && setting.contains('/') { "…" } else { setting }
}

fn steps(facts: &CopyFacts, report: &UpgradeReport, found: &mut Findings) {
    // After a Ctrl-C, for example, nobody waited for the node any more.
    let is_cut_off = facts.broken_off.as_ref().is_some_and(|end| end.by != Cause::Server);
    for step in report.steps.iter().filter(|step| step.stage == CopyStage::Upgrade) {
        let node = &step.node;
        let is_undecided = report.load.as_ref().is_some_and(|load| load.verdict == Inconclusive);
        if step.back_ms.is_none() && step.from == step.to && step.last_words.is_empty() && is_undecided {
            found.add(Inconclusive, format!("The step of {node} did not take effect."), "Rehearse again.");
        } else if step.back_ms.is_none() && is_cut_off {
            let what = format!("The rehearsal ended before {node} was back on {}.", step.to);
            found.add(Inconclusive, what, "Rehearse again.");
        } else if step.back_ms.is_none() {
            let last_line = step.last_words.first().map(|line| format!(" Its last words: {line}"));
            let what = format!("{node} did not come back on {}.{}", step.to, last_line.unwrap_or_default());
            found.add(Fail, what, "Do not upgrade before this is explained.");
        } else if let Some(ms) = step.active_ms.filter(|ms| *ms > LONG_MS) {
            let what = format!("When {node} was upgraded, no node was active for {:.0} s.", ms / 1e3);
            found.add(Pass, what, "Plan a maintenance window. Many certificates and leases make it longer.");
        }
    }
    // The load of an upgrade that has ended there only repeats it.
    let is_explained = !is_cut_off
        && report.steps.iter().any(|step| {
            step.stage == CopyStage::Upgrade && step.back_ms.is_none() && !step.last_words.is_empty()
        });
    if let Some(load) = report.load.as_ref().filter(|load| load.verdict != Pass && !is_explained) {
        found.add(load.verdict, format!("The load during the upgrade: {}", load.said), "");
    }
}

fn known_causes(facts: &CopyFacts, report: &UpgradeReport, found: &mut Findings) {
    let causes = facts.logs.iter().flat_map(|logs| &logs.groups).filter_map(|group| group.cause.as_ref());
    let is_among = |means: &str, ids: &[&str]| {
        causes.clone().any(|cause| cause.means == means && ids.contains(&cause.id.as_str()))
    };
    // With no audit device that works, the new version would not have responded to the inventory.
    let audits = report.things.iter().any(|row| row.kind == ResourceKind::Audit && row.after == Seen::Works);
    let mut reported: Vec<&str> = Vec::new();
    for row in report.logs.iter().filter(|row| row.effect == Some(CauseEffect::Breaks)) {
        let means = row.means.as_str();
        if is_among(means, &OF_A_MOUNT) || reported.contains(&means) {
            continue;
        }
        reported.push(means);
        if !audits || !is_among(means, &[AUDIT_REFUSED]) {
            found.add(Fail, means, row.advice.clone());
            continue;
        }
        // Since a device works again, it counts like any other new error in the log.
        let what = format!("Audit entries that could not be written: {}. Later ones could.", row.times);
        if row.times >= REPEATED_MIN {
            let advice =
                "Rehearse again on an idle machine. If it recurs, find its cause before you upgrade.";
            found.add_obstacle(AUDIT_REFUSED.to_owned(), what, advice);
        } else {
            found.add(Pass, what, "Read them in the table of log messages.");
        }
    }
}

/// Reads that would make the server panic. Whoever else sends them should know.
fn avoided(old: Option<&Inventory>, names: &Names, found: &mut Findings) {
    for left in old.iter().flat_map(|old| &old.not_asked).filter(|left| left.why.contains("panics")) {
        found.add(
            Pass,
            format!("Not read: {}. {}.", names.path(&left.what), left.why),
            "Configure the engine, or disable it.",
        );
    }
}

fn unknown_errors(report: &UpgradeReport, found: &mut Findings) {
    let unknown = report.logs.iter().filter(|row| row.effect.is_none() && row.level > LogLevel::Warning);
    let (repeated, others): (Vec<_>, Vec<_>) = unknown.partition(|row| {
        row.times >= REPEATED_MIN
            && !OF_A_FAILOVER.iter().any(|phrase| row.message.to_lowercase().contains(phrase))
    });
    for row in repeated {
        // Ids and addresses differ from run to run.
        let name = row.message.split(|c: char| c == '=' || c.is_ascii_digit()).next().unwrap_or_default();
        let what = format!(
            "The new version logged this error {} times, and the old one never: {}",
            row.times, row.message
        );
        found.add_obstacle(format!("error {}", name.trim()), what, "Find its cause before you upgrade.");
    }
    let unknown = others.len();
    if unknown > 0 {
        let kinds =
            if unknown == 1 { "a kind of error".to_owned() } else { format!("{unknown} kinds of errors") };
        let what = format!("The new version logs {kinds} that the old one did not.");
        found.add(Pass, what, "Read them in the table of log messages.");
    }
}

/// The first few names, and how many more there are.
pub(crate) fn listed(names: &[String]) -> String {
    const SHOWN: usize = 5;
    match names {
        [] => "none".to_owned(),
        [one] => one.clone(),
        names if names.len() > SHOWN => {
            format!("{} and {} more", names[..SHOWN].join(", "), names.len() - SHOWN)
        }
        [most @ .., last] => format!("{} and {last}", most.join(", ")),
    }
}

fn sentence(names: &[String]) -> String {
    let text = listed(names);
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}
