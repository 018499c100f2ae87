//! What the command and its runner container tell each other, as lines of JSON.

use crate::Docker;
use crate::engine::RunnerContext;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead, Write};
use std::path::PathBuf;
use std::time::Duration;
use vaultquake_cluster::services::Installation;
use vaultquake_core::run_end::End;
use vaultquake_model::{KnownFinding, Phase, Scenario, Server};
use vaultquake_run::runner::{BackendChoice, ParallelRuns, RunRequest, RunStatus};

/// The first line to the runner. Only a `StopReason` follows.
#[derive(Serialize, Deserialize)]
pub struct Job {
    #[serde(serialize_with = "vaultquake_model::serialize_whole")]
    scenario: Scenario,
    overrides: Vec<String>,
    seed: u64,
    image: (String, String),
    upgrade_to: Option<(String, String)>,
    here: Option<PathBuf>,
    server: Server,
    upgraded_to: Option<Server>,
    command: String,
    known_findings: Vec<KnownFinding>,
    at_once: u16,
    postgres: Option<Installation>,
    prometheus: Option<PathBuf>,
}

impl Job {
    /// `None` if its nodes are no containers.
    pub fn of(request: RunRequest) -> Option<Self> {
        let BackendChoice::Docker { image, program, upgrade_to, here, .. } = request.backend else {
            return None;
        };
        Some(Self {
            scenario: request.scenario,
            overrides: request.overrides,
            seed: request.seed,
            image: (image, program),
            upgrade_to,
            here,
            server: request.server,
            upgraded_to: request.upgraded_to,
            command: request.command,
            known_findings: request.known_findings,
            at_once: request.siblings.at_most(),
            postgres: request.postgres,
            prometheus: request.prometheus,
        })
    }

    pub fn into_request(self) -> RunRequest {
        let Self { image: (image, program), upgrade_to, here, .. } = self;
        RunRequest {
            scenario: self.scenario,
            overrides: self.overrides,
            seed: self.seed,
            backend: BackendChoice::Docker { image, program, upgrade_to, here, containers: &Docker },
            server: self.server,
            upgraded_to: self.upgraded_to,
            out: RunnerContext::VOLUME.into(),
            command: self.command,
            known_findings: self.known_findings,
            saved_states: None,
            siblings: ParallelRuns::at_once(self.at_once),
            postgres: self.postgres,
            prometheus: self.prometheus,
        }
    }
}

#[derive(Serialize, Deserialize)]
pub enum Update {
    Step(String, Duration),
    Phase(Phase, Option<Duration>),
    Note(String),
    Status(RunStatus),
    /// The archive of the run folder follows.
    End(End),
}

pub fn send(mut to: impl Write, message: &impl Serialize) -> io::Result<()> {
    to.write_all((serde_json::to_string(message)? + "\n").as_bytes())
}

/// `None` once the other side is gone. The parser's error could quote a secret.
pub fn receive<T: DeserializeOwned>(from: &mut impl BufRead) -> Option<T> {
    serde_json::from_str(&from.lines().next()?.ok()?).ok()
}
