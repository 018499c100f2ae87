//! Looks at what an Agent renders, and counts what it repeats while a template fails.

use super::file::ClientFile;
use super::secrets::Target;
use crate::client_path::process::Process;
use crate::client_path::watch::LOOK_EVERY;
use reqwest::Method;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_cluster::hosts::Host;
use vaultquake_model::Repetition;
use vaultquake_model::error::Result;

/// From the first certificate on.
const TRIAL: Duration = Duration::from_secs(8);
/// A second certificate may follow a second login. A third shows a loop.
const ROUNDS_MIN: u64 = 3;
/// What Go's templates write for a field that does not exist.
const NO_VALUE: &str = "<no value>";

/// The first destination that is not rendered as it should be, and what is wrong if it exists.
pub fn unrendered(file: &ClientFile, host: &Host) -> Option<(String, Option<String>)> {
    let mut destinations = file.templates.iter().filter_map(|template| template.destination.as_ref());
    destinations.find_map(|path| {
        let Ok(bytes) = std::fs::read(host.files.outside(path)) else { return Some((path.clone(), None)) };
        let cause = format!("it wrote `{NO_VALUE}`, because the response has no such field");
        if String::from_utf8_lossy(&bytes).contains(NO_VALUE) {
            Some((path.clone(), Some(cause)))
        } else {
            None
        }
    })
}

/// A secret that no template with a certificate reads, if there is such a template.
pub fn secret_to_refuse<'t>(file: &ClientFile, targets: &'t [Target]) -> Option<&'t Target> {
    let requests = file.templates.iter().map(|template| &template.uses.requests);
    let issuing: Vec<_> =
        requests.filter(|group| group.iter().any(|request| request.pki_role().is_some())).flatten().collect();
    let is_apart = |target: &&Target| issuing.iter().all(|request| request.path != target.request.path);
    if issuing.is_empty() { None } else { targets.iter().rfind(is_apart) }
}

/// Counts from its start.
pub struct Counter<'c> {
    operator: &'c Client,
    host: &'c Host,
    issuing: Vec<&'c Target>,
    began: Instant,
    before: [u64; 2],
}

impl<'c> Counter<'c> {
    pub async fn start(operator: &'c Client, host: &'c Host, targets: &'c [Target]) -> Result<Self> {
        let issuing = targets.iter().filter(|target| target.request.pki_role().is_some()).collect();
        let mut counter = Self { operator, host, issuing, began: Instant::now(), before: [0; 2] };
        counter.before = [counter.certificates().await?, host.files.counted_calls()];
        Ok(counter)
    }

    async fn certificates(&self) -> Result<u64> {
        let mut count = 0;
        for mount in self.issuing.iter().map(|target| &target.mount).collect::<BTreeSet<_>>() {
            let listed = self.operator.call(Method::GET, &format!("{mount}/certs?list=true"), None).await?;
            count += listed.body["data"]["keys"].as_array().map_or(0, Vec::len) as u64;
        }
        Ok(count.saturating_sub(self.before[0]))
    }

    /// `None` unless it has fetched its certificates again and again.
    pub async fn repetition(&self) -> Result<Option<Repetition>> {
        let certificates = self.certificates().await?;
        let seconds = self.began.elapsed().as_secs();
        let commands = self.host.files.counted_calls().saturating_sub(self.before[1]);
        // Templates with the same request share one certificate.
        let requests: BTreeSet<_> =
            self.issuing.iter().map(|target| (&target.path, &target.request.arguments)).collect();
        let repeats = certificates >= ROUNDS_MIN * requests.len().max(1) as u64;
        Ok(repeats.then_some(Repetition { certificates, commands, seconds }))
    }

    /// Lets an Agent run for the time of a trial, and ends it.
    pub async fn watch(&self, mut agent: Process) -> Result<Option<Repetition>> {
        let mut first = None;
        while agent.ended().is_none() && first.unwrap_or(self.began + TRIAL).elapsed() < TRIAL {
            if first.is_none() && self.certificates().await? > 0 {
                first = Some(Instant::now());
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        self.repetition().await
    }
}
