//! `kill: database` and `stop: database`: the cluster's database ends, and is started again by the heal. No
//! node is touched.

use super::{Applied, FaultContext, FaultError, Injected, JointFault};
use vaultquake_cluster::backend::Ability;
use vaultquake_cluster::services::{Database, PostgresError};
use vaultquake_model::NodeId;

pub enum DatabaseOutage {
    Killed,
    Stopped,
}

impl From<PostgresError> for FaultError {
    fn from(error: PostgresError) -> Self {
        FaultError::Failed(error.to_string())
    }
}

fn database(context: &FaultContext) -> Result<&Database, FaultError> {
    let none = || FaultError::NotApplicable("this blueprint has no database".into());
    context.database.as_deref().ok_or_else(none)
}

impl DatabaseOutage {
    async fn take(&self, context: &FaultContext) -> Result<Applied, FaultError> {
        let database = database(context)?;
        let (at, evidence) = match self {
            DatabaseOutage::Killed => database.kill().await?,
            DatabaseOutage::Stopped => database.stop().await?,
        };
        Ok(Applied { at_ms: context.journal.ms_of(at), evidence })
    }
}

impl JointFault for DatabaseOutage {
    fn needs(&self) -> Vec<Ability> {
        vec![Ability::StopDatabase]
    }

    async fn inject(&self, context: &FaultContext, _id: &str, _nodes: &[NodeId]) -> Injected {
        Injected::beside_nodes(self.take(context).await)
    }

    async fn heal(&self, context: &FaultContext, _id: &str, _nodes: &[NodeId]) -> Result<String, FaultError> {
        Ok(database(context)?.bring_back().await?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;

    #[tokio::test]
    async fn without_a_database_the_fault_is_not_injected() {
        let (context, _folder) = context(&[], None);
        let injected = DatabaseOutage::Killed.inject(&context, "f1", &[]).await;
        assert!(injected.applied.err().is_some_and(|why| why.contains("no database")));
        assert!(DatabaseOutage::Stopped.heal(&context, "f1", &[]).await.is_err());
    }
}
