//! Open-loop load: when a request is due never depends on how earlier ones fared. Records every operation;
//! judges nothing, and knows nothing of faults.
//!
//! **Timing.** One thread decides when requests are due, sends them and takes their responses. It does
//! nothing else, so nothing delays them, and no other thread has to be woken. High rates get further threads.
//! Requests in flight are limited (`connection_limit`, `ramp`). Latency counts from the intended start, so it
//! includes that wait. The send lag is recorded and judged.
//!
//! **Outcomes.** 2xx is ok. 4xx and a refused connection are failed. Any 5xx, a 307, a reset after sending
//! and a timeout are unknown: the request may still take effect. (A 307 is a forward that failed, perhaps
//! after the leader had taken the request.) An unknown outcome never proves a loss.
//!
//! **Clients.** Each operation belongs to one of eight logical clients, which take part in every load. So a
//! session (its own writes, what it read before) has a meaning in an open loop. Standbys may be behind by
//! design, so a client that reads an older value than before is a metric. It becomes a verdict where a
//! document promises a bound (`staleness`).
//!
//! **Secrets.** The history holds the number of a key, its version and a keyed digest of the value. Values
//! come from the operating system's generator and never from the seed, which is public. All values of a run
//! begin with one canary, so a leak can be searched for. Lease ids and passwords stay in memory, ciphertexts
//! too or in the private folder. The first passwords and private keys are kept for the search for leaks.
//!
//! **Wrong content.** The history has no tokens, keys or lists. So each workload compares those itself, and
//! the engine writes the kind of a mismatch to the journal. The operation still counts as served.
//!
//! **Number of keys.** A KV v2 mount keeps ten versions. The number of keys follows from the planned writes,
//! so that no key gets more than about seven and every acknowledged write can be read back.
//!
//! **KV version 1** has workloads of its own, because its responses show something else: no version, and no
//! body after a write. So every line of the history says what it can prove. People need not choose them,
//! because the version of the mount does. Only the newest value of a key is kept. There are as many keys as
//! planned writes, so that hardly any value is replaced before it can be read back.
//!
//! **What requests need exists before the load.** Decryptions start with a few ciphertexts. Each revocation
//! uses up a certificate, so there are as many as an outage of 20 s could request.
//!
//! **Fresh connections.** An open connection never sees a new certificate, and neither does a resumed TLS
//! session. A load with `connections: fresh` opens a connection for each request and resumes no session. Its
//! latency includes the handshake.
//!
//! **The failover probe.** A load that writes 20 times a second would measure a failover only to 50 ms. After
//! a fault on the leader, the probe writes to the surviving nodes every 10 ms until the first
//! acknowledgement. While writes time out it writes every 100 ms: a server goes on working on writes that
//! were given up, and at the full rate the probe itself kept a slow disk from recovering for half a minute.
//! Its operations count in no latency or availability. Its acknowledged writes are read back like all others.
//!
//! **The isolation probe.** Every tenant, a client without a token and one with an invented token request
//! every tenant's secrets, with thirteen verbs, through every node. Each node gets the whole list. Requests
//! that change something go to secrets of the probe's own. Denials are responses (`denied` in the history)
//! and no outage.
//!
//! **Programs.** A client program is started anew for each operation, as a command line, a cron job or a
//! sidecar would be. That needs no protocol with the harness, and a fault of one invocation cannot affect the
//! next. Clients that keep running are in the crate `run` (`client_path`).
//!
//! * A program gets the token of a tenant and nothing of the user's environment.
//! * An exit code other than 0 says that the program gave up, not what became of its request. The outcome is
//!   therefore unknown.
//! * Its process group is killed before it is reaped, while the number is still its own. Its input is a file
//!   without a name, so that nothing waits for a reader.
//! * No checker attributes its operations to the node that it was given: it may have followed a redirect, and
//!   only it knows how many requests it made. What it wrote is not read back, and the audit trail is not
//!   joined with it.
//!
//! Internal: the library is the crate `vaultquake`.

mod audit_entry;
mod choose_node;
mod classify_response;
mod connection_limit;
mod database_leases;
mod dedicated_runtime;
mod engine;
mod failover_probe;
mod issued_certificates;
mod issued_secrets;
mod keyspace;
mod login_response;
mod mount_paths;
mod password_trials;
mod ramp;
mod schedule;
mod stored_ciphertexts;
mod timer;
mod workload;

pub use audit_entry::AuditEntry;
pub use database_leases::Leases;
pub use dedicated_runtime::DedicatedRuntime;
pub use engine::{LoadEngine, RemoteRunner, RunningLoad, longest_ramp, serve_run};
pub use failover_probe::FailoverProbe;
pub use issued_certificates::{Certificate, Certificates};
pub use keyspace::{Keyspace, KeyspacePlan, key_of_path, key_of_value_path};
pub use login_response::Grant;
pub use mount_paths::{KvMount, Mounts, PkiMount, TransitMount};
pub use schedule::{Rhythm, Schedule};
pub use stored_ciphertexts::{Ciphertext, Ciphertexts};
pub use workload::database::DatabasePlan;
pub use workload::isolation_probe::verb_of_probe;
pub use workload::kv1_read::read_value;
pub use workload::kv2_read::read_secret;
pub use workload::plan::LoadPlan;
pub use workload::program::ProgramPlan;
pub use workload::request::{Preset, RequestWork, WrongStatus};

/// `HistoryWriter::create`, compiled in this crate, which is optimised in every profile.
#[inline(never)]
pub fn history_writer(
    path: &std::path::Path,
) -> Result<vaultquake_model::record::HistoryWriter, vaultquake_model::record::RecordError> {
    vaultquake_model::record::HistoryWriter::create(path)
}
