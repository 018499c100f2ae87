//! Runs the conformance cases for check-and-set in KV version 2: `cargo run --example conformance`.

use std::error::Error;
use vaultquake::model::Verdict;
use vaultquake::{Conformance, TestCluster, report};

#[tokio::main(flavor = "current_thread")]
pub async fn main() -> Result<(), Box<dyn Error>> {
    let cluster = TestCluster::start("openbao@2.7.2").await?;
    let result = Conformance::against(cluster.address(), cluster.token()).only("kv2/cas/").run().await?;
    assert_eq!(result.verdict, Verdict::Pass, "{}", report::conformance::terminal(&result, false));
    Ok(())
}
