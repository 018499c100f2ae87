//! What the clients of a copied cluster got before and after an upgrade or a change. Facts only; the upgrade
//! report judges them.

use crate::rehearsal::{Aborted, ChangeFacts, ClientName, KmsOpening};
use crate::{ConfigChange, Effect, Gate, UsedExcuse, VersionCost, VersionUsage};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What a rehearsal saw beside [`crate::rehearsal::CopyFacts`].
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct RehearsalFacts {
    /// The type of the cluster's seal, if the copy had another one.
    pub replaced_seal: Option<String>,
    pub rehearsed: Rehearsed,
    /// What the operator wants a change to fail on.
    pub gate: Gate,
    /// `None` if the rehearsal ended before the requests were compared.
    pub clients: Option<ClientFacts>,
    /// What kept the requests from being compared.
    pub not_compared: Option<Aborted>,
    /// The operator's own scripts, in the order of the command line.
    pub checks: Vec<CheckRun>,
    /// The paths of the rate limit quotas that were lifted in the copy.
    pub quotas_lifted: Vec<String>,
    pub kms_opening: Option<KmsOpening>,
    /// How the nodes' configuration differs from the user's; `None` if they did not start with it.
    pub config_changes: Option<Vec<ConfigChange>>,
    /// What both versions used under the load; `None` if no node was upgraded under it.
    pub usage: Option<VersionUsage>,
    /// What a request cost on each version in the run under load.
    pub cost: Option<VersionCost>,
    /// What the cluster's record has against an upgrade, each with the name that accepts it.
    pub obstacles: Vec<(String, crate::rehearsal::CopyFinding)>,
    /// The cluster had made-up data, so no inventories and no requests were compared.
    pub lacks_snapshot: bool,
    /// The digests of the restored snapshot's settings, until they become part of `plan`.
    pub settings: crate::rehearsal::SettingFingerprints,
    /// Without its instructions.
    pub plan: Option<crate::rehearsal::UpgradePlan>,
    /// The excuses that the verdict of the run under load has used.
    pub excuses_of_run: Vec<UsedExcuse>,
}

/// What lies between before and after.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Rehearsed {
    #[default]
    Upgrade,
    /// A command of the operator, on one version.
    Change,
    /// The same version twice. Any finding is a fault of the rehearsal.
    Nothing,
}

/// The exit codes of one script; `None` if it did not end in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckRun {
    pub before: Option<i32>,
    pub after: Option<i32>,
}

#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct ClientFacts {
    /// The number of clients that sent a request.
    pub clients: u64,
    /// The number of requests that went to both sides.
    pub requests: u64,
    /// Requests that were left out, because other clients with the same rules sent them and got the same
    /// responses.
    pub represented: u64,
    pub differences: Vec<Difference>,
    /// The mounts and auth methods that did their job on both sides, such as `kv/` and `auth/jwt/`.
    pub used: BTreeSet<String>,
    /// The names or paths that each kind of gap concerns.
    pub gaps: BTreeMap<Gap, BTreeSet<String>>,
    pub log: Option<LogShare>,
    /// `None` unless a change was rehearsed.
    pub change: Option<ChangeFacts>,
}

/// Why something was not compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Gap {
    /// Policies, roles, entities or secrets that the old version did not list or return.
    NotRead,
    /// Namespaces with a seal of their own, which the keys of the cluster do not open.
    SealedNamespace,
    /// Policies whose text Vaultquake cannot parse.
    NotParsed,
    /// Clients for which no token could be made.
    NoToken,
    /// Requests to which only the new version did not respond in time.
    NoResponseAfter,
    /// Requests to which the old version did not respond.
    NoResponseBefore,
    /// Policies with a template for which no client has a value.
    NoTemplateValue,
    /// Roles for which the copy cannot make a credential.
    NoCredential,
    /// Users beyond the number of passwords that are tried.
    TooManyPasswords,
    /// Token stores with more issued tokens than are looked up.
    TooManyTokens,
    /// Logins and uses of keys and roles that should succeed, and failed on the old version.
    FailedBefore,
}

/// One request of one client that got two different responses.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference {
    pub client: ClientName,
    /// For example `read` or `log in at`.
    pub operation: &'static str,
    pub path: String,
    /// What tells this request from others to the same path, for example `with a wrong password`. It contains
    /// no value.
    pub variant: String,
    pub before: ResponseSeen,
    pub after: ResponseSeen,
    pub effect: Effect,
    /// What differs besides the status.
    pub detail: String,
    pub rule: Option<RuleName>,
    /// How often the audit logs contain the request.
    pub times: u64,
    /// The place of the edit behind it among those of the change.
    pub cause: Option<usize>,
    /// Whether it is an unusual request of ours, and nothing suggests that a client sends one like it.
    pub is_unused: bool,
}

impl Difference {
    /// A request that succeeds only afterwards is never one, because anybody could begin to send it.
    pub fn is_only_a_probe(&self) -> bool {
        self.is_unused && self.times == 0 && (self.before.status / 100 == 2 || self.after.status >= 400)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseSeen {
    /// 0 if the server closed the connection.
    pub status: u16,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub error: String,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RuleName {
    pub policy: String,
    /// As the policy writes it.
    pub path: String,
}

/// What became of the requests in the audit logs. Each counts as often as it was logged.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LogShare {
    pub requests: u64,
    pub distinct: u64,
    pub fates: BTreeMap<LogFate, u64>,
    pub first: Option<String>,
    pub last: Option<String>,
    pub damaged_lines: u64,
    pub damaged_files: u64,
    pub hashes: u64,
    pub hashes_recognised: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LogFate {
    /// The old version of the copy responded as production did.
    Replayed,
    /// The policies allowed it, but it needs a hashed value or another machine, or would have disturbed the
    /// copy.
    PermissionOnly,
    /// The copy allowed what production denied, or the other way round.
    NotAsInProduction,
    /// A login that failed in production, or for which the copy has no credential.
    NoCredential,
    /// Its token was invalid, or only for unwrapping.
    NoToken,
    /// Its entity is not in the snapshot.
    UnknownClient,
    /// It has no equivalent in the API, or got no response.
    NotSent,
    /// There are more distinct requests than the limit.
    OverLimit,
}

impl LogShare {
    pub fn count(&self, fate: LogFate) -> u64 {
        self.fates.get(&fate).copied().unwrap_or(0)
    }
}
