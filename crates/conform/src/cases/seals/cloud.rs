//! Seals of other clouds, of which only the configuration is tested, and a documented seal that no server
//! has.

use crate::{Cases, Source, SpareConfig, Storage};
use serde_json::json;

/// Case, source, meaning, and the documents' configuration.
const CLOUDS: [(&str, Source, &str, &str); 2] = [
    (
        "seals/gcpckms/accepted",
        Source::AlphaPulse,
        "a server accepts the configuration of GCP Cloud KMS",
        "seal \"gcpckms\" {\n  project    = \"my-gcp-project\"\n  region     = \"us-east1\"\n  \
         key_ring   = \"vault-keyring\"\n  crypto_key = \"vault-key\"\n}",
    ),
    (
        "seals/azurekeyvault/accepted",
        Source::Consciousness,
        "a server accepts the configuration of Azure Key Vault",
        "seal \"azurekeyvault\" {\n  tenant_id  = \"00000000-0000-0000-0000-000000000001\"\n  \
         vault_name = \"vault-unseal\"\n  key_name   = \"vault-unseal-key\"\n}",
    ),
];

pub fn register(cases: &mut Cases) {
    for (id, source, meaning, seal) in CLOUDS {
        cases.add(id, source, meaning, move |ctx| async move {
            ctx.accepts_without_network(SpareConfig::new(Storage::Memory).with(seal)).await
        });
    }
    let meaning = "for development, `seal \"file\"` with the path of a key unseals a server";
    cases.add("seals/file/opens-itself", Source::AlphaPulse, meaning, |ctx| async move {
        let key = ctx.folder()?.join("unseal-key");
        let seal = format!("seal \"file\" {{\n  path = {:?}\n}}", key.display().to_string());
        let server = ctx.prepare_spare(SpareConfig::new(Storage::Memory).with(&seal))?;
        let outcome = match server.start().await {
            Ok(()) => "it listens".to_owned(),
            Err(_) => server.gist(),
        };
        let seen = ctx.seen("server start", json!({ "outcome": outcome }));
        seen.has("/outcome", "it listens")?;
        Ok(())
    });
}
