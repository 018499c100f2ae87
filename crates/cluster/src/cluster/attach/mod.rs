//! A cluster that the harness did not start: the safety guard, hooks, and what has to be undone if the
//! harness dies.
//!
//! * **Nothing destructive happens without consent.** The attach file must name the cluster's own id as
//!   `disposable`. Otherwise every ability is missing and says why.
//! * **Everything is listed before it is done.** Objects that a run creates are named `vq-<run>-…` and are
//!   written to `private/made.jsonl`, and synced, before they are created. Harm to a node is written to
//!   `private/intents.jsonl` before its hook runs. The watchdog and `vaultquake clean` undo what these two
//!   files list.
//! * **An upgrade through a hook waits until the old version no longer answers.** A server closes its port
//!   within milliseconds of SIGTERM, but the process of a leader ends up to a second later.

mod cluster;
mod contact;
mod guard;
mod harm;
mod hooks;
mod host_hooks;
mod intents;
mod probe;
mod ready;
pub mod testing;

pub use cluster::{AttachCluster, nodes_of, services_of};
pub use guard::{Standing, ask_cluster_ids, judge, product_of};
pub use hooks::HOOK_WITHIN;
pub use intents::{Harm, HookProcess, Intent, IntentLog, OpenIntent, intents_file, open_intents};
pub use ready::unready;
