//! Nodes as containers on a private bridge: addresses, processes and file systems of their own.
//!
//! * **Containers share the run's folder.** A node's folder is mounted at the same path, and the server runs
//!   as the user who started the harness. So its files can be read and removed without the engine and stay as
//!   evidence, and the paths in its log are true. Configuration and keys are mounted read-only. In a runner
//!   container the folder is in a volume. A team's image keeps its own user.
//! * **Certificates are mounted as a folder,** not as files: a file that replaces a mounted file is not
//!   visible in the container.
//! * **A killed container looks like a lost machine.** Its network vanishes with it, so packets to it get no
//!   response and connections are not refused. The kernel closes open connections when the process ends. The
//!   moment of effect is taken before the engine is queried, as with a signal, and the evidence says how long
//!   the engine took.
//! * **The kernel enforces resource limits.** Limits for processor time and memory are set through the
//!   engine, the limit for disk writes in the control group of the container (version 1 or 2). A limit must
//!   show: in periods in which the container was throttled, in a kill by the kernel, or in the time that a
//!   synchronous write takes in the same control group. A kernel with version 1 refuses a memory limit below
//!   what it cannot reclaim. There the limit is lowered step by step until the node needs more than it has.

mod abilities;
mod application;
mod clock;
mod copy_log;
mod describe_container;
mod error;
mod link_agents;
mod node_image;
mod nodes;
mod resource_fault;

pub use abilities::{NEEDS_LOCAL_ENGINE, engine_lacks};
pub use clock::clock_unsupported;
pub use error::DockerClusterError;
pub use link_agents::LinkOptions;
pub use node_image::licence_variable;
pub use nodes::{DockerCluster, DockerOptions, NodeContainer};
