//! Runs a scenario on a real cluster, and opens its folder again: `cargo run --example run-scenario`.

use std::error::Error;
use vaultquake::model::Verdict;
use vaultquake::{Report, Run};

#[tokio::main(flavor = "current_thread")]
pub async fn main() -> Result<(), Box<dyn Error>> {
    let out = tempfile::tempdir()?;
    let report =
        Run::new("leader-kill-fast").server("openbao@2.7.2").seed(1).out(out.path()).execute().await?;
    assert_eq!(report.verdict(), Verdict::Pass, "{report}");

    let saved = Report::open(report.folder())?;
    std::fs::write(out.path().join("for-ci.xml"), saved.junit())?;
    println!("{saved}");
    Ok(())
}
