//! A cluster that the harness did not start: the safety guard, hooks, and what has to be undone if the
//! harness dies.
//!
//! * **Nothing destructive happens without consent.** The attach file must name the cluster's own id as
//!   `disposable`. Otherwise every ability is missing and says why.
//! * **Everything is listed before it is done.** Objects that a run creates are named `vq-<run>-…` and are
//!   written to `private/made.jsonl`, and synced, before they are created. Harm to a node is written to
//!   `private/intents.jsonl` before its hook runs. The watchdog and `vaultquake clean` undo what these two
//!   files list.
//! * **An upgrade through a hook waits until the old version no longer responds.** A server closes its port
//!   within milliseconds of SIGTERM, but the process of a leader ends up to a second later.

mod attached_cluster;
mod connection_settings;
mod disposable_check;
mod host_hooks;
mod inject_fault;
mod intent_log;
mod node_probe;
mod peer_contact;
mod readiness;
mod run_hook;
mod service_check;
pub mod testing;

pub use attached_cluster::AttachCluster;
pub use connection_settings::{connection_remarks, nodes_of, proxies_of, services_of, tls_of};
pub use disposable_check::{Consent, judge, product_of, read_cluster_ids};
pub use intent_log::{HookProcess, Intent, IntentLog, OpenFault, OpenIntent, intents_file, open_intents};
pub use readiness::{unready, unready_of, unusable};
pub use run_hook::{HOOK_LOGS, HOOK_WITHIN};
pub use service_check::check_service;
