//! Writes a secret, kills the leader of a real cluster, and reads the secret from the new leader:
//! `cargo run --example failover --features vaultrs`.

use std::error::Error;
use vaultquake::{Role, TestCluster};
use vaultrs::client::{VaultClient, VaultClientSettingsBuilder};
use vaultrs::kv2;

#[tokio::main(flavor = "current_thread")]
pub async fn main() -> Result<(), Box<dyn Error>> {
    // `vaultrs` is built here without a TLS provider of its own.
    #[expect(deprecated, reason = "ring has no post-quantum algorithms, but builds quickly")]
    let _ = rustls::crypto::ring::default_provider().install_default();

    let mut cluster = TestCluster::start("openbao@2.7.2").await?;
    let mut settings = VaultClientSettingsBuilder::default();
    let client = VaultClient::new(settings.address(cluster.address()).token(cluster.token()).build()?)?;
    kv2::set(&client, "secret", "app", &serde_json::json!({ "password": "first" })).await?;

    cluster.kill(Role::Leader).await?;
    cluster.leader().await?;
    let secret: serde_json::Value = kv2::read(&client, "secret", "app").await?;
    assert_eq!(secret["password"], "first");
    Ok(cluster.heal().await?)
}
