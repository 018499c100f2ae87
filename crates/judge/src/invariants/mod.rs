//! Checkers for invariants. Each judges one invariant from the saved run, and reports what it found and how
//! much it could check. A violation is proof. No violation is a pass only if enough was checked. This module
//! uses no clock, files or network.
//!
//! * **Nodes that are cut off from the majority** must acknowledge no write (`minority-silent`), and do not
//!   count as survivors of a failover.
//! * **Upgrades are judged while the cluster is at rest.** Requests that fail while a node is down are the
//!   price of that step and are shown beside it. Whether two versions work together shows between the steps,
//!   when autopilot reports every voter healthy and no fault is active. Each kind of operation is then
//!   counted on each node separately: a standby that no longer forwards requests still looks healthy in
//!   everything that it serves itself.
//! * **Certificates.** `expired-refused` begins when every node of the fault has been refused, and ends when
//!   the heal is requested. `renewal-unnoticed` attributes every failure to the renewal, from its request
//!   until 2 s after the signal.

mod actions;
pub(crate) mod applications;
mod assertions;
mod audit_complete;
mod audit_or_nothing;
mod cas_exclusive;
mod clients_recover;
mod cluster_stable;
mod damage;
mod errors_explained;
mod expired_refused;
mod finding_conditions;
mod isolation;
mod known_findings;
mod kv1_newest_value;
mod lease_expiry;
mod linearizable;
mod lost_only_newest;
mod minority_silent;
mod no_ack_window;
mod no_leak;
mod no_lost_writes;
mod no_plaintext;
mod no_slowdown;
mod node_agreement;
mod of_secrets;
mod pki_valid;
mod renewal_unnoticed;
mod replicas_equal;
mod responses_genuine;
mod retired_refused;
mod running_clients;
mod sealed_silent;
mod sealed_unhealthy;
mod served_through_every_node;
mod server_sound;
mod session;
mod settings_kept;
mod single_leader;
mod snapshot_equal;
mod static_password;
mod storm_over;
#[cfg(test)]
mod testing;
mod token_expiry;
mod transit_decrypts;
mod unserved_requests;

pub(crate) use actions::action_end;
pub(crate) use finding_conditions::time_span_ms;
pub use known_findings::{KnownFindings, judged};
pub(crate) use known_findings::{UncutRow, uncut_row};
pub(crate) use lease_expiry::{overstays_ms, tolerated_stragglers};
pub(crate) use of_secrets::check_together;
pub use running_clients::{ClientFailure, ClientFindings, client_findings};

use crate::facts::Facts;
use crate::history::First;
use applications::{
    backs_off, hides_credentials, keeps_credentials, logs_in_again, no_pile_up, recovers, starts,
};
use damage::{
    contained as damage_contained, not_served as damage_not_served, noticed as damage_noticed,
    repaired as damage_repaired,
};
use vaultquake_model::{
    ACTIONS_ROW, Event, InvariantId, InvariantMetrics, InvariantRow, Operation, Verdict, Violation,
    ViolationCode, is_invalidated_by_restore,
};

/// The result of one checker.
#[derive(Clone, Debug, PartialEq)]
pub struct Checked {
    /// How many things were checked.
    pub checked: u64,
    /// The verdict without violations: pass, or inconclusive if too little could be checked.
    pub coverage: Verdict,
    pub note: String,
    pub violations: Vec<Violation>,
}

impl Checked {
    /// Any doubt makes it inconclusive. An empty text is no doubt.
    fn new(
        checked: u64,
        uncertainties: impl IntoIterator<Item = String>,
        violations: Vec<Violation>,
    ) -> Self {
        let note = sentences(uncertainties);
        let coverage = if note.is_empty() { Verdict::Pass } else { Verdict::Inconclusive };
        Self { checked, coverage, note, violations }
    }

    fn undecided(reason: impl Into<String>) -> Self {
        Self { checked: 0, coverage: Verdict::Inconclusive, note: reason.into(), violations: Vec::new() }
    }

    /// Adds remarks that do not change the verdict.
    fn noted(self, remarks: impl IntoIterator<Item = String>) -> Self {
        Self { note: sentences([self.note].into_iter().chain(remarks)), ..self }
    }

