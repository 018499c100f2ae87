//! The storage backends of a server.
//!
//! The server itself shows whether it knows a storage: it is started with the document's configuration. If it
//! reports that it does not know the storage, the case is not applicable, and its error is the reason.

mod postgresql;
mod raft;

use crate::{Cases, Source, SpareConfig, Storage};

pub fn register(cases: &mut Cases) {
    raft::register(cases);
    postgresql::register(cases);
    let meaning = "a server accepts the configuration of an external Consul cluster as storage";
    cases.add("storage/consul/known", Source::Consciousness, meaning, |ctx| async move {
        let stanza = "storage \"consul\" {\n  address = \"127.0.0.1:8500\"\n  path = \"vault/\"\n}";
        // On this machine's network, the server would write to a real Consul at this address.
        ctx.accepts_without_network(SpareConfig::new(Storage::Stanza(stanza.into()))).await
    });
}
