//! A configuration service in front of a cluster, as its document describes it: the HTTP API, the data in the
//! cluster and in Redis, and the behaviour while the cluster is down or changes its leader.
//!
//! These cases are not part of the catalogue for servers. They test a service, which is given as a URL or a
//! command. Cases that need the service's Redis, its cluster or the permission to stop that cluster are not
//! judged without it, and the result names what is missing.
//!
//! * **The cases check both sides:** the responses of the service, and behind it the secret in the cluster
//!   and the commands that Redis receives.
//! * **Cases share outages.** The whole cluster is killed and restarted once, and its leader is killed once
//!   under load. The cases check the records of these outages, so many cases take no longer than one, and an
//!   edited record can make each of them fail separately. This is possible only for a service that Vaultquake
//!   starts in front of its own cluster, because it stops no other cluster.
//! * **Values contain the number of their write,** so a record shows which value is old
//!   (`concurrent_clients`). Three things can bring back an old value after an acknowledged write: a slow
//!   read that fills the cache after the write emptied it, a standby or a former leader that is behind, and a
//!   write whose response was lost.
//! * **If the document contradicts itself, both sentences are cases.** A service that follows one of them
//!   differs from the other, which is a known difference.

mod cache;
mod cluster_control;
mod concurrent_clients;
mod create;
mod leader_loss;
mod outage;
mod read;
mod service_client;
mod status_endpoint;
mod update_delete;

pub use crate::service_under_test::{BackingCluster, ServiceChoice, ServiceUnderTest};

use crate::{Case, Cases, Checked, Source};
use service_client::Service;

/// All cases about the configuration service.
pub fn cases() -> Vec<Case> {
    let mut cases = Cases::default();
    create::register(&mut cases);
    read::register(&mut cases);
    update_delete::register(&mut cases);
    cache::register(&mut cases);
    status_endpoint::register(&mut cases);
    outage::register(&mut cases);
    leader_loss::register(&mut cases);
    cases.cases
}

/// Adds a case about the service. Its configurations are deleted when it ends.
fn add<F>(
    cases: &mut Cases,
    id: &'static str,
    meaning: &'static str,
    run: impl Fn(Service) -> F + Copy + Send + Sync + 'static,
) where
    F: Future<Output = Checked> + Send + 'static,
{
    cases.add(id, Source::ConfigService, meaning, move |ctx| async move {
        let service = Service::new(ctx)?;
        let checked = run(service.clone()).await;
        service.clean_up().await;
        checked
    });
}

/// Like `add`, for a case that stops the cluster.
fn add_alone<F>(
    cases: &mut Cases,
    id: &'static str,
    meaning: &'static str,
    run: impl Fn(Service) -> F + Copy + Send + Sync + 'static,
) where
    F: Future<Output = Checked> + Send + 'static,
{
    cases.add_alone(
        id,
        Source::ConfigService,
        meaning,
        move |ctx| async move { run(Service::new(ctx)?).await },
    );
}
