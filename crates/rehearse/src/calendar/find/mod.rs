//! Computes the dates of a copy, and names what it cannot read.

mod certificate_logins;
mod identity_keys;
mod leases;
mod listeners;
mod pki;
mod rotations;
mod search;
mod secret_ids;
mod secrets;
mod settings;
mod stored_leases;

pub use listeners::listener_files;

use super::subject::Found;
use super::time::{MINUTE, WEEK};
use crate::replay::Server;
use crate::sandbox::LookAhead;
use search::Search;
use std::time::Instant;
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::{CalendarGap, CalendarScope};

/// Plugins in which nothing ends but what is searched for.
const SELF_CONTAINED: &str =
    "agent_registry approle cert cubbyhole generic identity kv pki ssh system token totp transit userpass";
/// Plugins that rely on another service.
const DEPENDENT: &str = "ad alicloud aws azure cf consul database gcp gcpkms github jwt kerberos kubernetes \
                         ldap mongodbatlas nomad oci oidc okta openldap rabbitmq radius terraform";

/// Returns the dates in their order, and completes the scope.
pub async fn find(
    server: &Server,
    plan: &LookAhead,
    scope: &mut CalendarScope,
    progress: &dyn Progress,
) -> Result<(Vec<Found>, Vec<CalendarGap>)> {
    let mut search = Search::begin(server, plan, scope.snapshot_taken_at, progress).await?;
    let stored = stored_leases::read(&mut search, progress).await;
    let began = Instant::now();
    let roles_in_use = leases::find(&search, stored);
    secret_ids::find(&search, &roles_in_use, progress).await;
    let issuers = pki::find(&search).await;
    certificate_logins::find(&search, &issuers).await;
    identity_keys::find(&search).await;
    rotations::find(&search).await;
    secrets::find(&search).await;
    settings::find(&search).await;
    listeners::find(&search, &issuers);
    note_plugins(&search);
    let age = scope.began_at.duration_since(scope.snapshot_taken_at);
    if age > WEEK {
        search.undecided(
            "--snapshot#age",
            "It is more than a week old, and lacks all that was created since. Take a new one.",
        );
    } else if plan.fixed_clock.is_some() && age > MINUTE * 10 {
        let reason = "The clock of the copy cannot be set back, so it has removed what expired since the \
                   snapshot. Use a snapshot that is less than 10 minutes old.";
        search.undecided("--snapshot#clock", reason);
    }
    progress.step("compute the dates", began.elapsed());
    Ok(search.finish(scope))
}

fn note_plugins(search: &Search) {
    for mount in search.survey.mounts.values() {
        let is_among = |plugins: &str| plugins.split(' ').any(|plugin| plugin == mount.plugin);
        if is_among(DEPENDENT) {
            search.uncovered(&mount.path, "The service behind it has its own dates for accounts and keys.");
        } else if !is_among(SELF_CONTAINED) {
            let reason = format!(
                "Only the leases of the plugin {} are known. Check what else ends in it.",
                mount.plugin
            );
            search.undecided(&mount.path, &reason);
        }
    }
}
