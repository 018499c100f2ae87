//! Clusters on this machine that outlive a run: as processes, or in Compose.

pub mod compose;
pub mod up;
