//! The storage backends of a server.
//!
//! The server itself shows whether it knows a storage: it is started with the document's configuration. If it
//! reports that it does not know the storage, the case is not applicable, and its error is the reason.

mod postgresql;
mod raft;

use crate::{Cases, Source, SpareConfig, Storage};
use serde_json::json;

pub fn register(cases: &mut Cases) {
    raft::register(cases);
    postgresql::register(cases);
    let meaning = "a server can use an external Consul cluster as storage";
    cases.add("storage/consul/known", Source::Consciousness, meaning, |ctx| async move {
        let stanza = "storage \"consul\" {\n  address = \"127.0.0.1:8500\"\n  path = \"vault/\"\n}";
        let server = ctx.spare_if_known(SpareConfig::new(Storage::Stanza(stanza.into()))).await?;
        let seen = ctx.seen("server with Consul", json!({ "runs": server.pid().is_some() }));
        seen.has("/runs", true)?;
        Ok(())
    });
}
