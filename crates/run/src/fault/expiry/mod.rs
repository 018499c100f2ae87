//! `expire` and `revoke` create tokens, leases and secret ids like the documented ones, except for what is
//! tested. These are used, renewed or revoked through one node after another, and every node is queried about
//! them until after their end.
//!
//! The journal says how each of them ends (`EndRule`): by itself, at the limit of its renewals, after its
//! last renewal, with its last use, or by a revocation. The successful requests determine when it must be
//! valid, and from when on it must be rejected.

mod create_credentials;
mod operations;
mod poll_until_expired;
mod probe;
mod revocation_tree;

use super::{FaultContext, Injected, JointFault};
use vaultquake_cluster::backend::Ability;
use vaultquake_model::{Credential, NodeId, Span};

/// Watches one credential that ends by itself.
pub struct Expire {
    pub credential: Credential,
    pub ttl: Span,
}

/// Revokes credentials, one through each node.
pub struct Revoke {
    pub credential: Credential,
}

impl JointFault for Expire {
    fn needs(&self) -> Vec<Ability> {
        vec![Ability::Operate]
    }

    async fn inject(&self, context: &FaultContext, id: &str, _nodes: &[NodeId]) -> Injected {
        Injected::beside_nodes(self.mint(context, id).await)
    }
}

impl JointFault for Revoke {
    fn needs(&self) -> Vec<Ability> {
        vec![Ability::Operate]
    }

    async fn inject(&self, context: &FaultContext, id: &str, _nodes: &[NodeId]) -> Injected {
        Injected::beside_nodes(self.create_families(context, id).await)
    }
}