    fn merge(mut self, other: Self) -> Self {
        self.checked += other.checked;
        self.coverage = self.coverage.max(other.coverage);
        self.violations.extend(other.violations);
        self.noted([other.note])
    }
}

pub struct Checker {
    pub id: &'static str,
    /// Whether the run has data for this checker.
    pub has_data: fn(&Facts) -> bool,
    pub check: fn(&Facts) -> Checked,
}

/// Matches each invariant with the module that has its `has_data` and `check`.
macro_rules! checkers {
    ($($id:ident => $module:ident,)*) => {
        impl Checker {
            pub const fn new(id: InvariantId) -> Self {
                match id {
                    $(InvariantId::$id => Self { id: id.name(), has_data: $module::has_data, check: $module::check },)*
                }
            }
        }
    };
}

checkers! {
    ServerSound => server_sound,
    NoLostWrites => no_lost_writes,
    Linearizable => linearizable,
    Session => session,
    CasExclusive => cas_exclusive,
    SingleLeader => single_leader,
    MinoritySilent => minority_silent,
    NodeAgreement => node_agreement,
    Isolation => isolation,
    SealedSilent => sealed_silent,
    SnapshotEqual => snapshot_equal,
    AuditOrNothing => audit_or_nothing,
    AuditComplete => audit_complete,
    NoPlaintext => no_plaintext,
    TokenExpiry => token_expiry,
    LeaseExpiry => lease_expiry,
    TransitDecrypts => transit_decrypts,
    ClientsRecover => clients_recover,
    StormOver => storm_over,
    PkiValid => pki_valid,
    ServedThroughEveryNode => served_through_every_node,
    RetiredRefused => retired_refused,
    LostOnlyNewest => lost_only_newest,
    RenewalUnnoticed => renewal_unnoticed,
    ExpiredRefused => expired_refused,
    SettingsKept => settings_kept,
    SealedUnhealthy => sealed_unhealthy,
    NoLeak => no_leak,
    ReplicasEqual => replicas_equal,
    DamageNoticed => damage_noticed,
    DamageNotServed => damage_not_served,
    DamageContained => damage_contained,
    DamageRepaired => damage_repaired,
    StaticPassword => static_password,
    AppKeepsCredentials => keeps_credentials,
    AppLogsInAgain => logs_in_again,
    AppRecovers => recovers,
    AppBacksOff => backs_off,
    AppNoPileUp => no_pile_up,
    AppStarts => starts,
    ResponsesGenuine => responses_genuine,
    AppHidesCredentials => hides_credentials,
    ErrorsExplained => errors_explained,
    ClusterStable => cluster_stable,
    NoSlowdown => no_slowdown,
}

/// A violation of this invariant fails every run, whatever the scenario tests.
pub const SERVER_SOUND: &str = InvariantId::ServerSound.name();

/// Whether an action restored a snapshot, so that the invariant says nothing about this run.
pub fn invalidated_by_restore(facts: &Facts, id: &str) -> bool {
    is_invalidated_by_restore(&facts.run.info.scenario, id)
}

/// The rows that only this scenario has: one for its actions, and one for each expectation of its own. They
/// decide the verdict.
pub fn of_the_scenario(facts: &Facts) -> Vec<(String, Checked)> {
    let scenario = &facts.run.info.scenario;
    let actions = if scenario.actions.is_empty() {
        None
    } else {
        Some((ACTIONS_ROW.to_owned(), actions::check(facts)))
    };
    let expectations = scenario.own_expectations.iter().enumerate();
    let expectations =
        expectations.map(|(number, expected)| (expected.words(), assertions::check(facts, number, expected)));
    actions.into_iter().chain(expectations).collect()
}

/// The row of an invariant that could not be judged.
pub fn unjudged(id: &str, gating: bool, note: String) -> InvariantRow {
    InvariantRow {
        id: id.into(),
        gating,
        verdict: Verdict::Inconclusive,
        checked: 0,
        note,
        violations: Vec::new(),
        metrics: Some(InvariantMetrics::default()),
    }
}

