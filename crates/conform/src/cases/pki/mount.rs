//! A PKI mount that belongs to one case, and its requests.

use crate::context::merged;
use crate::{CaseContext, Checked, Response};
use serde_json::{Value, json};

/// The service that gets certificates in the workflow document.
pub const SERVICE: &str = "workflow-service";
/// The only domain name that its role allows.
pub const HOST: &str = "workflow-service.production.svc.cluster.local";
/// The common name of the document's CA.
pub const ROOT_NAME: &str = "AI Workflow Platform Root CA";
pub const HOUR_S: f64 = 3600.0;
/// The tolerance for differences between clocks, and for the age that the server gives to new certificates.
pub const SLACK_S: f64 = 120.0;

pub struct Pki {
    pub ctx: CaseContext,
    /// The mount's path.
    pub path: String,
}

impl CaseContext {
    /// Creates a PKI mount for this case, with the maximum TTL of ten years that the document's CA needs.
    pub async fn pki(&self, what: &str) -> Checked<Pki> {
        let ten_years = json!({ "config": { "max_lease_ttl": "87600h" } });
        Ok(Pki { ctx: self.clone(), path: self.mount(what, "pki", ten_years).await? })
    }

    /// Like `pki`, with a CA and with the document's role as it was meant: the service can use the allowed
    /// domain itself.
    pub async fn pki_with_service(&self, what: &str) -> Checked<(Pki, String)> {
        let pki = self.pki(what).await?;
        let root = pki.quietly().generate_root(ROOT_NAME).await?.text("/data/certificate")?;
        pki.quietly().role(SERVICE, json!({ "allow_bare_domains": true })).await?.succeeds()?;
        Ok((pki, root))
    }
}

impl Pki {
    /// The same mount, for requests that prepare the case and are not checked.
    pub fn quietly(&self) -> Self {
        Self { ctx: self.ctx.quietly(), path: self.path.clone() }
    }

    pub fn at(&self, below: &str) -> String {
        format!("{}/{below}", self.path)
    }

    /// The document's request for a root CA, with a key type that is faster to create than the default.
    pub async fn generate_root(&self, common_name: &str) -> Checked<Response> {
        let body = json!({ "common_name": common_name, "ttl": "87600h", "key_type": "ec" });
        self.ctx.post(&self.at("root/generate/internal"), body).await
    }

    /// Writes the document's role with the settings in `more`, and with a key type that is faster to create
    /// than the default.
    pub async fn role(&self, name: &str, more: Value) -> Checked<Response> {
        let body = merged(
            json!({
                "allowed_domains": HOST, "allow_subdomains": false, "max_ttl": "720h", "ttl": "24h", "key_type": "ec",
            }),
            more,
        );
        self.ctx.post(&self.at(&format!("roles/{name}")), body).await
    }

    pub async fn issue(&self, role: &str, body: Value) -> Checked<Response> {
        self.ctx.post(&self.at(&format!("issue/{role}")), body).await
    }

    /// The document's request for a certificate.
    pub async fn issue_to_service(&self) -> Checked<Response> {
        self.issue(SERVICE, json!({ "common_name": HOST, "ttl": "24h" })).await
    }

    pub async fn revoke(&self, serial: &str) -> Checked<Response> {
        self.ctx.post(&self.at("revoke"), json!({ "serial_number": serial })).await
    }

    /// The revocation list, read without a token.
    pub async fn revocation_list(&self) -> Checked<Vec<u8>> {
        let (response, bytes) = self.ctx.anonymous().download(&self.at("crl")).await?;
        response.is(200)?;
        Ok(bytes)
    }
}
