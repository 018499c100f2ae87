//! Faults of the KMS that keeps the key of the cluster's seal: it is gone, silent or slow, or responds with
//! errors. No node is touched. A running node already has its key, but a starting node needs the KMS.

use super::{Applied, FaultContext, FaultError, Injected, JointFault};
use vaultquake_cluster::backend::Ability;
use vaultquake_cluster::services::{SealKms, SealKmsError};
use vaultquake_model::{NodeId, Span};

#[derive(Clone, Copy)]
pub enum Disturbed {
    /// It refuses connections.
    Killed,
    /// It accepts connections but does not respond.
    Paused,
    /// It responds to every request with an error.
    Sealed,
    /// Requests and responses each take this much longer.
    Slow(Span),
}

impl From<SealKmsError> for FaultError {
    fn from(error: SealKmsError) -> Self {
        FaultError::Failed(error.to_string())
    }
}

fn kms(context: &FaultContext) -> Result<&SealKms, FaultError> {
    let none = || FaultError::NotApplicable("no KMS keeps the key of this seal".into());
    context.kms.as_deref().ok_or_else(none)
}

impl Disturbed {
    async fn begin(self, context: &FaultContext) -> Result<Applied, FaultError> {
        let kms = kms(context)?;
        let (at, evidence) = match self {
            Disturbed::Killed => kms.kill().await?,
            Disturbed::Paused => kms.pause().await?,
            Disturbed::Sealed => kms.seal().await?,
            Disturbed::Slow(delay) => kms.slow(delay).await?,
        };
        Ok(Applied { at_ms: context.journal.ms_of(at), evidence })
    }
}

impl JointFault for Disturbed {
    fn needs(&self) -> Vec<Ability> {
        vec![Ability::DisturbKms]
    }

    async fn inject(&self, context: &FaultContext, _id: &str, _nodes: &[NodeId]) -> Injected {
        Injected::beside_nodes(self.begin(context).await)
    }

    async fn heal(&self, context: &FaultContext, _id: &str, _nodes: &[NodeId]) -> Result<String, FaultError> {
        let kms = kms(context)?;
        Ok(match self {
            Disturbed::Killed => kms.bring_back().await?,
            Disturbed::Paused => kms.resume().await?,
            Disturbed::Sealed => kms.unseal().await?,
            Disturbed::Slow(_) => kms.at_once().await?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;

    #[tokio::test]
    async fn without_a_kms_the_fault_is_not_injected() {
        let (context, _folder) = context(&[], None);
        for how in
            [Disturbed::Killed, Disturbed::Paused, Disturbed::Sealed, Disturbed::Slow(Span::from_ms(5))]
        {
            let injected = how.inject(&context, "f1", &[]).await;
            assert!(injected.applied.err().is_some_and(|why| why.contains("no KMS")));
            assert!(how.heal(&context, "f1", &[]).await.is_err());
        }
    }
}
