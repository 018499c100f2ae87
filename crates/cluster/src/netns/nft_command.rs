//! `nft`: applies rules as one transaction and reads them back.

use super::nft_rules::TABLE;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

/// `nft` takes milliseconds. It needs longer only on an overloaded or failing machine.
const WITHIN: Duration = Duration::from_secs(10);

/// Applies the whole script, or nothing of it.
pub async fn apply(script: &str) -> Result<()> {
    nft(&["-f", "-"], script).await.map(drop)
}

/// The rules in the kernel, as `nft` prints them, with the number of packets that matched each one.
pub async fn show() -> Result<String> {
    let words: Vec<&str> = ["list", "table"].into_iter().chain(TABLE.split_whitespace()).collect();
    let printed = nft(&words, "").await?;
    // For a target without an address family, `nft` prints a remark of its library between the rules.
    let rules = printed.lines().filter(|line| !line.trim_start().starts_with("libxtables:"));
    Ok(rules.map(|line| format!("{line}\n")).collect())
}

/// The `PATH` of an ordinary user may lack its folder.
pub fn find_nft() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders = std::env::split_paths(&path).chain(["/usr/sbin", "/sbin"].map(PathBuf::from));
    folders.map(|folder| folder.join("nft")).find(|program| program.is_file())
}

async fn nft(arguments: &[&str], script: &str) -> Result<String> {
    let mut child = Command::new(find_nft().unwrap_or_else(|| "nft".into()))
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .explain(|error| format!("cannot start nft: {error}; install nftables"))?;
    let done = async {
        if let Some(mut stdin) = child.stdin.take() {
            stdin.write_all(script.as_bytes()).await?;
        }
        child.wait_with_output().await
    };
    let ended = tokio::time::timeout(WITHIN, done).await;
    let output =
        ended.explain(|_| format!("nft did not end within {} s", WITHIN.as_secs()))?.context("nft")?;
    if !output.status.success() {
        let text = String::from_utf8_lossy(&output.stderr);
        bail!("nft refused: {}", text.trim().lines().next().unwrap_or("it gave no reason"));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
