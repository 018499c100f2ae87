//! Sends one request with the crate vaultrs, as a client program for Vaultquake: `read` or `write` the secret
//! that VQ_MOUNT and VQ_PATH name.
//!
//! Address, token and certificate come from the environment variables that the crate itself reads
//! (VAULT_ADDR, VAULT_TOKEN, VAULT_CACERT). The value to write comes on standard input. If the crate returns
//! an error, the exit code is 1.

use std::env;
use std::error::Error;
use std::process::ExitCode;
use vaultrs::client::{VaultClient, VaultClientSettingsBuilder};
use vaultrs::kv2;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let done = match env::args().nth(1).as_deref() {
        Some("read") => read().await,
        Some("write") => write().await,
        Some("help") => {
            println!("vaultrs-client read|write: one request for the secret that VQ_MOUNT and VQ_PATH name");
            Ok(())
        }
        _ => Err("say `read` or `write`".into()),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("vaultrs-client: {error}");
            ExitCode::FAILURE
        }
    }
}

fn client() -> Result<VaultClient, Box<dyn Error>> {
    // The crate is built without its own TLS provider, so that the program contains only one.
    #[expect(deprecated, reason = "ring has no post-quantum algorithms, but builds quickly")]
    let _ = rustls::crypto::ring::default_provider().install_default();
    Ok(VaultClient::new(VaultClientSettingsBuilder::default().build()?)?)
}

async fn read() -> Result<(), Box<dyn Error>> {
    let mount = env::var("VQ_MOUNT")?;
    let path = env::var("VQ_PATH")?;
    let secret: serde_json::Value = kv2::read(&client()?, &mount, &path).await?;
    secret["api_secret"].as_str().map(drop).ok_or_else(|| "the secret has no api_secret".into())
}

async fn write() -> Result<(), Box<dyn Error>> {
    let mount = env::var("VQ_MOUNT")?;
    let path = env::var("VQ_PATH")?;
    let secret: serde_json::Value = serde_json::from_reader(std::io::stdin())?;
    kv2::set(&client()?, &mount, &path, &secret).await?;
    Ok(())
}
