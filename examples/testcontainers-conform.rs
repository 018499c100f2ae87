//! Starts a server with the `testcontainers` crate and runs the conformance cases against that container.
//!
//!     vaultquake server image openbao@2.7.2       # builds a local image and prints its name
//!     cargo run --example testcontainers-conform --features testcontainers -- IMAGE
//!
//! Exits with 1 if a case differs unexpectedly or is broken, and with 2 if a case could not be judged.

use std::error::Error;
use std::process::ExitCode;
use testcontainers::bollard::models::{HostConfig, PortBinding};
use testcontainers::core::{IntoContainerPort, WaitFor};
use testcontainers::runners::AsyncRunner;
use testcontainers::{ContainerAsync, GenericImage, ImageExt};
use vaultquake::model::{CaseStatus, Verdict};
use vaultquake::{Conformance, report};

const PORT: u16 = 8200;

/// These cases start servers of their own, which would contact a cloud provider.
const CLOUD_SEALS: [&str; 3] = ["seals/awskms/", "seals/gcpckms/", "seals/azurekeyvault/"];

/// These cases describe a production cluster: Raft with its limit on entries, five key shares, and metrics
/// behind a token.
const PRODUCTION_ONLY: [&str; 10] = [
    "kv2/size/too-large-refused",
    "seals/shamir/status",
    "storage/raft/is-what-it-says",
    "sys/ha-status/one-active-of-three",
    "sys/leader/all-name-the-same",
    "sys/leader/standby-follows",
    "sys/metrics/needs-a-right",
    "sys/raft/all-agree-on-the-peers",
    "sys/raft/survives-one-failure",
    "sys/raft/three-voters",
];

#[tokio::main]
async fn main() -> Result<ExitCode, Box<dyn Error>> {
    let image = std::env::args().nth(1).ok_or("usage: testcontainers-conform NAME:TAG")?;
    let token = format!("{:032x}", rand::random::<u128>());
    // Dropping the container removes it, also after an error.
    let container = start_dev_server(&image, &token).await?;
    let address = format!("http://127.0.0.1:{}", container.get_host_port_ipv4(PORT).await?);
    let left_out = PRODUCTION_ONLY.into_iter().chain(CLOUD_SEALS);
    let result = left_out.fold(Conformance::against(address, token), Conformance::except).run().await?;
    container.rm().await?;

    println!("{}", report::conformance::terminal(&result, false).trim_end());
    let any = |standing| result.servers[0].count(standing) > 0;
    Ok(if result.verdict == Verdict::Fail || any(CaseStatus::Broken) || !any(CaseStatus::Conforms) {
        ExitCode::FAILURE
    } else if result.verdict == Verdict::Pass {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(2)
    })
}

/// One unsealed node with its data in memory.
async fn start_dev_server(image: &str, token: &str) -> Result<ContainerAsync<GenericImage>, Box<dyn Error>> {
    let (name, tag) = image.rsplit_once(':').ok_or("the image needs a tag, as in NAME:TAG")?;
    let request = GenericImage::new(name, tag)
        .with_exposed_port(PORT.tcp())
        .with_wait_for(WaitFor::message_on_stdout("Development mode should NOT be used"))
        .with_cmd(["server", "-dev", "-dev-no-store-token", &format!("-dev-listen-address=0.0.0.0:{PORT}")])
        // OpenBao and Vault both read this variable.
        .with_env_var("VAULT_DEV_ROOT_TOKEN_ID", token)
        .with_env_var("CHECKPOINT_DISABLE", "1")
        .with_env_var("AWS_EC2_METADATA_DISABLED", "true")
        .with_host_config_modifier(publish_on_loopback_only);
    Ok(request.start().await?)
}

/// By default, `testcontainers` publishes ports on every address of the machine.
fn publish_on_loopback_only(config: &mut HostConfig) {
    let binding = PortBinding { host_ip: Some("127.0.0.1".to_owned()), host_port: None };
    config.publish_all_ports = Some(false);
    config.port_bindings = Some([(format!("{PORT}/tcp"), Some(vec![binding]))].into());
}
