//! A program of the user that runs unchanged, while its requests are recorded.

use super::{ClientRole, ConfigFile};
use crate::names::names;
use crate::{Program, Route, Span};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Application {
    pub id: String,
    /// Its arguments are removed before it is stored.
    pub program: Program,
    pub route: Route,
    /// The TTLs and the uses of its tokens also hold for `login`.
    pub approle: ClientRole,
    /// A login that it gets beside AppRole.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login: Option<ApplicationLogin>,
    /// The period of its VAULT_TOKEN, if that is not the TTL of its other tokens.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_period: Option<Span>,
    /// Its health check: a URL, or a line for the shell.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub probe: Option<String>,
    /// The paths that it may use, each with its fields.
    pub secrets: Option<ConfigFile>,
    /// Whether a supervisor starts it again.
    pub restart: bool,
    /// Only time in which its route serves counts.
    pub recovers_within: Span,
    /// Without it, the end of its first run decides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<ApplicationKind>,
    /// After this time without a request since its start, the run leaves out what cannot affect it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub idle_after: Option<Span>,
    #[serde(default, skip_serializing_if = "RealTtls::is_empty")]
    pub real_ttls: RealTtls,
    /// Whether its purpose is to print a token. Its output is then searched only for its secret id.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub prints_token: bool,
}

impl Application {
    pub const RECOVERS_WITHIN: Span = Span::from_secs(20);
    /// The requests in this time after its first success belong to its start.
    pub const START_TAKES: Span = Span::from_secs(8);
    /// A shorter silence does not show that an application needs the cluster only to start.
    pub const IDLE_AFTER_MIN: Span = Span::from_secs(30);
    /// How often in a row a job may fail on a cluster that serves.
    pub const ATTEMPTS_MAX: usize = 3;
    /// The TTL that it gets for a while, to show the bugs that a short one hides.
    pub const LONG_TTL: Span = Span::from_secs(3600);

    /// With the defaults of a scenario file.
    pub fn new(id: String, program: Program, route: Route) -> Self {
        Self {
            id,
            program,
            route,
            approle: ClientRole::default(),
            login: None,
            token_period: None,
            probe: None,
            secrets: None,
            restart: false,
            recovers_within: Self::RECOVERS_WITHIN,
            kind: None,
            idle_after: None,
            real_ttls: RealTtls::default(),
            prints_token: false,
        }
    }

    /// The median over time, so that the short pauses within one piece of work do not count.
    pub fn usual_pause_ms(pauses_ms: impl Iterator<Item = f64>) -> Option<f64> {
        let mut pauses_ms: Vec<_> = pauses_ms.collect();
        pauses_ms.sort_by(f64::total_cmp);
        let mut left_ms = pauses_ms.iter().sum::<f64>() / 2.0;
        pauses_ms.into_iter().find(|ms| {
            left_ms -= ms;
            left_ms <= 0.0
        })
    }

    pub fn is_probed_by_url(&self) -> bool {
        self.probe.as_ref().is_some_and(|probe| probe.starts_with("http://") || probe.starts_with("https://"))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ApplicationKind {
    /// It ends when its work is done, and its exit code is its result.
    Job,
    /// It keeps running, and meets every fault, however seldom it sends a request.
    Service,
}

impl ApplicationKind {
    names!(Job = "job", Service = "service");
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ApplicationLogin {
    pub method: LoginMethod,
    /// Without `auth/`.
    pub mount: String,
    pub role: String,
    /// For `cert`: the application's certificate, or its CA. Without it, the run creates one.
    pub certificate: Option<ConfigFile>,
    /// A further variable that names the file with the JWT.
    pub token_file_in: Option<String>,
    /// How long each JWT is valid.
    pub account_ttl: Span,
}

impl ApplicationLogin {
    pub const ACCOUNT_TTL: Span = Span::from_secs(30);
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LoginMethod {
    Kubernetes,
    Jwt,
    Cert,
}

impl LoginMethod {
    names!(Kubernetes = "kubernetes", Jwt = "jwt", Cert = "cert");
}

/// The TTLs in production, to which the result projects what it saw with the short ones of the run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RealTtls {
    pub token: Option<Span>,
    pub lease: Option<Span>,
    pub certificate: Option<Span>,
}

impl RealTtls {
    pub const ASSUMED_CERTIFICATE: Span = Span::from_secs(24 * 3600);

    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
