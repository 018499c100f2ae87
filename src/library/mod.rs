//! What other Rust programs use. `lib.rs` exports it.

mod balancer;
mod conformance;
mod error;
pub mod parts;
mod report;
mod run;
mod test_cluster;

pub use conformance::Conformance;
pub use error::Error;
pub use report::Report;
pub use run::Run;
pub use test_cluster::{Role, TestCluster};

/// For work that waits for files, downloads or other processes.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    tokio::task::spawn_blocking(work).await.map_err(Error::new)?
}