/// Adds the numbers of a row that only its checker knows.
pub(crate) fn add_metrics(id: InvariantId, facts: &Facts, row: &mut InvariantRow) {
    let metrics = row.metrics.get_or_insert_default();
    metrics.does_not_apply = applications::does_not_apply(id, facts);
    if id == InvariantId::AuditComplete {
        metrics.unlisted_violations += audit_complete::unlisted(facts) as u64;
    } else if id == InvariantId::SnapshotEqual {
        metrics.restore_ms = snapshot_equal::restore_ms(facts);
    } else if id == InvariantId::NoLostWrites {
        metrics.unchecked =
            Some(facts.acknowledged_writes().saturating_sub(row.checked)).filter(|count| *count > 0);
    } else if id == InvariantId::LeaseExpiry {
        metrics.overstay_ms = overstays_ms(facts).iter().map(|[least, _]| *least).reduce(f64::max);
    } else if id == InvariantId::AppKeepsCredentials {
        metrics.credentials = keeps_credentials::lanes(facts);
    } else if id == InvariantId::AppRecovers {
        metrics.dependencies = applications::dependency::all(facts);
        // The chart needs them also where their own check has no row.
        let is_expected = facts.run.info.scenario.expects(InvariantId::AppKeepsCredentials.name());
        if !is_expected && !keeps_credentials::has_data(facts) {
            metrics.credentials = keeps_credentials::lanes(facts);
        }
    } else if id == InvariantId::NoLeak {
        no_leak::complete(facts, row);
    } else if id == InvariantId::NoSlowdown {
        no_slowdown::complete(facts, row);
    }
}

/// How many violations a cut list lacks.
fn not_listed(what: &str, count: usize) -> Option<String> {
    if count > 0 { Some(format!("{what} not listed: {count}")) } else { None }
}

/// ` through n2`: the node to which a request was sent.
fn through(op: &Operation) -> String {
    op.node.as_ref().map(|node| format!(" through {node}")).unwrap_or_default()
}

fn violation(code: ViolationCode, summary: String, evidence: Vec<String>) -> Violation {
    Violation::new(code, summary, evidence)
}

/// A line of the journal or history, as in the run folder.
fn line(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).unwrap_or_else(|error| format!("(cannot be shown: {error})"))
}

/// The operation at a place of the history, as a line.
fn line_at(facts: &Facts, at: u32) -> String {
    line(&facts.operation(at))
}

/// The violations of the first findings, and a last one that stands for all others.
fn listed<K: Ord, T, V: Into<Option<Violation>>>(
    found: First<K, T>,
    mut describe: impl FnMut(K, T) -> V,
) -> Vec<Violation> {
    let (items, omitted) = found.finish();
    let violations = items.into_iter().filter_map(|(order, item)| describe(order, item).into());
    violations.chain(Violation::standing_for(omitted)).collect()
}

/// Why requests may be missing from the history. A value that nobody wrote then proves nothing.
fn incomplete_history_reason(facts: &Facts) -> Option<&'static str> {
    let error = facts.events().any(|(_, event)| matches!(event, Event::HarnessError { .. }));
    let reasons = [
        (!facts.run.damage.is_empty(), "the run folder is damaged"),
        (!facts.run.ended(), "the run did not finish"),
        (error, "Vaultquake had a problem"),
    ];
    reasons.iter().find(|(holds, _)| *holds).map(|(_, reason)| *reason)
}

/// Joins the sentences of a note and leaves out empty ones.
pub(crate) fn sentences(parts: impl IntoIterator<Item = String>) -> String {
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("; ")
}

/// A doubt that the run has too few cases to demonstrate the invariant. It counts only if the scenario
/// expects the invariant. Otherwise it is enough that every case that occurred was checked.
fn when_too_few(facts: &Facts, id: &str, condition: bool, text: impl Into<String>) -> String {
    when(condition && facts.run.info.scenario.expects(id), text)
}

/// The text, or an empty one, which [`sentences`] leaves out.
fn when(condition: bool, text: impl Into<String>) -> String {
    if condition { text.into() } else { String::new() }
}
