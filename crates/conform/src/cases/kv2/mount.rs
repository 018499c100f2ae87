//! A KV version 2 mount that belongs to one case, and its paths.

use crate::{CaseContext, CaseError, Checked, Response};
use serde_json::{Value, json};
use std::time::Duration;

pub struct Kv2 {
    pub ctx: CaseContext,
    /// The mount's path.
    pub path: String,
}

impl CaseContext {
    /// Creates a KV version 2 mount for this case.
    pub async fn kv2(&self) -> Checked<Kv2> {
        self.kv2_at("kv").await
    }

    /// Like `kv2`, with a name that ends like the mount in a document.
    pub async fn kv2_at(&self, what: &str) -> Checked<Kv2> {
        let path = self.mount(what, "kv", json!({ "options": { "version": "2" } })).await?;
        // The server prepares a new mount after it has responded, and refuses requests until then.
        let quiet = Kv2 { ctx: self.quietly(), path: path.clone() };
        // A mount that is still being prepared returns 400. 404 means that the server has only version 1.
        if quiet.config().await?.status() == 404 {
            return Err(CaseError::NotApplicable(
                "the server accepted a kv mount with version 2, but its path config, which only version 2 \
                 has, returned 404"
                    .into(),
            ));
        }
        quiet.ctx.wait_for_status(&format!("{path}/config"), 200, Duration::from_secs(10)).await?;
        Ok(Kv2 { ctx: self.clone(), path })
    }
}

impl Kv2 {
    pub fn data(&self, secret: &str) -> String {
        format!("{}/data/{secret}", self.path)
    }

    pub fn metadata(&self, secret: &str) -> String {
        format!("{}/metadata/{secret}", self.path)
    }

    pub async fn config(&self) -> Checked<Response> {
        self.ctx.get(&format!("{}/config", self.path)).await
    }

    /// Writes a new version.
    pub async fn put(&self, secret: &str, data: Value) -> Checked<Response> {
        self.ctx.post(&self.data(secret), json!({ "data": data })).await
    }

    /// Writes a new version, as a preparation.
    pub async fn quiet_put(&self, secret: &str, data: Value) -> Checked {
        self.quietly().put(secret, data).await?.is(200).map(drop)
    }

    /// Writes these colours one after the other, as versions 1, 2, … of a secret.
    pub async fn quiet_colors(&self, secret: &str, colors: &[&str]) -> Checked {
        for color in colors {
            self.quiet_put(secret, json!({ "color": color })).await?;
        }
        Ok(())
    }

    /// Writes a new version if the newest one is `version`.
    pub async fn put_if(&self, secret: &str, version: u32, data: Value) -> Checked<Response> {
        let body = json!({ "data": data, "options": { "cas": version } });
        self.ctx.post(&self.data(secret), body).await
    }

    /// Reads the newest version.
    pub async fn get(&self, secret: &str) -> Checked<Response> {
        self.ctx.get(&self.data(secret)).await
    }

    /// Waits until a field of the newest version has this value.
    pub(crate) async fn wait_for(&self, secret: &str, field: &str, value: &str, within: Duration) -> Checked {
        let pointer = format!("/data/data/{field}");
        let read = || async { self.get(secret).await?.is(200)?.has(&pointer, value).map(drop) };
        self.ctx.eventually(within, read).await
    }

    pub async fn get_version(&self, secret: &str, version: u32) -> Checked<Response> {
        self.ctx.get(&format!("{}?version={version}", self.data(secret))).await
    }

    /// Deletes, undeletes or destroys versions. `verb` is `delete`, `undelete` or `destroy`.
    pub async fn versions(&self, verb: &str, secret: &str, versions: &[u32]) -> Checked<Response> {
        self.ctx.post(&format!("{}/{verb}/{secret}", self.path), json!({ "versions": versions })).await
    }

    /// Merges data into the newest version.
    pub async fn patch(&self, secret: &str, data: Value) -> Checked<Response> {
        self.ctx.patch(&self.data(secret), json!({ "data": data })).await
    }

    /// Soft-deletes the newest version.
    pub async fn delete(&self, secret: &str) -> Checked<Response> {
        self.ctx.delete(&self.data(secret)).await
    }

    /// Deletes all versions and the metadata.
    pub async fn delete_all(&self, secret: &str) -> Checked<Response> {
        self.ctx.delete(&self.metadata(secret)).await
    }

    pub async fn read_metadata(&self, secret: &str) -> Checked<Response> {
        self.ctx.get(&self.metadata(secret)).await
    }

    pub async fn set_metadata(&self, secret: &str, settings: Value) -> Checked<Response> {
        self.ctx.post(&self.metadata(secret), settings).await
    }

    pub async fn list(&self, folder: &str) -> Checked<Response> {
        self.ctx.list(&self.metadata(folder)).await
    }

    /// The same mount, used by another client or through another node.
    pub fn by(&self, ctx: &CaseContext) -> Self {
        Self { ctx: ctx.clone(), path: self.path.clone() }
    }

    /// The same mount, for requests that prepare the case and are not checked.
    pub fn quietly(&self) -> Self {
        self.by(&self.ctx.quietly())
    }
}
