//! Clusters: how nodes are started, disturbed and observed.
//!
//! A backend knows processes and addresses; it knows nothing of scenarios, load or verdicts.
//!
//! * **One table says what each backend can do** (`capabilities`). `lacks` decides from it before anything
//!   starts, and `doctor` prints it.
//! * **One map describes the network.** It holds every direction of every link that is disturbed. The shapes
//!   of network faults are pure functions in `model`, and a backend makes the whole network match the map at
//!   once.
//! * **The path of an audit file is relative.** Audit devices are part of the replicated configuration. A
//!   standby whose `file_path` differs from the leader's fails its own set-up and then forwards every read.
//!   That looks healthy until the leader dies.
//! * **Certificates are renamed into place.** A new certificate and key are written beside the old files
//!   first, so no server reads half a file. The key of a run's certificate authority stays in memory.

mod active_node;
pub mod attach;
pub mod capabilities;
pub mod containers;
mod credentials;
mod error;
mod fault_evidence;
mod health_source;
mod hosts_trait;
pub mod ignored_stop;
mod interface;
pub mod licence;
mod links_trait;
pub mod log_file;
mod node_clock;
pub mod node_config;
pub mod node_folders;
mod node_seals;
mod node_states;
mod overlay_config;
mod packet_links;
mod parallel_runs;
pub mod process;
mod seal_stanza;
pub mod storage_stanza;
mod storage_trait;
mod wipe_storage;

pub use active_node::active_node;
pub use capabilities::Capability;
pub use credentials::{Credentials, TenantAccess};
pub use error::{ClusterError, last_quoted_line};
pub use fault_evidence::FaultEvidence;
pub use health_source::HealthSource;
pub use hosts_trait::{HostFault, Hosts};
pub use interface::{Ability, Cluster, Node, NodeFiles, Signal, UnexpectedExit};
pub use links_trait::{LinkNeeds, LinkSighting, Links};
pub use log_file::while_logs_rest;
pub use node_clock::shows_clock;
pub use node_folders::DiskNeeds;
pub use node_seals::{NewSeal, NodeSeals, SealConfig};
pub use node_states::{ClusterView, Presence};
pub use parallel_runs::ParallelRuns;
pub use seal_stanza::{SealStanza, aws_stanza};
pub use storage_trait::{SharedStorage, StorageFault};
pub use vaultquake_client::certificates;
pub use wipe_storage::DataDir;
