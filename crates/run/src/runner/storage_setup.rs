//! Starts the storage of a scenario that does not use Raft, after refusing what cannot work with it.

use super::RunError;
use std::path::Path;
use vaultquake_cluster::services::{StoragePlan, StorageServer};
use vaultquake_model::{FaultKind, Scenario, Server, Storage};

/// Who runs the nodes.
#[derive(Clone, Copy)]
pub(super) enum Nodes {
    Processes,
    /// Processes with the data of a snapshot.
    Copies,
    Containers,
    /// The storage of an attached cluster is compared with the scenario's once it is known.
    Attached,
}

pub(super) fn refuse_unsupported(scenario: &Scenario, server: &Server, nodes: Nodes) -> Result<(), RunError> {
    let storage = scenario.storage();
    let (backend, unsupported) = match nodes {
        Nodes::Processes => {
            let lacks_it = storage == Storage::Consul && !server.is_vault();
            (
                "process",
                lacks_it.then(|| "only HashiCorp Vault has Consul storage: add --server vault".to_owned()),
            )
        }
        Nodes::Copies => {
            ("process", Some(format!("a snapshot can be restored only into Raft, not into {storage}")))
        }
        Nodes::Containers => ("docker", Some(format!("{storage} as the storage needs --backend process"))),
        Nodes::Attached => {
            let is_changed = scenario.deployment.asynchronous_commit
                || scenario.timeline.iter().any(|step| step.disturbs_storage());
            let reason =
                "the storage of an attached cluster is never changed or disturbed: use --backend process";
            ("attach", is_changed.then(|| reason.to_owned()))
        }
    };
    let conflict = || scenario.storage_conflicts().first().map(ToString::to_string);
    let unsupported = if storage.is_raft() { None } else { unsupported };
    match unsupported.or_else(conflict) {
        Some(what) => Err(RunError::Unsupported { backend, what }),
        None => Ok(()),
    }
}

/// `None` with Raft.
pub(super) async fn start(
    scenario: &Scenario,
    server: &Server,
    private: &Path,
) -> Result<Option<StorageServer>, RunError> {
    let plan = StoragePlan {
        deployment: &scenario.deployment,
        nodes: scenario.blueprint.nodes.into(),
        is_vault: server.is_vault(),
        has_links: scenario.timeline.iter().any(|step| step.disturbs_storage() && step.fault.is_of_links()),
        loses_power: scenario
            .timeline
            .iter()
            .any(|step| step.disturbs_storage() && step.fault == FaultKind::PowerLoss),
        private,
    };
    StorageServer::start(&plan).await.map_err(|error| RunError::SetUp(format!("the storage: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::RunBuilder;
    use vaultquake_model::{Span, Step, Target};

    #[test]
    fn what_cannot_work_is_refused_with_the_reason() {
        let lose = (FaultKind::Lose, Target::Follower);
        let kill = (FaultKind::Kill, Target::Storage);
        for (storage, product, nodes, (fault, target), reason) in [
            (Storage::Consul, "vault", Nodes::Processes, kill.clone(), ""),
            (Storage::Raft, "openbao", Nodes::Containers, lose.clone(), ""),
            (Storage::Consul, "openbao", Nodes::Processes, kill.clone(), "only HashiCorp Vault"),
            (Storage::Postgresql, "openbao", Nodes::Processes, lose, "`lose` needs Raft"),
            (Storage::Raft, "openbao", Nodes::Processes, kill.clone(), "Raft is part of them"),
            (Storage::Postgresql, "vault", Nodes::Containers, kill.clone(), "needs --backend process"),
            (Storage::Postgresql, "vault", Nodes::Copies, kill.clone(), "only into Raft"),
            (Storage::Postgresql, "vault", Nodes::Attached, kill, "never changed or disturbed"),
        ] {
            let mut scenario = RunBuilder::new().build().info.scenario;
            scenario.use_storage(storage);
            scenario.timeline = vec![Step::plain(Span::default(), fault, target, Some(Span::from_secs(1)))];
            let server = Server { product: product.into(), version: "2.0.1".into() };
            let refused = refuse_unsupported(&scenario, &server, nodes).err().map(|error| error.to_string());
            let refused = refused.unwrap_or_default();
            assert!(
                refused.contains(reason) && refused.is_empty() == reason.is_empty(),
                "{reason}: {refused}"
            );
        }
    }
}
