//! `assessment.json`, version 1: a public contract. Fields may be added, never renamed.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::PathBuf;
use vaultquake_input::configcheck::Subject;
use vaultquake_inspect::intake::{
    Code, Event, Finding, Harm, MentioningFile, SheetRow, SourceLocation, TakenFile,
};
use vaultquake_model::{Provenance, UsedExcuse, Verdict};

pub const VERSION: u32 = 1;

/// The JSON Schema of `assessment.json`.
pub fn schema() -> serde_json::Value {
    schemars::schema_for!(Assessment).to_value()
}

/// The result of `vaultquake assess`. Times are in seconds, and paths of runs start at the folder of the assessment.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Assessment {
    pub version: u32,
    pub deployment: String,
    /// The product and version on which the drills ran.
    pub server: String,
    /// In RFC 3339.
    pub started_at: String,
    pub took_s: f64,
    /// Of the deployment. With `--against`, the exit code follows `change`.
    pub standing: Standing,
    pub headline: String,
    /// The deployment stands no better than the worst loss that is not accepted.
    pub total_loss: TotalLoss,
    /// A sentence on what the drills ran on.
    pub tested: String,
    /// A sentence on what they do not cover.
    pub not_tested: String,
    /// What was the user's in the first drill that gave a result, as its `result.json` has it.
    #[schemars(with = "Option<serde_json::Map<String, serde_json::Value>>")]
    pub twin: Option<Provenance>,
    /// What the deployment was taken to be, and how each fact is known.
    pub facts: Vec<SheetRow>,
    /// The worst first. Questions and accepted risks follow the grave ones.
    pub risks: Vec<Risk>,
    /// Backup, alerts, growth and the calendar.
    pub statements: Vec<Statement>,
    /// What keeps the deployment from being on track even without a risk, each with a way out.
    pub undecided: Vec<String>,
    /// What was seen and does not count for the standing, each with its excuse, check and evidence.
    #[schemars(with = "Vec<serde_json::Map<String, serde_json::Value>>")]
    pub excuses: Vec<UsedExcuse>,
    /// What did not run as the files have it. Those that can change a result come first.
    pub differences: Vec<Difference>,
    pub forecast: Forecast,
    /// The drills that this deployment does not need or that could not run.
    pub not_run: Vec<NotRun>,
    pub fixes: Vec<TriedFix>,
    pub patch: Option<Patch>,
    /// Only with `--against`.
    pub change: Option<Change>,
    /// Only with the facts of a running cluster.
    pub cluster: Option<RunningCluster>,
    /// Null if `--out` has no earlier assessment of this deployment.
    pub since: Option<Since>,
    pub files: Vec<TakenFile>,
    /// The files that are of no known kind.
    pub left_aside: Vec<PathBuf>,
    /// Those of them that mention the server.
    pub not_understood: Vec<MentioningFile>,
    /// What each missing kind of file would add.
    pub missing: Vec<String>,
    /// What a laboratory cannot know.
    pub limits: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Standing {
    OnTrack,
    Undecided,
    AtRisk,
}

impl Standing {
    pub fn word(self) -> &'static str {
        match self {
            Self::OnTrack => "ON TRACK",
            Self::Undecided => "UNDECIDED",
            Self::AtRisk => "AT RISK",
        }
    }
}

impl From<Standing> for Verdict {
    fn from(standing: Standing) -> Self {
        match standing {
            Standing::OnTrack => Self::Pass,
            Standing::Undecided => Self::Inconclusive,
            Standing::AtRisk => Self::Fail,
        }
    }
}

impl From<Verdict> for Standing {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Pass => Self::OnTrack,
            Verdict::Inconclusive => Self::Undecided,
            Verdict::Fail => Self::AtRisk,
        }
    }
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Risk {
    /// The same in every assessment that has this risk.
    pub id: String,
    /// The kind of risk, as `--accept` takes it.
    #[serde(serialize_with = "code_name")]
    #[schemars(with = "String")]
    pub code: Code,
    pub harm: Harm,
    pub what: String,
    /// What the files show of its cause.
    pub causes: Vec<String>,
    #[serde(rename = "places")]
    pub locations: Vec<SourceLocation>,
    /// The events in whose drills it was seen. Empty if it was only read from the files.
    pub events: Vec<Event>,
    /// The reports that show it.
    pub evidence: Vec<PathBuf>,
    /// The expected outage in a month that it causes.
    pub month_s: f64,
    /// Advice that was not tried. What was tried is in `fixes`.
    pub advice: Option<String>,
    /// Null unless it rests on a guess. It then decides nothing until this question is answered.
    pub question: Option<String>,
    /// The reason with which you accept it.
    pub accepted: Option<String>,
    /// The findings of the files that it stands for, and that are as harmful. Accepting one accepts it.
    #[serde(skip)]
    pub stands_for: Vec<Finding>,
    /// The clauses of its question.
    #[serde(skip)]
    pub guesses: Vec<String>,
    #[serde(skip)]
    pub object: Option<Subject>,
    #[serde(skip)]
    pub shown_by: Option<Event>,
    /// Whether it stands for a safety violation in a drill.
    #[serde(skip)]
    pub is_safety_violation: bool,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Difference {
    /// As `--accept` takes it.
    #[serde(serialize_with = "code_name")]
    #[schemars(with = "String")]
    pub code: Code,
    /// Empty if it concerns the surroundings of all files.
    #[serde(rename = "places")]
    pub locations: Vec<FileLines>,
    /// What was done, in sentences.
    pub done: String,
    /// What therefore was not tested.
    pub untested: String,
    /// If so, the verdict is at best undecided until you accept it.
    pub can_change_result: bool,
    /// The reason with which you accept it.
    pub accepted: Option<String>,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct FileLines {
    pub file: PathBuf,
    /// Counted from 1. Empty if it concerns no line in particular.
    pub lines: BTreeSet<usize>,
}

fn code_name<S: serde::Serializer>(code: &Code, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(code.name())
}

impl Risk {
    /// Whether it is neither a question nor accepted.
    pub fn is_established(&self) -> bool {
        self.question.is_none() && self.accepted.is_none()
    }

    /// Whether it puts the deployment at risk whatever the forecast says.
    pub fn is_grave(&self) -> bool {
        self.has_grave_harm() && self.is_established()
    }

    pub fn has_grave_harm(&self) -> bool {
        self.harm <= Harm::BreaksPromise || self.code == Code::FileDoesNotWork || self.is_safety_violation
    }

    /// With its question or the reason for accepting it.
    pub fn describe(&self) -> String {
        match (&self.accepted, &self.question) {
            (Some(reason), _) => format!("{} You accept this: {reason}", self.what),
            (None, Some(_)) => format!(
                "{} This is unconfirmed, and holds only if {}.",
                self.what,
                crate::words::listed(self.guesses.iter().cloned(), "and")
            ),
            (None, None) => self.what.clone(),
        }
    }
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Statement {
    pub topic: Topic,
    pub standing: Standing,
    pub text: String,
    pub evidence: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Topic {
    Backup,
    Alerts,
    Growth,
    Next,
    Size,
    Past,
}

/// Whether everything could be lost.
#[derive(Debug, Serialize, JsonSchema)]
pub struct TotalLoss {
    /// The worst of the losses.
    pub standing: Standing,
    pub headline: String,
    pub losses: Vec<Loss>,
    /// What is known to bear on the losses, as clauses.
    #[serde(skip)]
    pub known: Vec<String>,
    /// What was tried after the key of a seal had been deleted. Empty if that drill did not run.
    pub without_seal_key: Vec<Opening>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Loss {
    pub of: Lost,
    pub standing: Standing,
    /// What is left, and the way back.
    pub text: String,
    /// Null unless it was measured.
    pub way_back_s: Option<f64>,
    /// The keys below `safeguards` that are not known, and on which it depends.
    pub unknown: Vec<&'static str>,
    /// The reason with which you accept it.
    pub accepted: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Lost {
    AllNodes,
    Zone,
    Region,
    SealKey,
    KeyHolders,
}

impl Lost {
    /// As `--accept` takes it in `object`.
    pub fn name(self) -> &'static str {
        match self {
            Self::AllNodes => "all-nodes",
            Self::Zone => "zone",
            Self::Region => "region",
            Self::SealKey => "seal-key",
            Self::KeyHolders => "key-holders",
        }
    }

    pub fn noun(self) -> &'static str {
        match self {
            Self::AllNodes => "all nodes",
            Self::Zone => "a zone",
            Self::Region => "the region",
            Self::SealKey => "the seal's key",
            Self::KeyHolders => "key holders",
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Opening {
    pub attempt: String,
    /// The server's words. Null if it has unsealed.
    pub error: Option<String>,
}

/// A month of 30 days.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Forecast {
    pub slo_percent: f64,
    pub budget_s: f64,
    /// The expected outage of the events that were measured.
    pub month_s: Spread,
    pub availability_percent: Spread,
    /// The way of the clients' requests, such as `through HAProxy`.
    pub route: String,
    pub events: Vec<EventCost>,
    pub assumptions: Vec<Assumption>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Spread {
    pub low: f64,
    pub typical: f64,
    pub high: f64,
}

impl Spread {
    pub fn median(samples: impl IntoIterator<Item = f64>) -> f64 {
        Self::from_samples(&samples.into_iter().collect::<Vec<_>>()).typical
    }

    /// The least, the median and the most. All are 0 without values.
    pub fn from_samples(samples: &[f64]) -> Self {
        let values = || samples.iter().copied();
        let Some(typical) = vaultquake_model::median(values()) else { return Self::default() };
        Self { low: values().fold(typical, f64::min), typical, high: values().fold(typical, f64::max) }
    }
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct EventCost {
    pub event: Event,
    pub runs: Vec<PathBuf>,
    /// How long the fault of the drill lasted.
    pub fault_s: f64,
    /// The time without service on the clients' route. A time in which a third of the requests fail counts as a third.
    pub measured_s: Spread,
    /// Whether its only run was on an overloaded machine.
    pub is_upper_bound: bool,
    /// Why a person has to act, if one has.
    pub needs_person: Option<String>,
    /// What one such event costs in production, with the person's time.
    pub outage_s: f64,
    /// How many of them use a month's budget. Null if no outage was seen.
    pub budget_bears: Option<f64>,
    pub per_month: f64,
    pub rate_is_yours: bool,
    pub rate_source: RateSource,
    pub month_s: Spread,
    /// Null if no rules were watched.
    pub paged: Option<Paged>,
}

#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
#[serde(tag = "by", rename_all = "kebab-case")]
pub enum Paged {
    /// With the `for` of its rule. The drill shortens that time.
    Alert {
        name: String,
        waits_s: f64,
    },
    Nobody,
    /// It ended before any rule could fire, or the rules had no data.
    Undecided,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Assumption {
    pub text: String,
    pub is_yours: bool,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct NotRun {
    pub event: Event,
    /// False if this deployment cannot suffer it.
    pub is_needed: bool,
    #[serde(rename = "why")]
    pub reason: String,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct TriedFix {
    /// The id of the risk.
    pub risk: String,
    pub change: String,
    #[serde(rename = "place")]
    pub location: SourceLocation,
    pub trial: Comparison,
    pub is_in_patch: bool,
    /// Why a fix that helped is not in the patch.
    pub withheld: Option<String>,
    /// What applying it does to running nodes. In JSON, the assumptions of the forecast say so.
    #[serde(skip)]
    pub warning: Option<String>,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Patch {
    pub file: PathBuf,
    /// The folder in which `git apply` takes it.
    pub apply_in: PathBuf,
    /// What the patch could make worse: every drill, before and after.
    pub side_effects: Vec<Comparison>,
    /// The drills that were not repeated with the patch.
    pub not_tried: Vec<Event>,
    /// Null unless every drill ran with exactly this patch.
    pub forecast: Option<Forecast>,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Change {
    /// `at-risk` if something is worse, or if a drill with the new files shows a safety violation.
    pub standing: Standing,
    pub headline: String,
    /// Everything that is worse, in sentences.
    pub worse: Vec<String>,
    /// The changed lines that reached no drill, and the differences that bear on the comparison.
    pub untested: Vec<Difference>,
    pub comparisons: Vec<Comparison>,
    /// The ids of the risks that only the new files have, and of their safety violations.
    pub new_risks: Vec<String>,
    /// The sentences of the risks that only the old files have.
    pub gone_risks: Vec<String>,
    pub undecided: Vec<String>,
    /// What was seen and does not count for the standing of the change.
    #[schemars(with = "Vec<serde_json::Map<String, serde_json::Value>>")]
    pub excuses: Vec<UsedExcuse>,
}

/// One metric of one drill, with the files before and after a change. Less is better.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Comparison {
    pub event: Event,
    pub metric: Metric,
    pub before: Vec<f64>,
    pub after: Vec<f64>,
    pub outcome: Outcome,
    pub runs_before: Vec<PathBuf>,
    pub runs_after: Vec<PathBuf>,
}

#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Metric {
    /// Seconds without service on the worst route of the clients.
    Outage,
    /// Seconds without writes for a client that always finds the leader.
    Failover,
    /// Seconds that the balancer adds to that.
    BalancerDelay,
    /// 1 if the service did not return by itself, otherwise 0.
    NeedsPerson,
    /// 1 if the client with this id exited or delivered nothing any more.
    ClientDown(String),
    /// The longest time in which the client with this id delivered an old secret.
    Staleness(String),
    /// 1 if no alert fired.
    Unpaged,
    LostWrites,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    Better,
    Worse,
    /// The medians differ too little to matter.
    Same,
    /// They differ, but the runs are too few or overlap too much.
    Unclear,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RateSource {
    Stated,
    /// By your Prometheus.
    Observed,
    Guessed,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct RunningCluster {
    pub summary: String,
    /// The content of `collected.yaml`.
    #[schemars(with = "serde_json::Value")]
    pub collected: vaultquake_inspect::intake::running::Record,
    /// Null if the store is nearly empty, or if the drill gave no result.
    pub takeover: Option<Takeover>,
    /// Only with a history.
    pub past: Option<Past>,
}

/// After the loss of the leader, at the size of the cluster.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Takeover {
    pub elected_s: f64,
    /// From the election to the first write.
    pub serves_s: f64,
    /// From the election to the last lease.
    pub loaded_s: f64,
    /// What the forecast adds to each event that brings a new leader.
    pub added_s: f64,
    pub is_extrapolated: bool,
    /// The largest store comes first.
    pub runs: Vec<TakeoverRun>,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct TakeoverRun {
    /// What it was filled with.
    pub store: String,
    /// Of the cluster's size.
    pub share: f64,
    pub elected_s: Spread,
    pub serves_s: Spread,
    pub loaded_s: Spread,
    pub run: PathBuf,
}

#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct Past {
    /// The share of the observed time with a leader. Null unless Prometheus sees every node.
    pub availability_percent: Option<f64>,
    /// What the forecast gives for the same events.
    pub forecast_percent: Option<f64>,
    pub unexplained_s: f64,
    pub incidents: Vec<PastIncident>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct PastIncident {
    /// In RFC 3339.
    pub at: String,
    /// Null if a leader that kept running stopped leading.
    pub event: Option<Event>,
    pub outage_s: f64,
    /// Null if no drill stands for it.
    pub forecast_s: Option<f64>,
    pub unexplained_s: f64,
}

/// What differs from the assessment before. Risks are given by their sentences.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Since {
    /// The name of its folder.
    pub folder: PathBuf,
    pub started_at: String,
    pub standing: Standing,
    /// Also those whose harm has changed.
    pub new_risks: Vec<String>,
    pub gone_risks: Vec<String>,
    /// Those that are missing, while a drill did not run or less is known.
    pub untested_risks: Vec<String>,
    /// Facts and sizes.
    pub changed: Vec<String>,
}
